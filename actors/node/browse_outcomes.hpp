// The leader's part in browsing prepared messages: where a look ends, and what it may show.
#pragma once

#include "actors/messages.hpp"
#include "actors/rules/books/outcomes.hpp"
#include "actors/rules/replication/rollback_pager.hpp"

namespace waybill {

/// Where a look must end. A reader of committed messages stops before the first undecided one,
/// because it would not come back for a message that is committed later.
/// @param log_end the partition's next offset
[[nodiscard]] message_offset visible_end(const transaction_table& table, const browse_wish& wish,
                                         message_offset log_end);

/// Leaves in `transactions` the messages that are not committed, with their outcomes, and removes
/// those messages if `wish` must not show them. @errors those of `rollbacks`
[[nodiscard]] result<void> add_outcomes(browsed_messages& found, rollback_pager& rollbacks,
                                        const browse_wish& wish);

/// Takes these messages out of a look, with their bytes, and lists them as gone. The reader knows
/// only what a checkpoint has erased. @errors `damaged`
[[nodiscard]] result<void> remove_deleted(browsed_messages& found,
                                          const std::vector<offset_range>& deleted);

} // namespace waybill
