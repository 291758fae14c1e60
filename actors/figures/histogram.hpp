// Durations counted in buckets, from which Prometheus makes quantiles. Pure values, and a shared
// form for several threads.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>

namespace waybill {

using std::chrono::microseconds;

/// The ends of the buckets, in microseconds; a last bucket has no end. A confirm takes 0.4 ms on an
/// idle node, and a producer gives up after 30 s.
inline constexpr std::array<std::int64_t, 17> quick_ends{
    250,     500,     1'000,   2'000,     4'000,     8'000,     16'000,     32'000,    64'000,
    128'000, 256'000, 512'000, 1'000'000, 2'000'000, 5'000'000, 10'000'000, 30'000'000};
/// For durations that depend on consumers: up to a day.
inline constexpr std::array<std::int64_t, 13> slow_ends{
    1'000,      4'000,      16'000,      64'000,        256'000,       1'000'000,     4'000'000,
    15'000'000, 60'000'000, 300'000'000, 1'800'000'000, 7'200'000'000, 86'400'000'000};

template <const auto& Ends>
[[nodiscard]] constexpr std::size_t bucket_of(microseconds took) noexcept {
  return static_cast<std::size_t>(std::ranges::lower_bound(Ends, took.count()) - Ends.begin());
}

template <const auto& Ends>
struct histogram {
  static constexpr std::size_t size = Ends.size() + 1;
  std::array<std::uint64_t, size> counts{}; ///< each bucket's own
  std::uint64_t sum = 0;                    ///< microseconds

  /// A span below zero (a clock was set back) counts as none.
  void add(microseconds took, std::uint64_t times = 1) noexcept {
    took = std::max(took, microseconds{0});
    counts[bucket_of<Ends>(took)] += times;
    sum += static_cast<std::uint64_t>(took.count()) * times;
  }
  histogram& operator+=(const histogram& other) noexcept {
    for (std::size_t i = 0; i < size; ++i)
      counts[i] += other.counts[i];
    sum += other.sum;
    return *this;
  }
  friend bool operator==(const histogram&, const histogram&) = default;
};
using quick_histogram = histogram<quick_ends>;
using slow_histogram = histogram<slow_ends>;

/// A histogram that many threads add to. Any thread.
class shared_histogram {
public:
  void add(microseconds took) noexcept {
    took = std::max(took, microseconds{0});
    counts_[bucket_of<quick_ends>(took)].fetch_add(1, std::memory_order_relaxed);
    sum_.fetch_add(static_cast<std::uint64_t>(took.count()), std::memory_order_relaxed);
  }
  [[nodiscard]] quick_histogram read() const noexcept {
    quick_histogram now;
    for (std::size_t i = 0; i < counts_.size(); ++i)
      now.counts[i] = counts_[i].load(std::memory_order_relaxed);
    now.sum = sum_.load(std::memory_order_relaxed);
    return now;
  }

private:
  std::array<std::atomic<std::uint64_t>, quick_histogram::size> counts_{};
  std::atomic<std::uint64_t> sum_{0};
};

} // namespace waybill
