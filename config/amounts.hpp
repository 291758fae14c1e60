// Spans of time, sizes and counts as people write them: `1h30m`, `1.5 GB`, `1_000`. One language
// for every option of the command line, every flag of a node, and its configuration file.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace waybill {

enum class amount_is : std::uint8_t {
  fine,
  something_else, ///< no such amount
  below_zero,
  too_large ///< for a number of this program
};

struct written_span {
  amount_is how = amount_is::something_else;
  std::chrono::nanoseconds value{};
  bool has_unit = false; ///< false: a bare number, read as seconds
};
/// `500ms`, `30s`, `5m` or `5min`, `2h`, `1d`, `1w`; units in words (`2 hours`); several units, the
/// largest first (`1h30m`). Spaces may stand between parts, `_` between digits, and `+` at the
/// start.
[[nodiscard]] written_span parse_span(std::string_view text);
/// For people, and as `parse_span` reads it: in the largest unit up to hours that is exact, such as
/// `500ms`, `30s`, `5m`, `24h`.
[[nodiscard]] std::string told_span(std::chrono::milliseconds span);

struct written_size {
  amount_is how = amount_is::something_else;
  std::uint64_t value = 0;
};
/// Bytes: `1048576`, `64KiB` (1,024 each), `10GB` (1,000 each), `1.5 GB`, `4k`.
[[nodiscard]] written_size parse_size(std::string_view text);
/// `1000`, `1_000`, `0x3e8`. Not `010`, which some read as octal and some do not.
[[nodiscard]] written_size parse_count(std::string_view text);

/// `true` or `false` in any case, since languages differ in how they print them. None: other text.
[[nodiscard]] std::optional<bool> parse_boolean(std::string_view text);

} // namespace waybill
