// Records points, ages them, and adds up those of several nodes.
#include "actors/figures/series.hpp"

#include <algorithm>
#include <cmath>

namespace waybill {

namespace {

constexpr float traffic_weight =
    1.0F / 60;                            ///< of the newest sample: the mean fades in five minutes
constexpr time_slot missed_slots_max = 2; ///< beyond it a point does not hold: the node stood still

void add_point(series_point& to, const series_point& other) {
  to.partitions += other.partitions;
  to.ready += other.ready;
  to.dead += other.dead;
  to.oldest = earlier_of({to.oldest, other.oldest});
  to.in += other.in;
  to.out += other.out;
}

/// The point that holds in this slot, under that slot's number.
series_point point_at(const std::vector<series_point>& points, time_slot slot) {
  const auto behind = std::ranges::upper_bound(points, slot, {}, &series_point::slot);
  auto found = behind == points.begin() ? series_point{} : *(behind - 1);
  found.slot = slot;
  return found;
}

void put_point(std::vector<series_point>& points, const series_point& next, series_scale scale) {
  while (!points.empty() && points.back().slot >= next.slot)
    points.pop_back();
  if (point_at(points, next.slot) != next) {
    if (points.size() == points.capacity()) // doubling would waste a third of the limit
      points.reserve(points.size() + points.size() / 8 + 1);
    points.push_back(next);
  }
  auto first = points.begin();
  while (points.end() - first > 1 && (first + 1)->slot + scale.reach <= next.slot)
    ++first;
  if (first != points.end() && *first == series_point{first->slot})
    ++first;
  points.erase(points.begin(), first);
  if (points.capacity() > 2 * points.size() + 1)
    points.shrink_to_fit();
}

/// The newest levels, and the mean rates since the coarse step began.
series_point coarse_point(const std::vector<series_point>& fine, time_slot now) {
  auto made = point_at(fine, now);
  made.slot = now - now % coarse_scale.step;
  if (fine.empty() || fine.back().slot <= made.slot)
    return made;
  series_point sum;
  for (auto slot = made.slot; slot <= now; ++slot)
    add_point(sum, point_at(fine, slot));
  const auto slots = static_cast<float>(now - made.slot + 1);
  made.in = sum.in / slots;
  made.out = sum.out / slots;
  return made;
}

} // namespace

void series_store::record(time_slot now, std::span<const report_ptr> led) {
  take(now, led, mean_.add(now));
}

void series_store::refresh(time_slot now, std::span<const report_ptr> led) { take(now, led, 0); }

void series_store::take(time_slot now, std::span<const report_ptr> led, float share) {
  const bool is_by_topic = subject_ == group_wish::subject::topic;
  for (const auto& report : led) {
    const series_point partition{now, 1, 0, 0, {}, static_cast<float>(report->in)};
    if (is_by_topic)
      add_point(groups_[{report->partition.topic, ""}].sum, partition);
    for (const auto& group : report->view.groups) {
      auto& sum = groups_[{report->partition.topic, is_by_topic ? "" : group.group}].sum;
      if (!is_by_topic)
        add_point(sum, partition);
      add_point(sum, {now, 0, group.ready, group.dead_held, group.oldest, 0,
                      static_cast<float>(report->rates_of(group.group).out)});
    }
  }
  bytes_ = 0;
  for (auto at = groups_.begin(); at != groups_.end();) {
    auto& [name, each] = *at;
    add(each, now, share);
    const bool is_over = each.fine.empty() && each.coarse.empty();
    bytes_ += is_over ? 0 : weight_of(name, each);
    at = is_over ? groups_.erase(at) : std::next(at);
  }
  last_ = now;
  is_full_ = bytes_ > bytes_max_;
  if (is_full_)
    make_room();
}

void series_store::add(history& to, time_slot now, float share) const {
  auto next = std::exchange(to.sum, {});
  next.slot = now;
  to.traffic += (next.in + next.out - to.traffic) * traffic_weight;
  const auto before = point_at(to.fine, now);
  next.in = std::lerp(before.in, next.in, share);
  next.out = std::lerp(before.out, next.out, share);
  if (now > last_ + missed_slots_max) {
    put_point(to.fine, {last_ + 1}, fine_scale);
    put_point(to.coarse, {last_ - last_ % coarse_scale.step + coarse_scale.step}, coarse_scale);
  }
  put_point(to.fine, next, fine_scale);
  put_point(to.coarse, coarse_point(to.fine, now), coarse_scale);
}

/// Of equally quiet groups the one with the shorter history goes. So the same ones stay.
void series_store::make_room() {
  std::vector<decltype(groups_)::iterator> all;
  for (auto at = groups_.begin(); at != groups_.end(); ++at)
    all.push_back(at);
  std::ranges::stable_sort(all, {}, [](const auto& at) {
    const auto& each = at->second;
    return std::pair{each.traffic, each.fine.empty() ? time_slot{0} : ~each.fine.front().slot};
  });
  for (auto next = all.begin(); bytes_ > bytes_max_; ++next) {
    bytes_ -= weight_of((*next)->first, (*next)->second);
    groups_.erase(*next);
  }
}

std::uint64_t series_store::weight_of(const key& name, const history& each) {
  constexpr std::uint64_t of_allocations = 96;
  return of_allocations + sizeof name + sizeof each + name.second.size() +
         (each.fine.capacity() + each.coarse.capacity()) * sizeof(series_point);
}

group_part series_store::part_for(const group_wish& wish) const {
  const auto found = groups_.find({wish.topic, wish.group});
  if (found == groups_.end())
    return {.is_kept = !is_full_};
  return {wish.what == group_wish::kind::fine_series ? found->second.fine : found->second.coarse};
}

std::vector<series_point> series_sum(std::span<const group_part> parts, series_scale scale,
                                     time_slot now) {
  std::vector<series_point> all;
  const auto first = now - std::min(now, scale.reach);
  for (auto slot = first - first % scale.step + scale.step; slot <= now; slot += scale.step) {
    series_point sum{slot};
    for (const auto& each : parts)
      add_point(sum, point_at(each.points, slot));
    if (sum.partitions > 0)
      all.push_back(sum);
  }
  return all;
}

} // namespace waybill
