// The figures desk's part for this node: it samples the board, and answers with what has changed.
#pragma once

#include "actors/figures/desk/desk_scope.hpp"
#include "actors/figures/node_history.hpp"
#include "actors/figures/node_trends.hpp"
#include "actors/figures/own_summary.hpp"
#include "actors/figures/series.hpp"
#include "actors/rules/alarms/clock_watch.hpp"

namespace waybill {

class figures_recorder {
public:
  /// Begins to sample, whether or not somebody looks.
  explicit figures_recorder(desk_scope& scope);

  void tell_changes(const summary_cursor& known, answer_to<summary_ptr> answer);
  /// Answers every request but that for reasons.
  [[nodiscard]] group_part part_for(const group_wish& wish);
  /// As of the last question or sample.
  [[nodiscard]] const own_summary& reports() const noexcept { return reports_; }

private:
  void sample();
  void sample_node(const board_view& board, const moment& now);
  [[nodiscard]] group_part series_for(const group_wish& wish);
  /// Raises the alarm when more messages are missing. @returns the counts that it has checked
  edge_counts check_edges();
  [[nodiscard]] node_facts facts(const board_view& board) const;

  desk_scope& scope_;
  own_summary reports_;
  series_store series_, topic_series_;
  node_trends trends_;
  node_history history_;
  node_usage usage_;
  clock_watch clock_;
  microseconds cpu_used_{};
  std::optional<milliseconds> cpu_read_;                            ///< when `cpu_used_` was read
  milliseconds recorded_{};                                         ///< the series, last
  std::array<std::uint64_t, edge_protocol_names.size()> missing_{}; ///< as the alarms say
};

} // namespace waybill
