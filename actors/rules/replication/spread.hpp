// Where replicas lie, and which of them should lead: of a new topic, when a node leaves, when load
// is to be even again. Pure. Source: docs/design.md, section 4 ("Moving").
#pragma once

#include <cstddef>
#include <cstdint>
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

/// For each partition its nodes: leaders go to whoever has the fewest, replicas too, in racks that
/// differ as long as there are any.
/// @pre `replicas` is 1 to the number of nodes
[[nodiscard]] std::vector<replica_nodes>
spread_replicas(std::vector<roomy_node> nodes, std::uint32_t partitions, std::size_t replicas);

/// The same partitions, in their order, without a replica on `leaving`. Another node takes its
/// place, chosen as for a new topic; where all have one already, the partition has one replica
/// fewer, or none. What `leaving` led goes to a replica that is there. Counts in `nodes` are not
/// read: what they have is in `placed`.
[[nodiscard]] std::vector<replica_nodes> spread_without(const std::string& leaving,
                                                        std::vector<roomy_node> nodes,
                                                        std::vector<replica_nodes> placed);

/// The same partitions, in their order, each with as many replicas as are `wanted` of it (0: as it
/// is), or as there are nodes. Who comes is chosen as for a new topic. Of those that are too many
/// the ones on nodes that are not there go first, then those that share a rack, then where most
/// are, then the last; a preferred leader that is there stays. Counts in `nodes` are not read.
[[nodiscard]] std::vector<replica_nodes> spread_to(const std::vector<std::size_t>& wanted,
                                                   std::vector<roomy_node> nodes,
                                                   std::vector<replica_nodes> placed);

/// The same partitions, in their order, evenly: in racks that differ as long as there are any, and
/// no node with two replicas, or two preferred leaderships, more than another that could have one
/// of them. Moves little. Replicas on nodes that are not among `nodes` stay where they are.
[[nodiscard]] std::vector<replica_nodes> spread_evenly(std::vector<roomy_node> nodes,
                                                       std::vector<replica_nodes> placed);

/// Who should lead instead of `leader`: the preferred one, if it is `able`; for a leader that shall
/// have no replica any more, the first that is. None: it goes on.
[[nodiscard]] std::optional<std::string> better_leader(const std::string& leader,
                                                       const replica_nodes& replicas,
                                                       const std::vector<std::string>& able);

/// While a partition moves, whether members of its in-sync set that shall not have a replica any
/// more may leave: all others are in the set, but for those that cannot join now (`absent`).
[[nodiscard]] bool may_leave(const replica_nodes& replicas, const std::vector<std::string>& in_sync,
                             const std::vector<std::string>& absent);

} // namespace waybill
