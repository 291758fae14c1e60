// What a partition's replicated state means to clients that read by offset, as Kafka's do. Pure.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/arrival_times.hpp"
#include "actors/rules/delivery/groups_state.hpp"

#include <algorithm>

namespace waybill {

/// The first message that some group may still get; without a group, the first that waits for one.
[[nodiscard]] message_offset first_unread(const groups_state& state);
/// The first message that is unread, or that the topic or the trash keeps for readers.
[[nodiscard]] message_offset log_start_of(const groups_state& state);
/// The messages that wait for a first group. @pre there is no group
[[nodiscard]] std::vector<offset_range> unsettled_without_groups(const groups_state& state);
/// The messages from this offset on that a group would have got, and can get no more.
[[nodiscard]] std::vector<offset_range> released_from(const groups_state& state,
                                                      message_offset first);
/// That of a group of the kind `leases` is its floor.
[[nodiscard]] group_position position_of(const groups_state& state, std::string_view group);
/// A commit beyond the end of the log stores its leader epoch in this form, which is below -1. The
/// function is its own inverse.
[[nodiscard]] constexpr std::int32_t beyond_the_end(std::int32_t leader_epoch) {
  return -3 - std::min(leader_epoch, INT32_MAX - 2);
}
/// Where a consumer continues. That is the position, but before messages that have arrived since a
/// commit beyond the end of the log.
[[nodiscard]] group_position resume_position(const groups_state& state, std::string_view group,
                                             wall_time now);
/// Whether a member of some group of the kind `offsets` may be reading at this offset.
[[nodiscard]] bool has_reader_at(const groups_state& state, message_offset offset);
/// The part of these ascending ranges that the group has not settled. @pre it exists
[[nodiscard]] std::vector<offset_range> unsettled_in(const groups_state& state,
                                                     std::string_view group,
                                                     const std::vector<offset_range>& messages);
/// About how many messages behind its first unsettled one the group has acknowledged. A reader by
/// offset would get them again. @pre it exists
[[nodiscard]] std::uint64_t settled_ahead(const groups_state& state, std::string_view group);
/// Whether no group waits for a message with times.
[[nodiscard]] bool is_dormant(const groups_state& state, message_offset timed);
/// The first message from `from` on that is not due and that waits for some group, with its wait.
[[nodiscard]] std::optional<std::pair<message_offset, milliseconds>>
first_delayed(const groups_state& state, message_offset from, const arrival_times& arrivals,
              const moment& now);
/// The part of the range that only the trash keeps, for a restore, or that was purged for all.
[[nodiscard]] std::vector<offset_range> discarded_in(const groups_state& state, offset_range range);
/// What a group of the kind `offsets` is owed without an expiry. The trash and history give
/// messages back without theirs, and a commit would acknowledge them, so a fetch must not leave
/// them out.
[[nodiscard]] std::vector<offset_range> revived_in(const groups_state& state, offset_range range);
/// Changes whenever `first_delayed` may have moved back.
[[nodiscard]] std::uint64_t revivals_of(const groups_state& state);
/// Whether the group has unsettled messages that a redrive sent to it. @pre it exists
[[nodiscard]] bool awaits_redriven(const groups_state& state, std::string_view group);
/// What a commit of `end` acknowledges: all earlier messages but those that Fetch leaves out. These
/// are undecided, redriven, or expired and about to become dead letters. @pre the group exists
[[nodiscard]] std::vector<offset_range> acknowledged_by_commit(const groups_state& state,
                                                               std::string_view group,
                                                               message_offset end, wall_time now);

} // namespace waybill
