// The versions of a cluster that this release can run. A cluster's version says what its nodes may
// send and store; `waybill cluster finalize` raises it. Source: docs/upgrading.md.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace waybill {

/// That of the previous release, and of a cluster that has no record of its version.
inline constexpr std::uint32_t oldest_cluster_version = 9;
inline constexpr std::uint32_t newest_cluster_version = 10;

/// The refusal of something that the previous release could not read.
[[nodiscard]] inline failure needs_finalize(std::string_view feature) {
  return {ec::version_unsupported, std::string{feature} + " needs cluster version " +
                                       std::to_string(newest_cluster_version) +
                                       ": upgrade every node, then run `waybill cluster finalize`"};
}

} // namespace waybill
