// Places replicas and preferred leaders: for a new topic, when a node leaves, and to even the load.
// Pure. Source: docs/internals/replication.md.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// A node that may get replicas, and what it has already.
struct roomy_node {
  std::string name;
  std::string rack; ///< empty: a rack of its own
  std::uint64_t leaders = 0;
  std::uint64_t replicas = 0;
};

/// The nodes of a partition's replicas, the preferred leader first.
using replica_nodes = std::vector<std::string>;

/// The nodes for each partition. Leaders and replicas go to the nodes that have the fewest, first
/// of this topic and then of all, in different racks while there are any.
/// @pre `replicas` is 1 to the number of nodes
[[nodiscard]] std::vector<replica_nodes>
spread_replicas(std::vector<roomy_node> nodes, std::uint32_t partitions, std::size_t replicas);

/// The same partitions, in their order, without a replica on `leaving`. Another node takes its
/// place, chosen as for a new topic. If every node has a replica already, the partition gets one
/// replica fewer, perhaps none. A leadership of `leaving` goes to an existing replica. The counts
/// in `nodes` are ignored: they are taken from `placed`.
[[nodiscard]] std::vector<replica_nodes> spread_without(const std::string& leaving,
                                                        std::vector<roomy_node> nodes,
                                                        std::vector<replica_nodes> placed);

/// The same partitions, in their order, each with its `wanted` number of replicas (0: unchanged),
/// but at most one a node. New replicas are placed as for a new topic. Surplus replicas go in this
/// order: on absent nodes, sharing a rack, on the fullest nodes, last in the list. A preferred
/// leader that is present stays. The counts in `nodes` are ignored.
[[nodiscard]] std::vector<replica_nodes> spread_to(const std::vector<std::size_t>& wanted,
                                                   std::vector<roomy_node> nodes,
                                                   std::vector<replica_nodes> placed);

/// The same partitions, in their order, spread evenly, in different racks while there are any. No
/// node has two replicas, or two preferred leaderships, more than another node that could take one.
/// Moves little. Replicas on nodes that are not among `nodes` stay where they are.
[[nodiscard]] std::vector<replica_nodes> spread_evenly(std::vector<roomy_node> nodes,
                                                       std::vector<replica_nodes> placed);

/// The node that should lead instead of `leader`: the preferred one, if it is `able`. If `leader`
/// is to lose its replica, the first able node. None: `leader` goes on.
[[nodiscard]] std::optional<std::string> better_leader(const std::string& leader,
                                                       const replica_nodes& replicas,
                                                       const std::vector<std::string>& able);

/// Whether members that are to lose their replica may leave the in-sync set of a moving partition.
/// They may once all wanted replicas are in the set, except those that cannot join now (`absent`).
[[nodiscard]] bool may_leave(const replica_nodes& replicas, const std::vector<std::string>& in_sync,
                             const std::vector<std::string>& absent);

/// Each node's `node.rack`.
using racks_by_node = std::map<std::string, std::string>;
/// The rack that all of `in_sync` are in, although the cluster has another one. None for a
/// partition with a single replica. A replica whose node's rack is not known counts as elsewhere.
[[nodiscard]] std::optional<std::string> only_rack(const racks_by_node& racks,
                                                   const replica_nodes& replicas,
                                                   const std::vector<std::string>& in_sync);

} // namespace waybill
