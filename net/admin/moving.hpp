// Moves partitions to other nodes, a few at a time, and waits for them. A move that was asked for
// goes on by itself when nobody waits any more.
#pragma once

#include "net/admin/operation.hpp"

#include <set>

namespace waybill::admin {

/// The nodes that shall have a partition's replicas, the preferred leader first.
struct partition_move {
  std::string topic;
  std::uint32_t partition = 0;
  std::vector<std::string> nodes;
};

/// The nodes that the coordinator knows and that can be reached.
[[nodiscard]] std::set<std::string> live_nodes(const std::vector<node_info>& nodes);

/// What a partition's move still lacks; empty: nothing. A move is done when exactly its living
/// nodes are in sync, and its first node leads if that one lives.
[[nodiscard]] std::string missing(const partition_move& move, const partition_info& now,
                                  const std::set<std::string>& live);

struct moves_done {
  std::size_t done = 0, of = 0;
};
struct moving_hooks {
  stop_check is_stopped;
  std::function<void(moves_done)> tell;
};

/// Returns when every move is done.
/// @param within nothing: as long as it takes
/// @throws client_error `timed_out`: the time ran out, or a stop was asked for. The error names
///   an unfinished move
void carry_out(admin_api& depot, const std::vector<partition_move>& moves,
               std::optional<milliseconds> within, const moving_hooks& hooks);

/// Carries out the moves of `plan` until it gives no more: meanwhile a node may go, or a topic
/// come.
/// @returns how many partitions were concerned
std::size_t carry_out_all(admin_api& depot,
                          const std::function<std::vector<partition_move>()>& plan,
                          std::optional<milliseconds> within, const moving_hooks& hooks);

} // namespace waybill::admin
