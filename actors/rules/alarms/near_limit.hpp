// Whether a quantity is near its limit. People are told before the limit is reached, and only once
// if the quantity wavers. Pure. Source: docs/alarms.md.
#pragma once

#include <cstdint>

namespace waybill {

/// A value is near above four fifths of the limit, until it falls below seven tenths. A lower limit
/// (free space) is mirrored: near below five quarters, until above ten sevenths.
class near_limit {
public:
  enum class bites : std::uint8_t { above, below };

  /// @pre `limit` is below 2^60
  constexpr explicit near_limit(std::uint64_t limit, bites where = bites::above)
      : limit_{limit}, tight_{where == bites::above ? limit * 4 / 5 : (limit * 5 + 3) / 4},
        roomy_{where == bites::above ? (limit * 7 + 9) / 10 : limit * 10 / 7}, where_{where} {}

  /// Whether the value is near enough to raise the alarm. A value at the limit always is.
  [[nodiscard]] constexpr bool is_tight(std::uint64_t value) const noexcept {
    return where_ == bites::above ? value > tight_ : value < tight_;
  }
  /// Whether the value is far enough from the limit to clear the alarm.
  [[nodiscard]] constexpr bool is_roomy(std::uint64_t value) const noexcept {
    return where_ == bites::above ? value < roomy_ : value > roomy_;
  }
  /// @returns whether `is_near` has changed
  constexpr bool look(std::uint64_t value) noexcept {
    if (near_ ? !is_roomy(value) : !is_tight(value))
      return false;
    near_ = !near_;
    return true;
  }
  [[nodiscard]] constexpr bool is_near() const noexcept { return near_; }
  [[nodiscard]] constexpr std::uint64_t limit() const noexcept { return limit_; }

private:
  std::uint64_t limit_, tight_, roomy_;
  bites where_;
  bool near_ = false;
};

} // namespace waybill
