// `waybill cluster up`: starts a cluster in an empty or used directory, waits until the cluster
// answers, and runs it to its end.
#pragma once

#include "apps/waybill/command.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace waybill::cli::cluster {

struct up_options {
  std::string directory = "waybill-cluster";
  std::optional<std::uint16_t> nodes{};     ///< nothing: as many as there were, or 3
  std::optional<std::uint16_t> base_port{}; ///< nothing: the same as before, or free ones
  std::string waybilld{};                   ///< empty: the one that belongs to this program
  std::vector<std::string> settings{};      ///< of every node, `KEY=VALUE`
};

/// Returns when a stop was asked for and all processes have ended.
/// @throws client_error why the cluster could not be run
status up(context& c, const up_options& o);

/// The value. @throws client_error why there is none
template <class T>
[[nodiscard]] T value_of(result<T> r) {
  if (!r)
    throw client_error{r.error()};
  return *std::move(r);
}

} // namespace waybill::cli::cluster
