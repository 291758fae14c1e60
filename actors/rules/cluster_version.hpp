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
inline constexpr std::uint32_t cluster_version_0_3 = 11;
inline constexpr std::uint32_t cluster_version_0_4 = 12;

/// Older data is migrated before a node serves it: actors/node/data_migration.hpp.
inline constexpr std::uint32_t oldest_cluster_version = cluster_version_0_3;
inline constexpr std::uint32_t newest_cluster_version = cluster_version_0_4;
/// Stands for a missing record of the version, since release 0.1.0 stored none.
inline constexpr std::uint32_t unrecorded_cluster_version = 9;

/// The refusal of a feature in a cluster whose version is below `version`.
[[nodiscard]] inline failure needs_version(std::uint32_t version, std::string_view feature) {
  return {ec::version_unsupported, std::string{feature} + " needs cluster version " +
                                       std::to_string(version) +
                                       ": upgrade every node, then run `waybill cluster finalize`"};
}

} // namespace waybill
