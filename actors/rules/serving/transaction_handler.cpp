// Checks decisions, gathers them into entries, and answers them by what the log made of them.
#include "actors/rules/serving/transaction_handler.hpp"

#include "actors/rules/books/receipts.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/transaction_entries.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

namespace waybill {

namespace {

/// Decision entries that are appended and not committed. Later decisions share the next one.
constexpr std::size_t decision_entries_max = 2;

/// Compares the receipts of decided messages with the stored entries. A read blocks the leader, so
/// one request gets only a few.
class stored_positions {
public:
  explicit stored_positions(const leader& lead) : leader_{lead} {}

  [[nodiscard]] bool contradict(const log_position& claimed) {
    if (read_.size() < reads_max && !read_.contains(claimed.index))
      read_.emplace(claimed.index, leader_.position_at(claimed.index));
    const auto found = read_.find(claimed.index);
    return found != read_.end() && found->second && *found->second != claimed;
  }

private:
  static constexpr std::size_t reads_max = 16;
  const leader& leader_;
  std::map<log_index, std::optional<log_position>> read_;
};

/// @pre the ranges ascend
bool is_among(const std::vector<offset_range>& ranges, message_offset offset) {
  const auto found = std::ranges::upper_bound(ranges, offset, {}, &offset_range::end);
  return found != ranges.end() && found->first <= offset;
}

} // namespace

// ---- Requests -----------------------------------------------------------------------------------

void transaction_handler::decide(const decide_request& request, answer_to<decide_result> answer) {
  auto& lead = context_.lead();
  if (const auto why = lead.refusal())
    return answer(*why);
  if (request.decisions.size() > decisions_per_request_max)
    return answer(
        failure{ec::limit_reached, "a request has " + std::to_string(request.decisions.size()) +
                                       " decisions: send at most " +
                                       std::to_string(decisions_per_request_max) + " at a time"});
  call next{.answer = std::move(answer)};
  if (!check_receipts(request, next)) {
    finish(next, {});
    return context_.turn(); // observers report a commit that was lost
  }
  if (const auto why = context_.closed())
    return next.answer(*why);
  if (gathered_.size() >= context_.bounds().partitions.waiting_max)
    return next.answer(context_.too_many_waiting());
  gather(std::move(next));
  propose();
}

bool transaction_handler::check_receipts(const decide_request& request, call& into) const {
  const auto& undecided = table().undecided();
  stored_positions stored{context_.lead()};
  bool must_wait = false;
  for (std::uint32_t index = 0; index < request.decisions.size(); ++index) {
    const auto& each = request.decisions[index];
    const auto found = undecided.find(each.offset);
    const bool has_row = found != undecided.end();
    const bool is_undecided = has_row || table().undecided_offsets().contains(each.offset);
    const bool is_foreign = has_row ? found->second.entry != each.entry
                                    : !fits_epochs(each) || stored.contradict(each.entry);
    if (is_foreign) {
      into.result.refused.push_back({index, foreign_receipt(each.offset)});
      // The receipt may be a successor's. A commit proves that there is none.
      must_wait = must_wait || each.entry.written > context_.lead().leading();
    } else if (auto why = is_undecided ? objection_to_operator(each, request.user) : std::nullopt) {
      into.result.refused.push_back({index, *std::move(why)});
    } else if (has_row && !request.user.empty() && request.user != found->second.user) {
      into.result.refused.push_back(
          {index,
           {ec::not_allowed, "another user has prepared " + id_of(each.offset) +
                                 ": decide as that user, or with the grant manage"}});
    } else {
      into.accepted.push_back({index, each.offset, each.commits});
      must_wait = must_wait || is_undecided;
    }
  }
  return must_wait;
}

std::optional<failure>
transaction_handler::objection_to_operator(const transaction_decision& decision,
                                           const std::string& user) const {
  const auto anchor = table().home().all().find(decision.offset);
  if (anchor != table().home().all().end()) {
    if (auto why = home_.refusal())
      return why;
    if (decision.commits && !anchor->second.is_in_doubt)
      return failure{ec::not_allowed, "only its client can commit transaction " +
                                          id_of(decision.offset) +
                                          ": wait for that, or roll it back"};
  } else if (table().undecided().contains(decision.offset)) {
    return std::nullopt;
  } else if (const auto& id = table().parts().range_from(decision.offset).part->id;
             !parts_.is_orphan(id)) {
    return failure{ec::not_allowed,
                   id_of(decision.offset) +
                       " is a part of a transaction: decide all of it, by the receipt " +
                       to_string(id)};
  }
  if (user.empty())
    return std::nullopt;
  return failure{ec::not_allowed,
                 "deciding " + id_of(decision.offset) + " by hand needs the grant manage"};
}

/// The entry of a decided message may be dropped. The epochs still tell who wrote its place.
bool transaction_handler::fits_epochs(const transaction_decision& decision) const {
  const auto& state = context_.lead().state();
  if (decision.offset >= state.next_offset() || decision.entry.index > state.at().index ||
      decision.entry.index == log_index{})
    return false;
  const auto& epochs = state.epochs();
  const auto* const writer = writer_of(epochs, decision.entry.index);
  if (!writer) // older than the remembered epochs
    return !epochs.empty() && decision.offset < epochs.front().first_offset;
  return writer->written == decision.entry.written && decision.offset >= writer->first_offset &&
         (writer == &epochs.back() || decision.offset < writer[1].first_offset);
}

failure transaction_handler::foreign_receipt(message_offset offset) const {
  return {ec::not_found, "the receipt for " + id_of(offset) +
                             " does not match the partition's log, so nothing was decided: check "
                             "it with `waybill verify`"};
}

std::string transaction_handler::id_of(message_offset offset) const {
  const auto& terms = context_.lead().terms();
  return message_id(terms.topic, terms.partition.number, offset);
}

void transaction_handler::add_whole(listed_transaction& row) const {
  if (const auto anchor = table().home().all().find(row.offset);
      anchor != table().home().all().end()) {
    const auto& whole = anchor->second;
    row.is_in_doubt = whole.is_in_doubt;
    row.producer_id = whole.producer.id;
    if (whole.named == name_kind::producer) // the anchor has no room for a long name
      row.id = whole.name;
  } else if (!table().undecided().contains(row.offset)) {
    const auto& part = *table().parts().range_from(row.offset).part;
    row.is_part = true;
    row.is_in_doubt = parts_.is_orphan(part.id);
    row.producer_id = part.producer.id;
  }
}

void transaction_handler::list(const undecided_request& request,
                               const answer_to<undecided_list>& answer) const {
  auto& lead = context_.lead();
  if (const auto why = lead.refusal())
    return answer(*why);
  const auto most =
      request.most == 0 ? undecided_per_list_max : std::min(request.most, undecided_per_list_max);
  const auto now = lead.stamp();
  undecided_list found{.next = request.from};
  for (auto at = table().next_undecided(request.from); at && !found.more;
       at = table().next_undecided(after(at->first))) {
    const auto& [offset, each] = *at;
    const auto age = now - each.prepared;
    if (age < request.older)
      break; // stamps never fall, so the rest is younger
    if ((!request.user.empty() && request.user != each.user) ||
        (!request.group.empty() && request.group != each.name.group))
      continue;
    found.more = found.transactions.size() == most;
    found.next = found.more ? offset : after(offset);
    if (!found.more)
      add_whole(found.transactions.emplace_back(offset, each.entry, each.name.group, each.name.id,
                                                each.user, each.prepared, age));
  }
  answer(std::move(found));
}

// ---- Entries ------------------------------------------------------------------------------------

/// Its entry comes before the one that the call waits for.
bool transaction_handler::decide_as_operator(const accepted_decision& decision) {
  const auto ignore = [](const result<transaction_response>&) {};
  const auto anchor = table().home().all().find(decision.offset);
  if (anchor != table().home().all().end() && decision.commits)
    home_.decide({.id = anchor->second.id, .commits = true, .cause = decision_cause::manual},
                 ignore);
  else if (anchor != table().home().all().end())
    home_.roll_back(anchor->second.id, decision_cause::manual, ignore);
  else if (table().undecided().contains(decision.offset))
    return false;
  else
    parts_.end_orphan(table().parts().range_from(decision.offset).part->id,
                      decision.commits ? transaction_state::committed
                                       : transaction_state::rolled_back);
  return true;
}

/// Within one entry the first decision to arrive wins, as the first in the log does between them.
void transaction_handler::gather(call waiting) {
  for (const auto& each : waiting.accepted)
    if (table().undecided_offsets().contains(each.offset) && !decide_as_operator(each) &&
        !(each.commits ? rollbacks_ : commits_).contains(each.offset))
      (each.commits ? commits_ : rollbacks_).add(just(each.offset));
  gathered_.push_back(std::move(waiting));
}

void transaction_handler::propose() {
  if (gathered_.empty() || entries_waiting_ >= decision_entries_max)
    return;
  const decision_record record{std::exchange(commits_, {}).ranges(),
                               std::exchange(rollbacks_, {}).ranges()};
  const auto calls = std::make_shared<std::vector<call>>(std::exchange(gathered_, {}));
  ++entries_waiting_;
  context_.append(entry_kind::decision, record,
                  [this, calls](const result<applied_entry>& outcome) {
                    --entries_waiting_;
                    for (auto& each : *calls)
                      if (outcome)
                        finish(each, std::get<decision_record>(outcome->record));
                      else
                        each.answer(outcome.error());
                  });
}

void transaction_handler::ends(const failure& told) {
  for (const auto& each : std::exchange(gathered_, {}))
    each.answer(told);
}

// ---- Answers ------------------------------------------------------------------------------------

/// An earlier entry may have won: another decision, or retention.
void transaction_handler::finish(call& done, const decision_record& effect) const {
  auto& refused = done.result.refused;
  for (const auto& each : done.accepted) {
    if (is_among(each.commits ? effect.committed : effect.rolled_back, each.offset))
      continue;
    auto why = objection_to(each);
    if (!why)
      continue;
    if (each.commits && why->code == ec::already_decided)
      context_.tell(&partition_observer::commit_lost, each.offset);
    refused.push_back({each.index, *std::move(why)});
  }
  std::ranges::sort(refused, {}, &refused_decision::index);
  done.answer(std::move(done.result));
}

std::optional<failure> transaction_handler::objection_to(const accepted_decision& decision) const {
  const auto found = context_.lead().rollbacks().state_of(decision.offset);
  if (!found)
    return found.error();
  const auto state = *found;
  WAYBILL_ASSERT(state != transaction_state::undecided); // the call's entry has decided it
  if (state == transaction_state::unknown)
    return failure{ec::too_old_to_know, id_of(decision.offset) +
                                            " was decided so long ago that its outcome is no "
                                            "longer recorded"};
  if ((state == transaction_state::committed) == decision.commits)
    return std::nullopt;
  return failure{ec::already_decided,
                 id_of(decision.offset) +
                     (decision.commits
                          ? " is already rolled back, and no consumer will get it: publish the "
                            "message again if its transaction has committed"
                          : " is already committed, and cannot be rolled back")};
}

} // namespace waybill
