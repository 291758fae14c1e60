// Tracks the live entries and dead letters that a copy still lacks while it is filled from a
// leader's checkpoint. They are checked against the checkpoint and the dropped ranges. No I/O.
// Source: docs/internals/replication.md.
#pragma once

#include "storage/store.hpp"

#include <cstddef>
#include <set>
#include <span>
#include <string>
#include <utility>

namespace waybill {

class filling_plan {
public:
  /// The log's end so far: its last entry, or the end of the dropped range after that entry.
  struct place {
    /// A dropped range has no known epoch, so the epoch is that of the entry before the range.
    log_position last;
    message_offset next_offset;
    wall_time last_stamp{};
    std::size_t ranges = 0; ///< dropped ranges before this place
  };

  /// @errors `damaged`: the checkpoint and the books contradict each other
  [[nodiscard]] static result<filling_plan> make(partition_id partition, checkpoint up_to,
                                                 dropped_books dropped);

  /// The log's end after these entries. @errors `damaged`: the entries do not continue the log
  [[nodiscard]] result<place> follow(std::span<const entry> entries) const;
  void advance(const place& to) { place_ = to; }

  /// Whether the checkpoint needs one of the entry's messages, or the entry as a piece.
  [[nodiscard]] bool needs(const entry& e) const;
  /// Books an entry that `follow` has accepted as dropped. @pre it is not needed
  void drop(const entry& e);

  /// Whether the checkpoint holds such a dead letter.
  [[nodiscard]] bool holds(const std::string& group, message_offset offset) const;
  void settle_letter(const std::string& group, message_offset offset);

  /// The end of the complete log. @errors `damaged`: something is missing (the detail names it), or
  /// the chain does not lead to the checkpoint
  [[nodiscard]] result<place> end() const;
  [[nodiscard]] const checkpoint& up_to() const { return up_to_; }
  /// What the leader had dropped, and what was dropped here.
  [[nodiscard]] const dropped_books& dropped() const { return all_dropped_; }

private:
  filling_plan(partition_id partition, checkpoint up_to, dropped_books dropped);
  [[nodiscard]] failure refuse(const std::string& why) const;
  /// Moves `at` over the dropped range that follows it, if there is one.
  [[nodiscard]] result<void> cross(place& at) const;

  partition_id partition_;
  checkpoint up_to_;
  piece_entries pieces_{up_to_.state.compaction};
  dropped_books dropped_; ///< by the leader
  dropped_books all_dropped_;
  place place_;
  std::map<std::string, std::vector<message_offset>> letters_; ///< that the checkpoint has
  std::set<std::pair<std::string, message_offset>> letters_missing_;
};

} // namespace waybill
