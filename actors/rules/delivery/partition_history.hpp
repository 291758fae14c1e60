// Which settled messages a partition keeps as history, when they were settled, and which messages
// were purged for all groups. Replicated, and pure. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/history.hpp"

#include <optional>
#include <vector>

namespace waybill {

/// Invariant: `ranges` has no message that was ever released.
class partition_history {
public:
  static constexpr std::size_t marks_max = 64;
  static constexpr std::uint64_t purged_ranges_exact = 1'000;

  partition_history() = default;
  explicit partition_history(const history_snapshot& from);
  [[nodiscard]] history_snapshot snapshot() const;

  /// Begins at the first message that is not `gone`. @param next the log's end
  void begin(const offset_set& gone, message_offset next);
  /// An earlier offset changes nothing.
  void advance(message_offset to);
  void note_cut(wall_time before) { cut_before_ = std::max(cut_before_, before); }
  void end();

  /// None: the partition keeps no history.
  [[nodiscard]] std::optional<message_offset> from() const noexcept { return from_; }
  /// The offsets before `next` that stay when they are settled.
  [[nodiscard]] std::vector<offset_range> ranges(message_offset next) const;
  /// The first of them from `offset` on; it may lie beyond the log. @pre it keeps history
  [[nodiscard]] message_offset first_from(message_offset offset) const;
  [[nodiscard]] wall_time cut_before() const noexcept { return cut_before_; }

  void note_settled(const settle_mark& mark);
  /// A group needs this message again, so it will be settled anew, like all later ones.
  void unsettle(message_offset first);
  /// Every group had settled the earlier messages at that time.
  [[nodiscard]] message_offset settled_at(wall_time then) const;

  /// Neither history nor `--keep` has these, and no reader gets them unless a group needs them.
  [[nodiscard]] const offset_set& purged() const noexcept { return purged_; }
  void purge(offset_range messages) { purged_.add(messages); }
  /// @pre the messages are still in the log
  void restore(offset_range messages) { purged_.remove(messages); }
  /// Bounds the ranges, by counting what lies between the earliest ones as purged.
  /// @param unneeded_end nothing before it is needed
  void merge_purged(message_offset unneeded_end);

private:
  std::optional<message_offset> from_;
  offset_set gaps_, purged_;
  std::vector<settle_mark> marks_;
  wall_time cut_before_{};
};

} // namespace waybill
