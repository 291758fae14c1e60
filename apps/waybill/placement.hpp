// Which replicas lie on which node, as the commands for a cluster's nodes see it.
#pragma once

#include "actors/rules/replication/spread.hpp"
#include "apps/waybill/partition_moves.hpp"

namespace waybill::cli {

/// A node, and the replicas that it has.
struct node_load {
  node_info node;
  std::uint64_t leaders = 0, replicas = 0;
  /// "up", "away", or "unreachable": the coordinator knows the node, but the node that was asked
  /// cannot reach it.
  [[nodiscard]] std::string state() const;
};
/// All nodes, including those that are away but should have replicas.
[[nodiscard]] std::vector<node_load> loads_of(const std::vector<node_info>& nodes,
                                              const std::vector<topic_info>& topics);
[[nodiscard]] json node_json(const node_load& load);

/// The present placement of every partition.
struct placed {
  std::vector<std::pair<std::string, partition_info>> partitions; ///< with their topics
  std::vector<std::size_t> wanted{}; ///< replicas of each: as now, or more if asked for
  [[nodiscard]] std::vector<replica_nodes> replicas() const; ///< in the same order
};
/// @throws client_error `partition_offline`: nobody can tell now where some partition's replicas
///   are
[[nodiscard]] placed placed_partitions(const std::vector<topic_info>& topics);
/// The nodes that may get replicas now.
[[nodiscard]] std::vector<roomy_node> roomy(const std::vector<node_info>& nodes);

} // namespace waybill::cli
