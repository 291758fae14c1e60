// `waybill cluster status`: shows on one screen whether a cluster is well. Works on any cluster,
// not only one on this machine.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli::cluster {

void add_status_command(command_spec& group, context& c);

} // namespace waybill::cli::cluster
