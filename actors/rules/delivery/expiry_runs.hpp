// When messages expire that have their queue's time to live. They expire in the order of the log,
// so neighbours share one time, and a backlog of any length needs a bounded number of them.
// Replicated, and pure. Source: docs/internals/delivery.md.
#pragma once

#include "storage/model/records.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <vector>

namespace waybill {

class expiry_runs {
public:
  /// Up to so many runs, each time is exact. Beyond that a message may expire late, by one of
  /// `steps` parts of its time to live. All replicas must agree on both numbers.
  static constexpr std::size_t exact_max = 20'000;
  static constexpr milliseconds::rep steps = 10'000;
  /// More come about only if runs are interrupted by other messages, or outlive their time.
  static constexpr std::size_t usual_max = 40'000;

  expiry_runs() = default;
  explicit expiry_runs(const std::vector<expiry_run>& from) {
    for (const auto& each : from)
      runs_.emplace_hint(runs_.end(), each.offsets.first, each);
  }

  /// @pre the offset is above all earlier ones, and `times.queue_ttl` is set
  void add(message_offset offset, const message_times& times) {
    if (!runs_.empty() && continues(runs_.rbegin()->second, offset, times))
      runs_.rbegin()->second = {{runs_.rbegin()->first, after(offset)},
                                times.expires,
                                longest(runs_.rbegin()->second, times)};
    else
      runs_.emplace_hint(runs_.end(), offset,
                         expiry_run{just(offset), times.expires, times.queue_ttl});
  }
  /// Removes the runs that touch `within`, and whose offsets satisfy `is_over`.
  template <class Predicate>
  void forget(offset_range within, Predicate is_over) {
    for (auto at = find(within.first); at != runs_.end() && at->first < within.end;)
      at = is_over(at->second.offsets) ? runs_.erase(at) : std::next(at);
  }

  /// The run that holds the offset, or else the next one.
  [[nodiscard]] std::optional<expiry_run> from(message_offset offset) const {
    const auto found = find(offset);
    return found == runs_.end() ? std::nullopt : std::optional{found->second};
  }
  [[nodiscard]] std::size_t size() const noexcept { return runs_.size(); }
  /// Runs beyond `usual_max`. They count against `delivery.timed-max`.
  [[nodiscard]] std::size_t excess() const noexcept { return size() - std::min(size(), usual_max); }
  [[nodiscard]] std::vector<expiry_run> all() const {
    std::vector<expiry_run> list;
    list.reserve(runs_.size());
    for (const auto& [first, each] : runs_)
      list.push_back(each);
    return list;
  }

private:
  using run_map = std::map<message_offset, expiry_run>;

  [[nodiscard]] static milliseconds longest(const expiry_run& last, const message_times& times) {
    return last.time_to_live == milliseconds{} ? milliseconds{}
                                               : std::max(last.time_to_live, times.queue_ttl);
  }
  [[nodiscard]] bool continues(const expiry_run& last, message_offset offset,
                               const message_times& times) const {
    const auto step =
        std::max(size() < exact_max ? milliseconds{} : times.queue_ttl / steps, milliseconds{1});
    return last.offsets.end == offset && last.expires <= times.expires &&
           last.expires.time_since_epoch() / step == times.expires.time_since_epoch() / step;
  }
  [[nodiscard]] run_map::const_iterator find(message_offset offset) const {
    const auto next = runs_.upper_bound(offset);
    return next != runs_.begin() && std::prev(next)->second.offsets.end > offset ? std::prev(next)
                                                                                 : next;
  }

  run_map runs_; ///< by first offset
};

} // namespace waybill
