// The history of the groups that a node leads, within a limit of memory, and the sum of several
// nodes' histories. A point is kept only if it differs from the one before. So a quiet group costs
// almost nothing. Pure. Source: docs/console.md.
#pragma once

#include "actors/figures/slot_mean.hpp"

#include <span>

namespace waybill {

struct series_scale {
  time_slot step = 1;  ///< between two points
  time_slot reach = 1; ///< how far back
};
inline constexpr series_scale fine_scale{1, 360};       ///< 10 s, for an hour
inline constexpr series_scale coarse_scale{30, 17'280}; ///< 5 min, for two days

class series_store {
public:
  /// @param bytes_max `http.series-bytes`; beyond it the quietest groups lose their history
  /// @param of `group`, or `topic`: then each topic is kept as one group with an empty name
  explicit series_store(std::uint64_t bytes_max,
                        group_wish::subject of = group_wish::subject::group)
      : bytes_max_{bytes_max}, subject_{of} {}

  /// A slot has the levels of its last sample, and the mean rates of all. Later slots are dropped.
  /// @param led all that the node leads
  void record(time_slot now, std::span<const report_ptr> led);
  /// Between two samples: brings only the levels up to date.
  void refresh(time_slot now, std::span<const report_ptr> led);
  /// Only `points` and `is_kept`.
  [[nodiscard]] group_part part_for(const group_wish& wish) const;
  [[nodiscard]] std::uint64_t bytes() const noexcept { return bytes_; }

private:
  using key = std::pair<topic_id, std::string>;
  struct history {
    std::vector<series_point> fine, coarse;
    series_point sum{}; ///< of the present call of `take`
    float traffic = 0;  ///< messages a second, as a fading mean
  };
  /// @param share of the new rates
  void take(time_slot now, std::span<const report_ptr> led, float share);
  void add(history& to, time_slot now, float share) const;
  void make_room();
  [[nodiscard]] static std::uint64_t weight_of(const key& name, const history& each);

  const std::uint64_t bytes_max_;
  const group_wish::subject subject_;
  std::uint64_t bytes_ = 0;
  time_slot last_ = 0;   ///< that was recorded
  bool is_full_ = false; ///< the last call of `record` has left groups out
  slot_mean mean_;
  std::map<key, history> groups_;
};

/// A point for each step of `scale` up to `now`, but for those of which no part knows anything.
/// @param parts of several nodes
[[nodiscard]] std::vector<series_point> series_sum(std::span<const group_part> parts,
                                                   series_scale scale, time_slot now);

} // namespace waybill
