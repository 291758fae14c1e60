// Moves partitions to other nodes, a few at a time, and waits for them with progress on a terminal.
// A move that was asked for goes on by itself when nobody waits any more.
#pragma once

#include "apps/waybill/command.hpp"

#include <map>
#include <set>

namespace waybill::cli {

/// The nodes that shall have a partition's replicas, the preferred leader first.
struct partition_move {
  std::string topic;
  std::uint32_t partition = 0;
  std::vector<std::string> nodes;
};

/// `leading`, `recovering`, `offline`; `not confirming`: the partition has a leader, and waits for
/// replicas.
[[nodiscard]] std::string state_text(const partition_info& p);
/// The nodes that the coordinator knows and that can be reached.
[[nodiscard]] std::set<std::string> live_nodes(const std::vector<node_info>& nodes);

/// What a partition's move still lacks; empty: nothing. A move is done when exactly its living
/// nodes are in sync, and its first node leads if that one lives.
[[nodiscard]] std::string missing(const partition_move& move, const partition_info& now,
                                  const std::set<std::string>& live);

/// Returns when every move is done.
/// @param within nothing: as long as it takes
/// @throws client_error `timed_out`: the time ran out, or a signal asked to stop. The error names
///   an unfinished move
void carry_out(context& c, client& depot, const std::vector<partition_move>& moves,
               std::optional<milliseconds> within);

/// Carries out the moves of `plan` until it gives no more: meanwhile a node may go, or a topic
/// come.
/// @returns how many partitions were concerned
std::size_t carry_out_all(context& c, client& depot,
                          const std::function<std::vector<partition_move>()>& plan,
                          std::optional<milliseconds> within);

/// `--within`.
void add_within(CLI::App& command, std::optional<milliseconds>& within);

} // namespace waybill::cli
