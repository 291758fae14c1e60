// Points in time as people write them, and as they are told to people.
#pragma once

#include "storage/model/types.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// `2026-01-31T12:00:00Z`, `2026-01-31 8:00`, `2026-01-31`; each with `Z`, `UTC` or an offset as
/// `+01:00`, without one it is local time. Nothing when the text is no time between 1970 and 9999.
[[nodiscard]] std::optional<wall_time> parse_time(std::string_view text);

/// What somebody probably meant by a bare number where a time may stand, as it would have to be
/// written: `2027-01-31` for `20270131`, a time for seconds since 1970. Empty: it is like no date.
[[nodiscard]] std::string time_like_number(std::string_view text);

/// In UTC as everywhere, and on the clock of this machine where that shows another time:
/// `2026-01-31T07:00:00.000Z = 08:00 +01:00`.
[[nodiscard]] std::string told_time(wall_time at);

} // namespace waybill
