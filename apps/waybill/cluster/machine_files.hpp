// The configuration, services and install script that `waybill cluster init` writes for a machine.
#pragma once

#include "apps/waybill/cluster/inventory.hpp"

#include <map>

namespace waybill::cli::cluster {

/// The files of the folder `templates`, by name. scripts/embed.cmake writes this function.
[[nodiscard]] const std::map<std::string_view, std::string_view>& templates();

/// The texts by file name, without keys and certificates. @param index in `cluster.machines`
[[nodiscard]] std::map<std::string, std::string> files_of_machine(const inventory& cluster,
                                                                  std::size_t index);

} // namespace waybill::cli::cluster
