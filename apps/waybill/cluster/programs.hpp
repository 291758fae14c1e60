// Where the programs of a cluster are on this machine.
#pragma once

#include "apps/waybill/cluster/plan.hpp"
#include "storage/model/error.hpp"

namespace waybill::cli::cluster {

/// @param waybilld the one to run; empty: the one that belongs to this program, beside it, else the
/// one of $PATH
/// @errors `not_found`: what is missing, and what to install
[[nodiscard]] result<programs> find_programs(const std::filesystem::path& waybilld);

} // namespace waybill::cli::cluster
