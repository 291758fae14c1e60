// What `browse`, `verify` and `trace` say about the transaction of a message. The log shows only
// that a message was prepared; the leader's table has the outcome. Pure.
// Source: docs/internals/audit.md.
#pragma once

#include "actors/rules/books/receipts.hpp"

#include <vector>

namespace waybill {

/// For clients, to which a plain message counts as committed.
[[nodiscard]] transaction_state state_of(message_outcome outcome);

/// Appends a message, extending the last range if possible. @pre offsets ascend
void append_outcome(std::vector<outcome_range>& to, message_offset offset, message_outcome outcome);

/// @param known by the leader; a failure counts as `unknown`
/// @param stored what the log shows: `unknown` for a prepared message, and `plain` for any other,
///   or if its entry was dropped
[[nodiscard]] message_outcome outcome_of(const result<transaction_state>& known,
                                         message_outcome stored);

} // namespace waybill
