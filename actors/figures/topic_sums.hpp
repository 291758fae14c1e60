// The figures of a node's leaders, summed up by topic and by group. Pure.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/log_extent.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace waybill {

/// One row, by topic or by topic and group: its labels and its figures.
template <class Figures>
struct labelled {
  std::string labels;
  Figures figures;
};

struct undecided_metrics {
  std::uint64_t messages = 0;
  wall_time oldest{}; ///< when it was prepared; the clock's epoch: there is none
  std::uint64_t held = 0;
  undecided_metrics& operator+=(const undecided_metrics& other) noexcept;
};

struct compaction_metrics {
  std::uint64_t carried = 0, bytes = 0, removed = 0, dirty = 0;
  compaction_metrics& operator+=(const compaction_metrics& other) noexcept;
};

struct history_metrics {
  wall_time oldest{}; ///< the clock's epoch: there is none
  history_metrics& operator+=(const history_metrics& other) noexcept;
};

/// Must not wait for a disk.
using extent_source = std::function<log_extent(partition_id)>;

struct topic_sums {
  std::vector<labelled<topic_counters>> topics;
  std::vector<labelled<group_figures>> groups;
  std::vector<labelled<undecided_metrics>> undecided;   ///< by topic
  std::vector<labelled<compaction_metrics>> compaction; ///< likewise
  std::vector<labelled<history_metrics>> history;
  std::vector<labelled<log_volume>> stored; ///< in one replica; empty without an `extent_source`
  leader_durations took;
  /// Topics without a row; if any, each kind has one row without labels.
  std::uint64_t left_out = 0;
  std::uint64_t under_replicated = 0, at_minimum = 0, waiting = 0; ///< partitions
  std::map<std::string, std::uint64_t> behind; ///< by node: entries that its replicas lack
  std::array<std::uint64_t, leader_limits.size()> fill{}; ///< the fullest
  wall_time oldest_check{}; ///< of any partition's books; the clock's epoch: none is led
};

/// @param topics_max with more topics than this, no topic has a row of its own
/// @param extents empty: the store is not open
[[nodiscard]] topic_sums sum_up(const board_view& board, std::uint64_t topics_max,
                                const extent_source& extents);

} // namespace waybill
