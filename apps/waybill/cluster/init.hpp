// `waybill cluster init`: writes a folder for each machine of a secured cluster.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli::cluster {

void add_init_command(command_spec& group, context& c);

} // namespace waybill::cli::cluster
