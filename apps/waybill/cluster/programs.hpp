// Where the programs of a cluster are on this machine.
#pragma once

#include "apps/waybill/cluster/plan.hpp"
#include "storage/model/error.hpp"

namespace waybill::cli::cluster {

/// @param waybilld the daemon to run; empty: the one beside this program, else the one in $PATH
/// @errors `not_found`: what is missing, and what to install
[[nodiscard]] result<programs> find_programs(const std::filesystem::path& waybilld);

} // namespace waybill::cli::cluster
