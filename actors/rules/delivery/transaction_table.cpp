// Applies prepares, decisions and retention to a partition's transactions.
#include "actors/rules/delivery/transaction_table.hpp"

#include "storage/model/transaction_entries.hpp"

#include <utility>

namespace waybill {

transaction_table::transaction_table(const transactions_snapshot& from)
    : undecided_{from.undecided}, rolled_back_{from.rolled_back},
      known_from_{from.known_from}, counts_{from.counts}, parts_{from.parts}, home_{from.home} {
  for (const auto& [offset, message] : undecided_)
    undecided_offsets_.add(just(offset));
  for (const auto& part : from.parts.parts)
    for (const auto& each : part.ranges)
      undecided_offsets_.add(each.messages);
}

transactions_snapshot transaction_table::snapshot() const {
  return {undecided_, rolled_back_.ranges(), known_from_,
          counts_,    parts_.snapshot(),     home_.snapshot()};
}

void transaction_table::prepare(message_offset first, std::vector<transaction_name> names,
                                const undecided_message& of_entry) {
  offset_range offsets{first, first};
  for (auto& name : names) {
    undecided_.emplace_hint(undecided_.end(), offsets.end, of_entry)->second.name = std::move(name);
    offsets.end = after(offsets.end);
  }
  prepare(offsets);
}

void transaction_table::prepare(offset_range messages) {
  undecided_offsets_.add(messages);
  counts_.prepared += tally_of(messages);
}

std::vector<offset_range> transaction_table::remove(const std::vector<offset_range>& ranges,
                                                    tally& count) {
  std::vector<offset_range> removed;
  for (const auto& range : ranges)
    for (const auto& part : undecided_offsets_.inside(range)) {
      undecided_.erase(undecided_.lower_bound(part.first), undecided_.lower_bound(part.end));
      undecided_offsets_.remove(part);
      count += tally_of(part);
      removed.push_back(part);
    }
  return removed;
}

decision_record transaction_table::decide(const decision_record& r) {
  decision_record done;
  done.committed = remove(r.committed, counts_.committed);
  done.rolled_back = remove(r.rolled_back, counts_.rolled_back);
  for (const auto& range : done.rolled_back)
    rolled_back_.add(range);
  return done;
}

void transaction_table::expire(message_offset end) {
  for (const auto& range : remove({{message_offset{}, end}}, counts_.expired))
    rolled_back_.add(range);
}

void transaction_table::forget(message_offset needed_from) {
  while (rolled_back_.range_count() > rollbacks_remembered) {
    const auto end = rolled_back_.first_outside(rolled_back_.first());
    if (end > needed_from)
      return;
    rolled_back_.remove({message_offset{}, end});
    known_from_ = end;
  }
}

std::optional<std::pair<message_offset, undecided_message>>
transaction_table::next_undecided(message_offset from) const {
  auto owned = parts_.range_from(from);
  if (owned.range != nullptr && owned.range->messages.first < from)
    owned = parts_.range_from(owned.range->messages.end);
  const auto single = undecided_.lower_bound(from);
  if (single != undecided_.end() &&
      (owned.range == nullptr || single->first < owned.range->messages.first))
    return *single;
  if (owned.range == nullptr)
    return std::nullopt;
  return std::pair{owned.range->messages.first,
                   undecided_message{{std::string{transactions_topic}, to_string(owned.part->id)},
                                     owned.part->user,
                                     owned.range->entry,
                                     owned.range->prepared}};
}

message_offset transaction_table::retention_end() const {
  const auto end = parts_.first_message().value_or(message_offset{UINT64_MAX});
  return home_.all().empty() ? end : std::min(end, home_.all().begin()->first);
}

transaction_state transaction_table::state_of(message_offset offset) const {
  if (undecided_offsets_.contains(offset))
    return transaction_state::undecided;
  if (rolled_back_.contains(offset))
    return transaction_state::rolled_back;
  return offset < known_from_ ? transaction_state::unknown : transaction_state::committed;
}

} // namespace waybill
