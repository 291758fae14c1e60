// What a partition's replicated state means to clients that read by offset, as Kafka's do. Pure.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/groups_state.hpp"

namespace waybill {

/// The first message that some group may still get; without a group, the first that waits for one.
[[nodiscard]] message_offset first_unread(const groups_state& state);
/// The first message that is unread, or that the topic keeps.
[[nodiscard]] message_offset log_start_of(const groups_state& state);
/// That of a group of the kind `leases` is its floor.
[[nodiscard]] group_position position_of(const groups_state& state, std::string_view group);
/// Whether a member of some group of the kind `offsets` may be reading at this offset.
[[nodiscard]] bool has_reader_at(const groups_state& state, message_offset offset);
/// Whether the group has unsettled messages that a redrive sent to it. @pre it exists
[[nodiscard]] bool awaits_redriven(const groups_state& state, std::string_view group);
/// What a commit of `end` acknowledges: all earlier messages but those that Fetch leaves out. These
/// are undecided, redriven, or expired and about to become dead letters. @pre the group exists
[[nodiscard]] std::vector<offset_range> acknowledged_by_commit(const groups_state& state,
                                                               std::string_view group,
                                                               message_offset end, wall_time now);

} // namespace waybill
