// The alarm level for a certificate that expires. Pure.
#pragma once

#include "actors/rules/alarms/alarms.hpp"

#include <algorithm>
#include <optional>

namespace waybill {

/// The level of `certificate-expires`: a warning from 60 days ahead, critical from 14. Short-lived
/// certificates are renewed with about a third of their lifetime left, so for them the last quarter
/// and the last eighth count instead. None: no alarm.
[[nodiscard]] constexpr std::optional<alarm_level>
level_of_end(wall_time ends, std::chrono::milliseconds lifetime, wall_time now) {
  const auto is_within = [left = ends - now](std::chrono::milliseconds most, auto share) {
    return left <= std::min(most, share);
  };
  if (is_within(std::chrono::days{14}, lifetime / 8))
    return alarm_level::critical;
  if (is_within(std::chrono::days{60}, lifetime / 4))
    return alarm_level::warning;
  return std::nullopt;
}

} // namespace waybill
