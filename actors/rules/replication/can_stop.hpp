// Finds the partitions that stop confirming when a node is stopped. A rolling restart asks this
// before each step. Pure. Source: docs/internals/replication.md.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <chrono>
#include <cstddef>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace waybill {

/// A partition as the coordinator has it.
struct replica_standing {
  std::string partition;            ///< for people
  std::vector<std::string> in_sync; ///< nodes
  std::size_t min_in_sync = 1;
  bool is_alone = false; ///< it has no other replica
};

/// A partition that needs the node, and the rest of its in-sync set.
struct waits_without {
  std::string partition;
  std::vector<std::string> others; ///< nodes in sync that can be reached
  std::size_t min_in_sync = 1;
  bool is_alone = false; ///< it has no other replica
};

/// The partitions of `all` that would wait, in their order. A partition does not miss a node that
/// is not in its in-sync set.
/// @param away other nodes that cannot be reached; they do not count, even while still in the set
[[nodiscard]] std::vector<waits_without> waiting_without(const std::string& node,
                                                         std::span<const replica_standing> all,
                                                         const std::set<std::string>& away);

/// For people: whether `node` may be stopped, and if not, what would wait and what helps.
[[nodiscard]] std::string to_text(const std::string& node, std::span<const waits_without> waiting);

/// The process of each node that has a session with the coordinator.
using running_nodes = std::map<std::string, process_id>;

/// All that decides whether a node can stop.
struct stop_facts {
  /// Or why the coordinator cannot tell. Without it, no leader can be replaced.
  result<running_nodes> running = running_nodes{};
  std::set<std::string> away{}; ///< nodes that cannot be reached
  std::vector<replica_standing> standings{};
  std::string unreported{}; ///< a partition whose standing is old or missing; empty: none
};

struct stop_verdict {
  bool can_stop = false;
  std::string text;      ///< lines for people: why not, or that it can
  bool is_final = false; ///< it cannot, and waiting does not help
};

/// The one judgement behind `waybill node can-stop`, the health checks and the console.
[[nodiscard]] stop_verdict judge_stop(const std::string& node, const stop_facts& facts);

/// A node has been told that it can stop, and has not stopped yet. Without this, two nodes that ask
/// at once would each count on the other.
struct stop_reservation {
  std::string node;
  process_id process;
  wall_time expires{}; ///< in case the node is not stopped after all
};
inline constexpr std::chrono::minutes stop_reservation_duration{2};

/// Whether `node` must wait for the holder to stop.
[[nodiscard]] bool must_wait_for(const stop_reservation& held, const std::string& node,
                                 const running_nodes& running, wall_time now);

} // namespace waybill
