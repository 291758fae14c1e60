// Finalizes an upgrade: proves that all replicas agree, raises the cluster's version, and converts
// the stored policies.
#pragma once

#include "actors/rules/replication/upgrade.hpp"
#include "net/admin/auditing.hpp"
#include "net/admin/definitions/policy_conversion.hpp"

namespace waybill::admin {

struct finalize_options {
  bool dry_run = false;         ///< every check, and no change
  bool allow_deletions = false; ///< by the queues and exchanges whose policies change
  /// Otherwise it is asked about those that can delete more, before anything is changed.
  std::function<bool(const std::vector<conversion_change>&)> confirm{};
};

/// Raises the cluster's version to the highest that its nodes can run, and then gives the policies
/// of release 0.2.0 RabbitMQ's rules. Does only what is left of that. `hooks` follow the audit.
/// @returns `cluster_version`, `was` (the version before), `dry_run`, `audit` (null: not run),
///   `converted_policies`, `policy_changes`, `unconverted_policies` and `topic_changes`
/// @throws client_error: the cluster is too old, a node is down or runs an older release, the
///   audit proves too little, or deletions are not allowed
[[nodiscard]] json finalize_cluster(admin_api& cluster, const finalize_options& options,
                                    const audit_hooks& hooks);

/// The highest version that any node knows of; 0: the node that was asked does not tell.
[[nodiscard]] std::uint32_t cluster_version_of(const std::vector<node_info>& nodes);
/// None unless these nodes say that their cluster is below `oldest_cluster_version`.
[[nodiscard]] std::optional<failure> why_too_old(const std::vector<node_info>& nodes);
/// What the nodes that are in the cluster now have announced.
[[nodiscard]] versions_by_node running_versions(const std::vector<node_info>& nodes);

} // namespace waybill::admin
