// `waybill cluster finalize`: the last step of a rolling upgrade.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli::cluster {

void add_finalize_command(command_spec& group, context& c);

} // namespace waybill::cli::cluster
