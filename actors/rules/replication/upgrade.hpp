// Decides which version two nodes link at, and when a cluster's version may be raised.
// Source: docs/upgrading.md.
#pragma once

#include "actors/rules/cluster_version.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace waybill {

/// What a node announces about its versions.
struct node_versions {
  std::uint32_t cluster = oldest_cluster_version; ///< as far as the node knows
  std::uint32_t highest = oldest_cluster_version; ///< that its release can run
  std::uint32_t format = 0;                       ///< of its data directory; 0: not announced
  bool is_bootstrapping = false; ///< its directory is new, and it has no cluster version of its own
};
using versions_by_node = std::map<std::string, node_versions>;

/// The version of the link between two nodes; none: one of them is too old for the other's cluster.
[[nodiscard]] std::optional<std::uint32_t> link_version(const node_versions& own,
                                                        const node_versions& other);

/// The format that a data directory needs before its node runs at that cluster version.
[[nodiscard]] std::uint32_t format_for_version(std::uint32_t cluster_version);
/// The highest cluster version whose data fits a directory of that format. Format 1 stays only
/// under a program's own `leveldb::Env`, where no format marks an upgrade, so it fits the newest.
[[nodiscard]] std::uint32_t version_for_format(std::uint32_t format);

/// The refusal of a cluster below `oldest_cluster_version`, with the way forward.
/// @param subject begins the sentence, such as "the cluster has"
[[nodiscard]] failure cluster_too_old(const std::string& subject, std::uint32_t version);

/// The version to which an upgrade leads: the highest that any of the nodes can run.
[[nodiscard]] std::uint32_t upgrade_target(const versions_by_node& running);

/// Why the cluster's version cannot be raised to `upgrade_target` now; none: it can.
/// @param running nodes that have a session with the coordinator
/// @param with_replicas nodes that some partition's record names
[[nodiscard]] std::optional<failure> finalize_obstacle(const versions_by_node& running,
                                                       const std::set<std::string>& with_replicas);

enum class cluster_age : std::uint8_t { unknown, created, existing };
/// Whether a bootstrapping node is part of a new cluster, which starts at `initial_version`.
/// A node that is alone cannot tell: it may have lost its disk while the coordinator lost its
/// records. So it waits for a second node, or until it is given a replica.
[[nodiscard]] cluster_age age_of_cluster(const versions_by_node& running,
                                         const std::set<std::string>& with_replicas);
/// The highest version that fits every node's release and directory. A restored directory has the
/// format of its source, so a restore finalizes nothing.
[[nodiscard]] std::uint32_t initial_version(const versions_by_node& running);

/// The nodes whose data directory an older release would still open.
[[nodiscard]] std::vector<std::string> nodes_that_can_go_back(const versions_by_node& running);

} // namespace waybill
