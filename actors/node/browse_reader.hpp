// Reads messages for a person who only looks: a bounded piece of a partition's log at a time, past
// LevelDB's cache. Runs on the onlooker's thread, which holds up neither deliveries nor audits.
#pragma once

#include "actors/messages.hpp"
#include "storage/store.hpp"

namespace waybill {

/// The offset of the first message stamped at `at` or later, or the next offset. Stamps never fall
/// within a log, so this is a binary search.
[[nodiscard]] result<message_offset> first_since(const store& data, partition_id partition,
                                                 wall_time at);

/// Lists prepared messages in `transactions` as `unknown`, for `add_outcomes`.
/// @param end of the committed messages
/// @errors `damaged`: a part of the log cannot be read; `bad_argument`: the filter is wrong
[[nodiscard]] result<browsed_messages> browse(const store& data, partition_id partition,
                                              message_offset end, const browse_wish& wish);

} // namespace waybill
