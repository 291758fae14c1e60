// What a partition's replicated state means to compaction. Pure.
// Source: docs/internals/compaction.md.
#pragma once

#include "actors/rules/delivery/groups_state.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/retention.hpp"

namespace waybill {

struct compaction_limit {
  message_offset end{}; ///< no later message is removed, or supersedes another
  std::string holder{}; ///< who needs that message, for people; empty: the log ends there
};

/// The same on every replica, so it also decides whether a piece is void.
[[nodiscard]] compaction_limit compactable_end(const groups_state& state);
/// The first message that a group in the trash would get if it were restored, except for Kafka's
/// expired groups. A leader compacts none from there on; replicas of the previous release would not
/// find such a piece void.
[[nodiscard]] std::optional<message_offset> first_of_removed_groups(const groups_state& state);
/// The offsets that are read from pieces.
[[nodiscard]] offset_ranges offsets_in_pieces(const compaction_state& state);
[[nodiscard]] tally carried_by(std::span<const piece_summary> pieces);
/// As `retention::bytes_from`, without what compaction has removed.
[[nodiscard]] std::uint64_t stored_bytes_from(const compaction_state& state, const retention& marks,
                                              message_offset from);
/// The published bytes that a limit on the stored bytes amounts to; 0: all messages fit.
[[nodiscard]] std::uint64_t published_limit(const compaction_state& state, const retention& marks,
                                            std::uint64_t stored_max);

} // namespace waybill
