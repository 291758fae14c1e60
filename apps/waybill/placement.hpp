// What lies on which node, as the commands for a cluster's nodes see it.
#pragma once

#include "actors/rules/replication/spread.hpp"
#include "apps/waybill/partition_moves.hpp"

namespace waybill::cli {

/// A node, and what it has.
struct node_load {
  node_info node;
  std::uint64_t leaders = 0, replicas = 0;
  /// "up"; "unreachable": the coordinator knows it, and the node that was asked cannot reach it;
  /// "away"
  [[nodiscard]] std::string state() const;
};
/// All nodes; also those that are away, as long as they should have replicas.
[[nodiscard]] std::vector<node_load> loads_of(const std::vector<node_info>& nodes,
                                              const std::vector<topic_info>& topics);
[[nodiscard]] json node_json(const node_load& load);

/// Every partition as it lies.
struct placed {
  std::vector<std::pair<std::string, partition_info>> partitions; ///< with their topics
  std::vector<std::size_t> wanted{}; ///< replicas of each: what it has, or more were asked for
  [[nodiscard]] std::vector<replica_nodes> replicas() const; ///< in the same order
};
/// @throws client_error `partition_offline`: of one nobody can tell now where its replicas are
[[nodiscard]] placed placed_partitions(const std::vector<topic_info>& topics);
/// Those that may get replicas now.
[[nodiscard]] std::vector<roomy_node> roomy(const std::vector<node_info>& nodes);

} // namespace waybill::cli
