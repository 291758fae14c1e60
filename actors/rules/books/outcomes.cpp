// Combines what the log and the leader's table know of a prepared message.
#include "actors/rules/books/outcomes.hpp"

namespace waybill {

void append_outcome(std::vector<outcome_range>& to, message_offset offset,
                    message_outcome outcome) {
  if (!to.empty() && to.back().outcome == outcome && to.back().messages.end == offset)
    to.back().messages.end = after(offset);
  else
    to.push_back({just(offset), outcome});
}

message_outcome outcome_of(const result<transaction_state>& known, message_outcome stored) {
  switch (known ? *known : transaction_state::unknown) {
  case transaction_state::undecided:
    return message_outcome::undecided;
  case transaction_state::rolled_back:
    return message_outcome::rolled_back;
  case transaction_state::committed:
    return stored == message_outcome::plain ? stored : message_outcome::committed;
  case transaction_state::unknown:
    break;
  }
  return stored;
}

transaction_state state_of(message_outcome outcome) {
  switch (outcome) {
  case message_outcome::plain:
  case message_outcome::committed:
    return transaction_state::committed;
  case message_outcome::undecided:
    return transaction_state::undecided;
  case message_outcome::rolled_back:
    return transaction_state::rolled_back;
  case message_outcome::unknown:
    break;
  }
  return transaction_state::unknown;
}

} // namespace waybill
