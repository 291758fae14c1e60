// Decimal numbers that stay in their text, so that a comparison never rounds.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace waybill::filtering {

inline constexpr std::size_t number_bytes_max = 512;
inline constexpr std::size_t exponent_digits_max = 9;

/// Points into the text that it was read from. The default is zero.
class decimal {
public:
  /// Reads `120`, `-3.5`, `+.5` or `1e6`. None: the text is anything else, or beyond a limit.
  [[nodiscard]] static std::optional<decimal> read(std::string_view text) noexcept;

  [[nodiscard]] std::weak_ordering operator<=>(const decimal& other) const noexcept;
  [[nodiscard]] bool operator==(const decimal& other) const noexcept {
    return std::is_eq(*this <=> other);
  }

private:
  [[nodiscard]] std::weak_ordering compare_magnitude(const decimal& other) const noexcept;

  // The value is sign_ × 0.digits_ × 10^exponent_.
  int sign_ = 0;
  std::string_view digits_{}; // starts and ends with 1 to 9; a point in between means nothing
  std::int64_t exponent_ = 0;
};

} // namespace waybill::filtering
