// A partition's books and receipts, over all of its replicas: audits, what proves a receipt, and
// marks that must agree.
#include "actors/partition/partition_leader_state.hpp"
#include "actors/partition/receipt_survey.hpp"
#include "actors/rules/books/damage.hpp"

#include <algorithm>

namespace waybill {

basis_ptr partition_leader_state::basis() const {
  auto result = std::make_shared<audit_basis>();
  result->topic = args.topic;
  result->partition = args.partition;
  result->state = state->snapshot();
  for (auto& out : state->groups().out())
    result->out.push_back({out.group, out.leased, out.delayed});
  return result;
}

// ---- Audits
// --------------------------------------------------------------------------------------

caf::result<audit_answer> partition_leader_state::audit(const std::string& on,
                                                        std::uint64_t number) {
  if (on.empty() || on == args.node->node)
    return audit_own(number);
  const auto found = followers.find(on);
  if (found == followers.end() || !found->second.follower)
    return to_error({ec::partition_offline,
                     "node " + on + " has no replica of " + subject() +
                         " that follows its leader now; `waybill partition list` shows who has"});
  const auto promise = self->make_response_promise<audit_answer>();
  const kept_promise<audit_answer> answer{promise};
  auto& audits = found->second.audits;
  std::erase_if(audits, [](const auto& each) { return !each.pending(); });
  audits.push_back(answer);
  self->request(found->second.follower, args.node->bounds.storage.request_timeout, atom::audit_v,
                number)
      .then(
          [this, on, answer](audit_answer theirs) {
            if (theirs.books)
              theirs.books = compared(on, *theirs.books);
            answer.deliver(theirs);
          },
          [answer](const caf::error& why) { answer.deliver(why); });
  return promise;
}

/// Who asked hears what is missing before the leader goes.
caf::result<audit_answer> partition_leader_state::audit_own(std::uint64_t number) {
  const auto auditor = find_role<storage_reader_actor>(self->system(), role::auditor);
  const auto promise = self->make_response_promise<audit_answer>();
  const kept_promise<audit_answer> answer{promise};
  self->request(auditor, args.node->bounds.storage.request_timeout, atom::audit_v, args.partition,
                caf::actor_cast<caf::strong_actor_ptr>(self), number)
      .then(
          [this, answer](const audit_answer& found) {
            answer.deliver(found);
            if (const auto damage = found.books ? damage_in(*found.books) : std::nullopt)
              cannot_read(*damage);
          },
          [answer](const caf::error& why) { answer.deliver(why); });
  return promise;
}

namespace {

/// What differs, for people.
std::string in_words(const books_difference& what) {
  std::string whose = what.is_log ? "the log itself" : "";
  for (const auto& group : what.groups)
    whose += (whose.empty() ? "" : ", ") +
             (group.empty() ? "the messages confirmed" : "the books of group " + group);
  return whose;
}

} // namespace

/// They balance in themselves, or not; they must also be those of this log. Under traffic the two
/// stand at different entries: then what both said at the newest mark is compared.
books_ptr partition_leader_state::compared(const std::string& on, audited_partition theirs) {
  if (now_is == phase::ended)
    return std::make_shared<const audited_partition>(std::move(theirs));
  auto found = differences(state->snapshot(), theirs);
  if (theirs.at != state->at()) {
    books_difference difference;
    const auto verdict = theirs.mark.parts.empty() ? recent_marks::verdict::unknown
                                                   : marks.compare(theirs.mark, difference);
    if (verdict == recent_marks::verdict::different)
      found.push_back(in_words(difference) + " at entry " +
                      std::to_string(theirs.mark.at.index.value));
    if (verdict == recent_marks::verdict::unknown)
      theirs.not_compared = "it stood at entry " + std::to_string(theirs.at.index.value) +
                            " and its leader at " + std::to_string(state->at().index.value) +
                            ", and there is no mark yet at which both told their books";
  }
  const auto here = position_at(theirs.at.index);
  if (here && *here != theirs.at)
    found.push_back("entry " + std::to_string(theirs.at.index.value) +
                    " is another one than its leader has there");
  if (!found.empty())
    differs(followers.at(on), found.front());
  theirs.balances = theirs.balances && found.empty();
  for (const auto& each : found)
    theirs.faults.push_back(subject() + ": " + each);
  return std::make_shared<const audited_partition>(std::move(theirs));
}

// ---- Marks
// ---------------------------------------------------------------------------------------

void partition_leader_state::differs(follower_place& f, const std::string& what) {
  if (!f.differing)
    f.differing = std::make_unique<standing_alarm>(
        alarms_of(*self), "books-differ",
        partition_name(args.topic, args.partition.number) + ", node " + f.node,
        alarm_level::critical);
  f.differing->raise("the replica of " + subject() + " on node " + f.node +
                     " does not agree with its leader on node " + args.node->node + ": " + what);
}

/// Of what a follower has applied; ours was made before it was told that it may.
void partition_leader_state::marked(const replica_mark& what) {
  const auto found =
      std::ranges::find(followers, what.who, [](const auto& each) { return each.second.name; });
  if (found == followers.end() || what.leading != args.leading || now_is == phase::ended)
    return;
  auto& f = found->second;
  const auto at = what.books.at.index;
  books_difference difference;
  switch (marks.compare(what.books, difference)) {
  case recent_marks::verdict::unknown:
    return;
  case recent_marks::verdict::same:
    f.agreed = at;
    if (f.differing)
      f.differing->take_back("its books are those of its leader again, at entry " +
                             std::to_string(at.value));
    return;
  case recent_marks::verdict::different:
    break;
  }
  differs(f, in_words(difference) + "; what made the difference lies in entries " +
                 std::to_string(f.agreed.value + 1) + " to " + std::to_string(at.value));
}

// ---- Receipts
// ------------------------------------------------------------------------------------

caf::result<verify_result> partition_leader_state::verify(message_offset offset,
                                                          const log_position& at) {
  const auto promise = self->make_response_promise<verify_result>();
  const auto asked = std::make_shared<receipt_survey>(
      receipt_survey{kept_promise<verify_result>{promise}, judge_replicas});
  asked->all.push_back({args.node->node, false, verify_finding::unknown, {}});
  std::vector<std::pair<std::size_t, replica_follower_actor>> others;
  for (const auto& [node, f] : followers) {
    if (f.is_let_go)
      continue;
    if (f.follower)
      others.emplace_back(asked->all.size(), f.follower);
    asked->all.push_back({node, false, verify_finding::unknown, "it does not follow now"});
  }
  asked->left = 1 + others.size();
  for (const auto& [who, follower] : others)
    self->request(follower, args.node->cluster.session_timeout, atom::verify_v, offset, at)
        .then([asked, who = who](const verify_result& what) { asked->answered(who, what); },
              [asked, who = who](const caf::error& why) { asked->failed(who, why); });
  const auto reader = find_role<storage_reader_actor>(self->system(), role::storage_reader);
  self->request(reader, args.node->bounds.storage.request_timeout, atom::verify_v, args.partition,
                offset, at)
      .then(
          [this, asked](const verify_result& what) {
            if (const auto damage = damage_in(what))
              asked->afterwards = [this, why = *damage] { cannot_read(why); };
            asked->answered(0, what);
          },
          [asked](const caf::error& why) { asked->answer.deliver(why); }); // without it: nothing
  return promise;
}

} // namespace waybill
