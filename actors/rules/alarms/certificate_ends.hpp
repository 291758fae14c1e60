// The alarm level for a certificate that expires. Pure.
#pragma once

#include "actors/rules/alarms/alarms.hpp"

#include <optional>

namespace waybill {

/// The level of `certificate-expires`: warning from 60 days ahead, critical from 14. None: no
/// alarm.
[[nodiscard]] constexpr std::optional<alarm_level> level_of_end(wall_time ends, wall_time now) {
  if (ends - now > std::chrono::days{60})
    return std::nullopt;
  return ends - now > std::chrono::days{14} ? alarm_level::warning : alarm_level::critical;
}

} // namespace waybill
