// Looks up the prepared messages of a look in the leader's table.
#include "actors/node/browse_outcomes.hpp"

#include "actors/rules/delivery/transaction_table.hpp"

#include <algorithm>

namespace waybill {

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
