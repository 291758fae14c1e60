// The unit of the books: how many messages of a partition, and which. Plain values. Source:
// docs/internals/audit.md.
#pragma once

#include "storage/model/types.hpp"

#include <atomic>
#include <cstdint>
#include <utility>

namespace waybill {

/// A set of messages as two numbers: its size, and a sum of hashes of its offsets. Tallies add up
/// in any order and in pieces of any size, so the set need not be kept. A range costs as much as
/// one message. Two different sets of equal size have the same sum one time in 2^64. A set that has
/// a message twice counts as different.
///
/// An offset's hash is mixed(offset + 1) - mixed(offset), modulo 2^64. So the hashes of a range add
/// up to the difference at its two ends. A set's sum needs only the ends of its ranges.
struct tally {
  std::uint64_t count = 0;
  std::uint64_t sum = 0; ///< modulo 2^64

  constexpr tally& operator+=(const tally& other) {
    count += other.count;
    sum += other.sum;
    return *this;
  }
  constexpr tally& operator-=(const tally& other) {
    count -= other.count;
    sum -= other.sum;
    return *this;
  }
  friend constexpr tally operator+(tally a, const tally& b) { return a += b; }
  friend constexpr tally operator-(tally a, const tally& b) { return a -= b; }
  friend constexpr bool operator==(const tally&, const tally&) = default;
  /// Compares the count alone.
  friend constexpr bool operator==(const tally& a, std::uint64_t count) { return a.count == count; }
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, tally& x) {
    return f(x.count, x.sum);
  }
};

namespace detail {

/// The finaliser of splitmix64 (Steele, Lea, Flood, 2014): one to one, and one input bit changes
/// half of the result's bits. The constant is added first because the finaliser maps 0 to 0.
[[nodiscard]] constexpr std::uint64_t mixed(std::uint64_t number) {
  number += 0x9e3779b97f4a7c15;
  number = (number ^ (number >> 30)) * 0xbf58476d1ce4e5b9;
  number = (number ^ (number >> 27)) * 0x94d049bb133111eb;
  return number ^ (number >> 31);
}

} // namespace detail

/// An empty or reversed range gives an empty tally.
[[nodiscard]] constexpr tally tally_of(const offset_range& messages) {
  if (messages.first >= messages.end)
    return {};
  return {messages.end.value - messages.first.value,
          detail::mixed(messages.end.value) - detail::mixed(messages.first.value)};
}
[[nodiscard]] constexpr tally tally_of(message_offset one) { return tally_of(just(one)); }

/// Adds one to a counter for as long as this object lives.
class counted_one {
public:
  explicit counted_one(std::atomic<std::uint64_t>& among) noexcept : among_{&among} { ++among; }
  counted_one(counted_one&& other) noexcept : among_{std::exchange(other.among_, nullptr)} {}
  counted_one& operator=(counted_one&& other) noexcept {
    std::swap(among_, other.among_);
    return *this;
  }
  ~counted_one() {
    if (among_)
      --*among_;
  }

private:
  std::atomic<std::uint64_t>* among_;
};

} // namespace waybill
