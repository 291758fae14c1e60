// Samples of flow and free space, and what follows from them.
#include "actors/figures/node_trends.hpp"

#include <cmath>
#include <numeric>

namespace waybill {

namespace {

constexpr std::chrono::minutes disk_sample_every{5};
constexpr std::size_t disk_samples_min = 3, disk_samples_max = 72;
constexpr std::chrono::years disk_horizon{10};

} // namespace

flow_point& node_trends::point_of(time_slot now) {
  std::erase_if(flow_, [now](const flow_point& each) {
    return each.slot > now || each.slot + flow_slots <= now;
  });
  if (flow_.empty() || flow_.back().slot != now)
    flow_.push_back({now});
  return flow_.back();
}

void node_trends::record_rates(time_slot now, std::span<const report_ptr> led) {
  flow_point sum;
  for (const auto& each : led) {
    sum.in += each->in;
    for (const auto& [group, rates] : each->rates)
      sum.out += rates.out;
  }
  auto& point = point_of(now);
  const double share = mean_.add(now);
  point.in = std::lerp(point.in, sum.in, share);
  point.out = std::lerp(point.out, sum.out, share);
}

void node_trends::record_confirms(time_slot now, const quick_histogram& confirms) {
  auto& point = point_of(now);
  for (std::size_t i = 0; i < point.confirms.size(); ++i)
    point.confirms[i] += confirms.counts[i] - confirms_.counts[i];
  confirms_ = confirms;
}

void node_trends::record_disk(milliseconds now, std::uint64_t free_bytes) {
  if (!disk_.empty() && now - disk_.back().first < disk_sample_every)
    return;
  disk_.emplace_back(now, free_bytes);
  if (disk_.size() > disk_samples_max)
    disk_.pop_front();
}

/// Least squares: free space jumps whenever a generation of the journal goes.
std::optional<milliseconds> node_trends::lasting(std::uint64_t room) const {
  if (disk_.size() < disk_samples_min)
    return std::nullopt;
  double times = 0, squares = 0, used = 0, products = 0;
  for (const auto& [at, free] : disk_) {
    const auto x = static_cast<double>((at - disk_.front().first).count());
    const auto y = static_cast<double>(disk_.front().second) - static_cast<double>(free);
    times += x;
    squares += x * x;
    used += y;
    products += x * y;
  }
  const auto count = static_cast<double>(disk_.size());
  const auto growth = (count * products - times * used) / (count * squares - times * times);
  if (growth <= 0)
    return std::nullopt;
  const std::chrono::duration<double, std::milli> left{static_cast<double>(room) / growth};
  if (left > disk_horizon)
    return std::nullopt;
  return std::chrono::round<milliseconds>(left);
}

void add_flow(flow_point& to, const flow_point& other) {
  to.in += other.in;
  to.out += other.out;
  for (std::size_t i = 0; i < to.confirms.size(); ++i)
    to.confirms[i] += other.confirms[i];
}

std::optional<microseconds> confirm_p99(const flow_point& of) {
  const auto all = std::accumulate(of.confirms.begin(), of.confirms.end(), std::uint64_t{0});
  if (all == 0)
    return std::nullopt;
  std::uint64_t quicker = 0;
  for (std::size_t i = 0; i < quick_ends.size(); ++i)
    if (quicker += of.confirms[i]; quicker >= all - all / 100)
      return microseconds{quick_ends[i]};
  return microseconds{quick_ends.back()};
}

} // namespace waybill
