// Appends a point for each slot, and derives the coarse points from those.
#include "actors/figures/node_history.hpp"

#include "actors/figures/node_trends.hpp"

#include <algorithm>
#include <cmath>

namespace waybill {

namespace {

void append_node_point(std::vector<node_point>& points, const node_point& next,
                       series_scale scale) {
  std::erase_if(points, [&](const node_point& each) {
    return each.slot >= next.slot || each.slot + scale.reach <= next.slot;
  });
  points.push_back(next);
}

/// @pre `fine` is not empty
node_point coarse_node_point(const std::vector<node_point>& fine) {
  auto made = fine.back();
  made.slot -= made.slot % coarse_scale.step;
  const std::span step{std::ranges::lower_bound(fine, made.slot, {}, &node_point::slot),
                       fine.end()};
  const auto count = static_cast<float>(step.size());
  made.in = made.out = made.usage.cpu_cores = 0;
  for (const auto& each : step) {
    made.in += each.in / count;
    made.out += each.out / count;
    made.usage.cpu_cores += each.usage.cpu_cores / count;
    made.confirm_p99_ms = std::max(made.confirm_p99_ms, each.confirm_p99_ms);
  }
  return made;
}

} // namespace

void node_history::record(const flow_point& flow, std::span<const report_ptr> led,
                          const node_usage& usage, std::uint64_t free_bytes) {
  const std::chrono::duration<float, std::milli> p99 = confirm_p99(flow).value_or(microseconds{0});
  node_point next{.slot = flow.slot,
                  .in = static_cast<float>(flow.in),
                  .out = static_cast<float>(flow.out),
                  .confirm_p99_ms = p99.count(),
                  .free_bytes = free_bytes,
                  .usage = usage};
  for (const auto& report : led)
    for (const auto& group : report->view.groups)
      next.ready += group.ready;
  const auto share = mean_.add(flow.slot);
  if (!fine_.empty())
    next.usage.cpu_cores = std::lerp(fine_.back().usage.cpu_cores, usage.cpu_cores, share);
  append_node_point(fine_, next, fine_scale);
  append_node_point(coarse_, coarse_node_point(fine_), coarse_scale);
}

} // namespace waybill
