// A node's traffic and resource usage over time, at both scales of `series_store`. It takes 60 kB
// at most. Pure. Source: docs/console.md.
#pragma once

#include "actors/figures/series.hpp"

namespace waybill {

class node_history {
public:
  /// A later sample of a slot replaces the earlier one, but CPU is averaged. Later slots are
  /// dropped, so the clock may go back.
  /// @param flow of the slot so far @param led all partitions that the node leads
  void record(const flow_point& flow, std::span<const report_ptr> led, const node_usage& usage,
              std::uint64_t free_bytes);
  [[nodiscard]] const std::vector<node_point>& points(group_wish::kind scale) const {
    return scale == group_wish::kind::fine_series ? fine_ : coarse_;
  }

private:
  std::vector<node_point> fine_, coarse_;
  slot_mean mean_;
};

} // namespace waybill
