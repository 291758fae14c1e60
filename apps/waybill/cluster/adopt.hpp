// `waybill cluster adopt`: takes in copies that no node serves because ZooKeeper has no record of
// them. Works on any cluster, not only one on this machine.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli::cluster {

void add_adopt_command(command_spec& group, context& c);

} // namespace waybill::cli::cluster
