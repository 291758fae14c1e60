// How many messages of a partition, and which: what the books are kept in. Plain values. Source:
// docs/design.md, section 7.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>

namespace waybill {

/// A set of messages as two numbers: its size, and a sum of hashes of its offsets. Adding up is all
/// that it takes, in any order and in pieces of any size, so it costs the same for a range as for
/// one message, and nobody has to keep the set. Two sets that are as large and not the same have
/// the same sum by chance alone, one time in 2^64; one that has a message twice is not the same
/// either.
///
/// An offset's hash is mixed(offset + 1) - mixed(offset), modulo 2^64. So the hashes of a range add
/// up to the difference at its two ends, and the sum of a set is made of the ends of its ranges.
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
  /// Whether it is so many, whichever they are.
  friend constexpr bool operator==(const tally& a, std::uint64_t count) { return a.count == count; }
  template <class Inspector>
  friend typename Inspector::result_type inspect(Inspector& f, tally& x) {
    return f(x.count, x.sum);
  }
};

namespace detail {

/// The finaliser of splitmix64 (Steele, Lea, Flood, 2014): one to one, and one bit of the number
/// changes half of the result's. Its constant is added first, for it maps 0 to 0.
[[nodiscard]] constexpr std::uint64_t mixed(std::uint64_t number) {
  number += 0x9e3779b97f4a7c15;
  number = (number ^ (number >> 30)) * 0xbf58476d1ce4e5b9;
  number = (number ^ (number >> 27)) * 0x94d049bb133111eb;
  return number ^ (number >> 31);
}

} // namespace detail

/// Of a range that is empty, or turned round: nothing.
[[nodiscard]] constexpr tally tally_of(const offset_range& messages) {
  if (messages.first >= messages.end)
    return {};
  return {messages.end.value - messages.first.value,
          detail::mixed(messages.end.value) - detail::mixed(messages.first.value)};
}
[[nodiscard]] constexpr tally tally_of(message_offset one) { return tally_of(just(one)); }

} // namespace waybill
