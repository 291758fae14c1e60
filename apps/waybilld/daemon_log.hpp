// The daemon's log for people: standard error, in the form that its reader expects.
#pragma once

#include "apps/node/node.hpp"

#include <string>

namespace waybill {

/// @param level the least severe level that is written, by a name that spdlog knows
void begin_log(const std::string& level);
/// Any thread.
void write_log(log_level level, const std::string& text);

} // namespace waybill
