// How much of one partition's log a backup or a standby has, and what it can restore from that.
// Pure. Source: docs/internals/archive.md.
#pragma once

#include "storage/model/shipping.hpp"
#include "storage/store.hpp"

#include <vector>

namespace waybill {

/// Consecutive entries. A run without entries only says that a gap ends at `to`.
struct log_run {
  /// The index, hash and offset before the first entry, with that entry's epoch and stamp.
  log_point from;
  log_point to;
  [[nodiscard]] std::uint64_t count() const { return to.at.index.value - from.at.index.value; }
  friend bool operator==(const log_run&, const log_run&) = default;
};
/// @pre the entries are consecutive, and there is one at least
[[nodiscard]] log_run run_of(std::span<const entry> entries);
[[nodiscard]] log_point point_of(const partition_snapshot& state);

/// A gap is a range of entries that the source had dropped before they were read.
class shipped_log {
public:
  shipped_log() = default;
  /// For a replica that is complete up to `end`, such as a standby's.
  explicit shipped_log(const log_point& end) : end_{end}, state_{end.at.index} {}

  /// Why the run cannot come next; empty: it can.
  [[nodiscard]] std::string objection_to(const log_run& run) const;
  /// @pre there is no objection
  void append(const log_run& run);
  /// Whether the log up to the checkpoint lacks something that the checkpoint needs: a message in a
  /// gap, or the end of a gap that the checkpoint lies in. Later gaps do not count.
  [[nodiscard]] bool lacks_for(const checkpoint& state) const;
  /// Records a valid state. @pre `at` is not after `end()`
  void add_state(log_index at) { state_ = std::max(state_, at); }

  [[nodiscard]] const log_point& end() const { return end_; }
  /// Ascending; adjacent gaps are merged, unless a state lies between them.
  [[nodiscard]] const std::vector<dropped_range>& gaps() const { return gaps_; }
  /// The gaps that end at or before `index`, merged, as `begin_filling` and an audit take them.
  [[nodiscard]] dropped_books gaps_up_to(log_index index) const;
  /// The last entry of the last gap; 0: there is no gap.
  [[nodiscard]] log_index last_missing() const;
  /// The newest valid state; 0: none, so a restore begins at the first entry.
  [[nodiscard]] log_index state() const { return state_; }
  /// Whether a restore can reach `end()`: no gap follows the newest state.
  [[nodiscard]] bool is_restorable() const { return last_missing() <= state_; }

private:
  log_point end_{};
  log_index state_{};
  std::vector<dropped_range> gaps_;
};

} // namespace waybill
