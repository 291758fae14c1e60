// A leader's questions to its replicas' stores, and the comparison of their answers.
#include "actors/partition/leading/replica_books.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/partition/receipt_survey.hpp"
#include "actors/rules/books/damage.hpp"
#include "actors/rules/books/outcomes.hpp"

#include <algorithm>

namespace waybill {

namespace {

std::string in_words(const books_difference& difference) {
  std::string whose = difference.is_log ? "the log itself" : "";
  for (const auto& group : difference.groups)
    whose += (whose.empty() ? "" : ", ") +
             (group.empty() ? "the messages confirmed" : "the books of group " + group);
  return whose;
}

} // namespace

// ---- Audits -------------------------------------------------------------------------------------

caf::result<basis_ptr> replica_books::basis() const {
  if (const auto why = leader_.refusal())
    return to_error(*why);
  auto made = std::make_shared<audit_basis>();
  made->topic = scope_.topic;
  made->partition = scope_.partition;
  made->state = leader_.state().snapshot();
  for (auto& out : leader_.leases().out())
    made->out.push_back({out.group, out.leased, out.delayed});
  return basis_ptr{std::move(made)};
}

caf::result<audit_answer> replica_books::audit(const std::string& on, std::uint64_t number) {
  if (on.empty() || on == scope_.node->node)
    return audit_own(number);
  const auto& followers = leader_.followers().all();
  if (const auto found = followers.find(on); found == followers.end() || !found->second.follows)
    return to_error(
        {ec::partition_offline,
         "node " + on + " has no replica of " + leader_.subject() +
             " that currently follows its leader; `waybill partition list` shows the replicas"});
  const auto promise = scope_.self->make_response_promise<audit_answer>();
  auto& audits = replicas_[on].audits;
  std::erase_if(audits, [](const auto& each) { return !each.pending(); });
  when_answered<audit_answer>(
      scope_.self->request(lines_.follower_on(on), scope_.patience(), atom::audit_v, number),
      [this, on, answer = delivered_by<audit_answer>(audits.emplace_back(promise))](
          result<audit_answer> theirs) {
        if (theirs && theirs->books)
          theirs->books = compared(on, *theirs->books);
        tell_board(on, theirs);
        answer(theirs);
      });
  return promise;
}

void replica_books::replica_lost(const std::string& node) {
  for (const auto& each : std::exchange(replicas_[node].audits, {}))
    each.deliver(
        to_error({ec::partition_offline, "node " + node + " is no longer a follower; try again"}));
}

/// The asker hears of damage before the leader steps down for it.
caf::result<audit_answer> replica_books::audit_own(std::uint64_t number) {
  return answer_surely<audit_answer>(scope_.self, [&](answer_to<audit_answer> answer) {
    when_answered<audit_answer>(
        scope_.self->request(scope_.reader(role::auditor), scope_.patience(), atom::audit_v,
                             scope_.partition, caf::actor_cast<caf::strong_actor_ptr>(scope_.self),
                             number),
        [this, answer](const result<audit_answer>& found) {
          tell_board(scope_.node->node, found);
          answer(found);
          if (const auto damage = found && found->books ? damage_in(*found->books) : std::nullopt)
            leader_.cannot_read(*damage);
        });
  });
}

void replica_books::tell_board(const std::string& on, const result<audit_answer>& found) const {
  if (found && found->books)
    scope_.node->figures->audited(scope_.partition, {on, scope_.now().wall, found->books});
}

/// A replica's books must balance, and must also be those of the leader's log. Under traffic the
/// two stand at different entries, so their newest common mark is compared.
books_ptr replica_books::compared(const std::string& on, audited_partition theirs) {
  const auto& state = leader_.state();
  auto found = differences(state.snapshot(), theirs);
  if (theirs.at != state.at()) {
    books_difference difference;
    const auto verdict = theirs.mark.parts.empty() ? recent_marks::verdict::unknown
                                                   : marks_.compare(theirs.mark, difference);
    if (verdict == recent_marks::verdict::different)
      found.push_back(in_words(difference) + " at entry " +
                      std::to_string(theirs.mark.at.index.value));
    if (verdict == recent_marks::verdict::unknown)
      theirs.not_compared = "it was at entry " + std::to_string(theirs.at.index.value) +
                            " and its leader at " + std::to_string(state.at().index.value) +
                            ", and there is no common entry yet at which to compare their books";
  }
  if (const auto here = leader_.position_at(theirs.at.index); here && *here != theirs.at)
    found.push_back("entry " + std::to_string(theirs.at.index.value) +
                    " differs from its leader's");
  if (!found.empty())
    differs(on, found.front());
  theirs.balances = theirs.balances && found.empty();
  for (const auto& each : found)
    theirs.faults.push_back(leader_.subject() + ": " + each);
  return std::make_shared<const audited_partition>(std::move(theirs));
}

// ---- Marks --------------------------------------------------------------------------------------

void replica_books::applied(const entry&, const applied_entry& changes, const own_entry&) {
  if (changes.mark)
    marks_.add(*changes.mark);
}

/// The leader has made its own mark before it let the follower apply that entry.
void replica_books::marked(const replica_mark& theirs) {
  const auto* const f = leader_.followers().find(theirs.who);
  if (!f || theirs.leading != leader_.leading())
    return;
  auto& known = replicas_[f->node];
  const auto at = theirs.books.at.index;
  books_difference difference;
  switch (marks_.compare(theirs.books, difference)) {
  case recent_marks::verdict::unknown:
    return;
  case recent_marks::verdict::same:
    known.agreed = at;
    if (known.differing)
      known.differing->take_back("its books match its leader's again, at entry " +
                                 std::to_string(at.value));
    return;
  case recent_marks::verdict::different:
    break;
  }
  differs(f->node, in_words(difference) + "; the difference arose in entries " +
                       std::to_string(known.agreed.value + 1) + " to " + std::to_string(at.value));
}

void replica_books::differs(const std::string& node, const std::string& how) {
  auto& alarm = replicas_[node].differing;
  if (!alarm)
    alarm.emplace(alarms_of(*scope_.self), "books-differ", scope_.name() + ", node " + node,
                  alarm_level::critical);
  alarm->raise("the replica of " + leader_.subject() + " on node " + node +
               " does not agree with its leader on node " + scope_.node->node + ": " + how);
}

// ---- Receipts -----------------------------------------------------------------------------------

caf::result<verify_result> replica_books::verify(message_offset offset, const log_position& at) {
  const auto promise = scope_.self->make_response_promise<verify_result>();
  const auto survey = std::make_shared<receipt_survey>(
      receipt_survey{kept_promise<verify_result>{promise}, judge_replicas});
  survey->all.push_back({scope_.node->node, false, verify_finding::unknown, {}});
  survey->left = 1;
  for (const auto& [node, f] : leader_.followers().all()) {
    if (f.is_let_go)
      continue;
    survey->all.push_back(
        {node, false, verify_finding::unknown, "it is not following the leader now"});
    if (!f.follows)
      continue;
    ++survey->left;
    when_answered<verify_result>(
        scope_.self->request(lines_.follower_on(node), scope_.node->cluster.session_timeout,
                             atom::verify_v, offset, at),
        [survey, who = survey->all.size() - 1](const result<verify_result>& found) {
          survey->take(who, found);
        });
  }
  when_answered<verify_result>(
      scope_.self->request(scope_.reader(role::storage_reader), scope_.patience(), atom::verify_v,
                           scope_.partition, offset, at),
      [this, survey, offset](const result<verify_result>& found) {
        if (!found) // nothing is proved without the leader's own word
          return survey->answer.deliver(to_error(found.error()));
        if (const auto damage = damage_in(*found))
          survey->afterwards = [this, why = *damage] { leader_.cannot_read(why); };
        if (leader_.is_serving() && offset < leader_.state().next_offset())
          survey->transaction =
              outcome_of(leader_.rollbacks().state_of(offset), found->transaction);
        survey->take(0, found);
      });
  return promise;
}

} // namespace waybill
