// Looks up the prepared messages of a look in the leader's table.
#include "actors/node/browse_outcomes.hpp"

#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// Leaves in the chunk's batch only the messages that the chunk lists.
result<void> cut_to_listed(chunk& which) {
  if (which.messages.empty() || which.batch.size() == 0)
    return {};
  const auto plain = plain_batch(which.batch);
  if (!plain)
    return plain.error();
  std::vector<std::uint32_t> positions;
  positions.reserve(which.messages.size());
  for (auto& each : which.messages)
    positions.push_back(std::exchange(each.position, static_cast<std::uint32_t>(positions.size())));
  auto cut = cut_batch(plain->view(), positions);
  if (!cut)
    return cut.error();
  which.batch = shared_bytes{*std::move(cut)};
  return {};
}

} // namespace

result<void> remove_deleted(browsed_messages& found, const std::vector<offset_range>& deleted) {
  if (deleted.empty())
    return {};
  const auto is_deleted = [&deleted](const auto& message) {
    return is_in_set(deleted, message.offset);
  };
  std::vector<log_position> entries;
  for (std::size_t i = 0; i < found.found.size(); ++i) {
    auto& each = found.found[i];
    if (std::erase_if(each.messages, is_deleted) > 0)
      if (auto cut = cut_to_listed(each); !cut)
        return cut;
    if (!each.messages.empty() && i < found.entries.size())
      entries.push_back(found.entries[i]);
  }
  found.entries = std::move(entries);
  std::erase_if(found.found, [](const chunk& each) { return each.messages.empty(); });
  std::erase_if(found.filter_errors, is_deleted);
  found.gone.insert(found.gone.end(), deleted.begin(), deleted.end());
  found.gone = to_set(std::move(found.gone));
  return {};
}

message_offset visible_end(const transaction_table& table, const browse_wish& wish,
                           message_offset log_end) {
  if (wish.shows_uncommitted)
    return log_end;
  // An undecided message that lies before the reader's position does not hold it back.
  const bool has_position = wish.from == browse_wish::start::offset && wish.offset <= log_end;
  return table.undecided_offsets()
      .first_inside(has_position ? wish.offset : message_offset{})
      .value_or(log_end);
}

result<void> add_outcomes(browsed_messages& found, rollback_pager& rollbacks,
                          const browse_wish& wish) {
  offset_set hidden;
  for (const auto& [messages, stored] : std::exchange(found.transactions, {}))
    for (auto each = messages.first; each < messages.end; each = after(each)) {
      const auto state = rollbacks.state_of(each);
      if (!state)
        return state.error();
      const auto outcome = outcome_of(state, stored);
      if (outcome == message_outcome::committed)
        continue;
      append_outcome(found.transactions, each, outcome);
      if (!wish.shows_uncommitted)
        hidden.add(just(each));
    }
  if (hidden.empty())
    return {};
  for (auto& each : found.found)
    std::erase_if(each.messages, [&hidden](const auto& m) { return hidden.contains(m.offset); });
  std::erase_if(found.found, [](const chunk& each) { return each.messages.empty(); });
  found.entries.clear(); // they do not match the chunks now, and such a client reads none
  return {};
}

} // namespace waybill
