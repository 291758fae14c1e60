// A node's last minutes of flow, and when its disk will be full. Pure. Source: docs/console.md.
#pragma once

#include "actors/figures/slot_mean.hpp"

#include <deque>
#include <span>

namespace waybill {

class node_trends {
public:
  static constexpr time_slot flow_slots = 30;

  /// A slot has the mean rates of its samples. @param led all that the node leads
  void record_rates(time_slot now, std::span<const report_ptr> led);
  /// @param confirms since the node began
  void record_confirms(time_slot now, const quick_histogram& confirms);
  [[nodiscard]] const std::vector<flow_point>& flow() const noexcept { return flow_; }

  /// Keeps one sample in five minutes, for six hours. @param now by a steady clock
  void record_disk(milliseconds now, std::uint64_t free_bytes);
  /// How long `room` bytes last, by a straight line through the samples. None: the disk does not
  /// fill within ten years, or there are fewer than three samples.
  [[nodiscard]] std::optional<milliseconds> lasting(std::uint64_t room) const;

private:
  flow_point& point_of(time_slot now);

  std::vector<flow_point> flow_;
  slot_mean mean_;
  quick_histogram confirms_;
  std::deque<std::pair<milliseconds, std::uint64_t>> disk_;
};

void add_flow(flow_point& to, const flow_point& other);
/// The end of the bucket with the 99th percentile, or of the last that has an end. None: nothing
/// was confirmed.
[[nodiscard]] std::optional<microseconds> confirm_p99(const flow_point& of);

} // namespace waybill
