// The rules of a rolling upgrade.
#include "actors/rules/replication/upgrade.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// Format 1 stays only under a program's own `leveldb::Env`, where no format marks the upgrade.
constexpr std::uint32_t previous_release_format = 2;

} // namespace

std::optional<std::uint32_t> link_version(const node_versions& own, const node_versions& other) {
  const auto common = std::min(own.highest, other.highest);
  return common >= std::max(own.cluster, other.cluster) ? std::optional{common} : std::nullopt;
}

std::optional<failure> finalize_obstacle(const versions_by_node& running,
                                         const std::set<std::string>& with_replicas) {
  for (const auto& [node, versions] : running)
    if (versions.highest < newest_cluster_version)
      return failure{ec::version_unsupported,
                     "node " + node + " still runs an older release: upgrade it, then try again"};
  const auto absent = std::ranges::find_if(
      with_replicas, [&running](const std::string& node) { return !running.contains(node); });
  if (absent == with_replicas.end())
    return std::nullopt;
  return failure{ec::not_allowed, "node " + *absent +
                                      " has replicas and is not running: start it, or move its "
                                      "replicas with `waybill node drain " +
                                      *absent + "`, then try again"};
}

cluster_age age_of_cluster(const versions_by_node& running,
                           const std::set<std::string>& with_replicas) {
  const bool all_bootstrap =
      std::ranges::all_of(running, [](const auto& each) { return each.second.is_bootstrapping; });
  if (!all_bootstrap || finalize_obstacle(running, with_replicas))
    return cluster_age::existing;
  return running.size() > 1 || !with_replicas.empty() ? cluster_age::created : cluster_age::unknown;
}

bool is_newest_format(std::uint32_t format) { return format > previous_release_format; }

std::vector<std::string> nodes_that_can_go_back(const versions_by_node& running) {
  std::vector<std::string> nodes;
  for (const auto& [node, versions] : running)
    if (versions.highest < newest_cluster_version || versions.format == previous_release_format)
      nodes.push_back(node);
  return nodes;
}

} // namespace waybill
