// The versions of a cluster that this release can run. A cluster's version says what its nodes may
// send and store; `waybill cluster finalize` raises it. Source: docs/upgrading.md.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace waybill {

/// Each version is named after the release that introduced it. A feature is gated on one of these,
/// never on the newest, which would turn it off again during the next upgrade.
inline constexpr std::uint32_t cluster_version_0_1 = 9;
inline constexpr std::uint32_t cluster_version_0_2 = 10;
inline constexpr std::uint32_t cluster_version_0_3 = 11;

/// Also that of a cluster that has no record of its version.
inline constexpr std::uint32_t oldest_cluster_version = cluster_version_0_1;
inline constexpr std::uint32_t newest_cluster_version = cluster_version_0_3;

/// The refusal of a feature in a cluster whose version is below `version`.
[[nodiscard]] inline failure needs_version(std::uint32_t version, std::string_view feature) {
  return {ec::version_unsupported, std::string{feature} + " needs cluster version " +
                                       std::to_string(version) +
                                       ": upgrade every node, then run `waybill cluster finalize`"};
}

/// For programs that were written against 0.2.0. New code uses `needs_version`.
[[nodiscard]] inline failure needs_finalize(std::string_view feature) {
  return needs_version(cluster_version_0_2, feature);
}

} // namespace waybill
