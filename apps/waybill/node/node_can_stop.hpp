// `waybill node can-stop`.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli {

void add_can_stop_command(command_spec& node, context& c);

} // namespace waybill::cli
