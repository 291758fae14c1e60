// Finalizes an upgrade: proves that all replicas agree, then raises the cluster's version.
#pragma once

#include "actors/rules/replication/upgrade.hpp"
#include "net/admin/auditing.hpp"

namespace waybill::admin {

struct finalize_options {
  bool dry_run = false; ///< every check, and no change
};

/// Does nothing if the cluster has the highest version that its nodes can run. `hooks` follow the
/// audit.
/// @returns `cluster_version`, `was` (the version before), `dry_run`, and `audit` (null: not run)
/// @throws client_error: a node is down or runs an older release, or the audit proves too little
[[nodiscard]] json finalize_cluster(admin_api& cluster, const finalize_options& options,
                                    const audit_hooks& hooks);

/// The highest version that any node knows of; 0: the node that was asked does not tell.
[[nodiscard]] std::uint32_t cluster_version_of(const std::vector<node_info>& nodes);
/// What the nodes that are in the cluster now have announced.
[[nodiscard]] versions_by_node running_versions(const std::vector<node_info>& nodes);

} // namespace waybill::admin
