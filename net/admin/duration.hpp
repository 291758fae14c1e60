// Spans of time as people write them (config/amounts.hpp): 500ms, 30s, 5m, 1h30m. A bare number is
// always seconds.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>

namespace waybill::admin {

using std::chrono::milliseconds;

inline constexpr milliseconds duration_max = std::chrono::hours{10'000 * 24};

/// Nothing when the text is no span, is negative, or is longer than `duration_max`.
[[nodiscard]] std::optional<milliseconds> parse_duration(std::string_view text);
/// `500ms`, `30s`, `5m`, `36h`, `7d`, `2d12h`.
[[nodiscard]] std::string to_string(milliseconds span);

} // namespace waybill::admin
