// The steps of `waybill cluster finalize`.
#include "net/admin/upgrading.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

struct finalized_cluster {
  std::uint32_t cluster_version = 0, was = 0;
  bool dry_run = false;
  const audit_verdict* audit = nullptr;
};
WAYBILL_TABLE(
    finalized_cluster, "ClusterFinalized", "",
    {
        WAYBILL_JSON(cluster_version, "cluster_version"),
        WAYBILL_JSON(was, "was", "The previous cluster version"),
        WAYBILL_JSON(dry_run, "dry_run"),
        WAYBILL_JSON(audit, "audit", "null if the cluster was already finalized").or_null(),
    });

/// A node of 0.2.0 lists only the names of releases, and 0.1.0 announces none.
std::uint32_t highest_version_of(const node_info& node) {
  if (node.cluster_version_max != 0)
    return node.cluster_version_max;
  if (node.release.empty())
    return cluster_version_0_1;
  return node.release.starts_with("0.2.") ? cluster_version_0_2 : cluster_version_0_3;
}

/// Ends at the first replica that cannot be read: each one of a node that has gone down would take
/// the client's whole timeout. @throws client_error unless every replica passes
audit_verdict audit_every_replica(admin_api& cluster, const audit_hooks& hooks) {
  std::optional<audit_place> unread;
  const audit_hooks until_unread{[&] { return unread || hooks.is_stopped(); }, hooks.is_at,
                                 [&](const audited& one) {
                                   if (!one.books)
                                     unread = one.place;
                                   hooks.tell(one);
                                 }};
  auto verdict =
      run_audit(cluster, plan_audit(cluster, {"", audit_depth::every_replica}), until_unread);
  if (verdict.is_proved())
    return verdict;
  std::string problem = "not every replica passed the audit";
  if (unread) {
    cluster.check_finalize(); // by now it may know that the node is down
    problem = partition_text(unread->topic, unread->partition) +
              (unread->node.empty() ? "" : " on node " + unread->node) + " could not be audited";
  }
  throw client_error{
      {ec::not_allowed, problem + ", so nothing was changed: `waybill audit --deep` shows why"}};
}

} // namespace

std::uint32_t cluster_version_of(const std::vector<node_info>& nodes) {
  std::uint32_t version = 0;
  for (const auto& each : nodes)
    version = std::max(version, each.cluster_version);
  return version;
}

versions_by_node running_versions(const std::vector<node_info>& nodes) {
  versions_by_node running;
  for (const auto& each : nodes)
    if (each.cluster_version != 0)
      running[each.name] = {each.cluster_version, highest_version_of(each), each.format};
  return running;
}

json finalize_cluster(admin_api& cluster, const finalize_options& options,
                      const audit_hooks& hooks) {
  cluster.check_finalize(); // before an audit that may take long
  const auto nodes = cluster.list_nodes();
  const auto was = cluster_version_of(nodes);
  const auto running = running_versions(nodes);
  const auto target = upgrade_target(running);
  finalized_cluster outcome{was, was, options.dry_run};
  if (was >= target)
    return json_of(outcome);
  // A node of an older release has checked only for its own version.
  if (auto obstacle = finalize_obstacle(running, {}))
    throw client_error{*std::move(obstacle)};
  const auto verdict = audit_every_replica(cluster, hooks);
  outcome.audit = &verdict;
  if (!options.dry_run) {
    cluster.finalize();
    outcome.cluster_version = target;
  }
  return json_of(outcome);
}

void add_upgrade_schemas(schema_set& to) { to.add<finalized_cluster>(); }

} // namespace waybill::admin
