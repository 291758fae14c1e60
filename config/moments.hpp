// Points in time as people write them, and as they are told to people.
#pragma once

#include "storage/model/types.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// `2026-01-31T12:00:00Z`, `2026-01-31 8:00`, `2026-01-31`; each may have `Z`, `UTC` or an offset
/// such as `+01:00`. Without one, the time is local. Nothing when the text is no time between 1970
/// and 9999.
[[nodiscard]] std::optional<wall_time> parse_time(std::string_view text);

/// The time that a bare number probably means, written properly: `2027-01-31` for `20270131`, a
/// time for seconds since 1970. Empty: the number resembles no date.
[[nodiscard]] std::string time_like_number(std::string_view text);

/// The time in UTC, and on this machine's clock if that differs:
/// `2026-01-31T07:00:00.000Z = 08:00 +01:00`.
[[nodiscard]] std::string told_time(wall_time at);

} // namespace waybill
