// Which replicas lie on which node, as the commands for a cluster's nodes see it.
#pragma once

#include "actors/rules/replication/spread.hpp"
#include "net/admin/moving.hpp"

namespace waybill::admin {

/// A node, and the replicas that it has.
struct node_load {
  node_info node;
  std::uint64_t leaders = 0, replicas = 0;
  /// "up", "away", or "unreachable": the coordinator knows the node, but the node that was asked
  /// cannot reach it.
  [[nodiscard]] std::string state() const;
  /// Whether the cluster lacks something without it.
  [[nodiscard]] bool is_missed() const;
};
WAYBILL_HAS_TABLE(node_load);
/// All nodes, including those that are away but should have replicas or await their removal.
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

/// The moves that make leaders and replicas even. Includes partitions where only the leader is
/// wrong, or where a replica is on its way.
[[nodiscard]] std::vector<partition_move> planned_moves(admin_api& depot);
[[nodiscard]] json plan_json(const std::vector<partition_move>& moves);
/// Carries out such moves until there are none. Throws as `carry_out`.
[[nodiscard]] json rebalance(admin_api& depot, std::optional<milliseconds> within,
                             const moving_hooks& hooks);

struct drain_wish {
  std::string node;
  bool fewer = false; ///< where no node can take a replica, do with one fewer
  std::optional<milliseconds> within{};
};
/// The partitions that must go elsewhere, with their targets. Moves under way are included.
/// @throws client_error: the node is not known, or not everything can be moved
std::vector<partition_move> moves_off(admin_api& depot, const drain_wish& s);
/// Records the node as draining, and carries out such moves until there are none. Throws as
/// `carry_out`.
[[nodiscard]] json drain_node(admin_api& depot, const drain_wish& s, const moving_hooks& hooks);
/// @throws client_error `not_allowed`: it may have the last replica of a partition, or is the last
///   active node
void check_removable(admin_api& cluster, const drain_wish& s);
/// Drains the node, and records it as removed. Throws likewise.
[[nodiscard]] json remove_node(admin_api& cluster, const drain_wish& s, const moving_hooks& hooks);
/// Cancels a drain or a removal. No replica moves back.
[[nodiscard]] json activate_node(admin_api& cluster, const std::string& node);

} // namespace waybill::admin
