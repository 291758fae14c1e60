// The rules of a rolling upgrade.
#include "actors/rules/replication/upgrade.hpp"

#include "storage/store.hpp"

#include <algorithm>
#include <array>

namespace waybill {

namespace {

struct version_format {
  std::uint32_t cluster_version, format;
};
constexpr std::array<version_format, 4> version_formats{
    {{9, 2}, {10, 3}, {cluster_version_0_3, 4}, {cluster_version_0_4, 5}}};
static_assert(version_formats.back().cluster_version == newest_cluster_version &&
              version_formats.back().format == newest_format);

std::optional<std::string> first_absent_node(const versions_by_node& running,
                                             const std::set<std::string>& with_replicas) {
  for (const auto& node : with_replicas)
    if (!running.contains(node))
      return node;
  return std::nullopt;
}

} // namespace

std::optional<std::uint32_t> link_version(const node_versions& own, const node_versions& other) {
  const auto common = std::min(own.highest, other.highest);
  return common >= std::max(own.cluster, other.cluster) ? std::optional{common} : std::nullopt;
}

std::uint32_t format_for_version(std::uint32_t cluster_version) {
  for (const auto& each : version_formats)
    if (each.cluster_version >= cluster_version)
      return each.format;
  return newest_format;
}

std::uint32_t version_for_format(std::uint32_t format) {
  for (const auto& each : version_formats)
    if (each.format == format)
      return each.cluster_version;
  return newest_cluster_version;
}

failure cluster_too_old(const std::string& subject, std::uint32_t version) {
  return {ec::version_unsupported,
          subject + " cluster version " + std::to_string(version) +
              ", and a rolling upgrade to this release starts from version 11. Upgrade every node "
              "to release 0.3.0 and run its `waybill cluster finalize` first. Or stop all nodes, "
              "and start them with this release, those with data first"};
}

std::uint32_t upgrade_target(const versions_by_node& running) {
  auto target = oldest_cluster_version;
  for (const auto& [node, versions] : running)
    target = std::max(target, versions.highest);
  return target;
}

std::optional<failure> finalize_obstacle(const versions_by_node& running,
                                         const std::set<std::string>& with_replicas) {
  const auto target = upgrade_target(running);
  for (const auto& [node, versions] : running)
    if (versions.highest < target)
      return failure{ec::version_unsupported,
                     "node " + node + " still runs an older release: upgrade it, then try again"};
  const auto absent = first_absent_node(running, with_replicas);
  if (!absent)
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
  if (!all_bootstrap || first_absent_node(running, with_replicas))
    return cluster_age::existing;
  return running.size() > 1 || !with_replicas.empty() ? cluster_age::created : cluster_age::unknown;
}

std::uint32_t initial_version(const versions_by_node& running) {
  auto version = newest_cluster_version;
  for (const auto& [node, versions] : running)
    version = std::min({version, versions.highest, version_for_format(versions.format)});
  return version;
}

std::vector<std::string> nodes_that_can_go_back(const versions_by_node& running) {
  std::vector<std::string> nodes;
  for (const auto& [node, versions] : running)
    if (std::min(versions.highest, version_for_format(versions.format)) < newest_cluster_version)
      nodes.push_back(node);
  return nodes;
}

} // namespace waybill
