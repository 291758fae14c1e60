// `waybill node can-stop`.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli {

void add_can_stop_command(CLI::App& node, context& c);

} // namespace waybill::cli
