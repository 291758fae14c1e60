// The steps of `waybill cluster finalize`.
#include "net/admin/upgrading.hpp"

#include "actors/rules/cluster_version.hpp"

#include <algorithm>

namespace waybill::admin {

std::uint32_t cluster_version_of(const std::vector<node_info>& nodes) {
  std::uint32_t version = 0;
  for (const auto& each : nodes)
    version = std::max(version, each.cluster_version);
  return version;
}

json finalize_cluster(client& cluster, const finalize_options& options, const audit_hooks& hooks) {
  cluster.check_finalize(); // before an audit that may take long
  const auto was = cluster_version_of(cluster.list_nodes());
  json outcome{
      {"cluster_version", was}, {"was", was}, {"dry_run", options.dry_run}, {"audit", nullptr}};
  if (was >= newest_cluster_version)
    return outcome;
  const auto verdict =
      run_audit(cluster, plan_audit(cluster, {"", audit_depth::every_replica}), hooks);
  if (!verdict.is_proved())
    throw client_error{{ec::not_allowed, "not every replica passed the audit, so nothing was "
                                         "changed: `waybill audit --deep` shows why"}};
  outcome["audit"] = verdict_json(verdict);
  if (!options.dry_run) {
    cluster.finalize();
    outcome["cluster_version"] = newest_cluster_version;
  }
  return outcome;
}

} // namespace waybill::admin
