// Why a partition has no leader, in words that say what to do. Pure.
#pragma once

#include "actors/rules/replication/partition_record.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// The nodes that a partition without a leader depends on.
struct offline_replicas {
  std::vector<std::string> in_sync, replicas;
  std::size_t min_in_sync = 1;
  std::set<std::string> reachable;
};

/// If `reason` only says to repeat, and no leader can begin before a node is back: `reason` with
/// the names of those nodes. Otherwise `reason`.
[[nodiscard]] std::string with_awaited_nodes(std::string reason, const offline_replicas& nodes);

/// After a restore of the nodes without ZooKeeper's data, no replica has the entry that the record
/// calls committed, so none ever leads.
/// @param ends where the logs end, by node; a node that did not answer is missing
/// @returns the reason with its advice; none: a member may still lead, or has not answered
[[nodiscard]] std::optional<std::string>
older_than_record(const std::string& topic, std::uint32_t partition, const partition_record& record,
                  const std::map<std::string, replica_end>& ends);
/// Whether `older_than_record` has given this reason.
[[nodiscard]] bool says_older_than_record(std::string_view reason);
/// The node that such a reason advises to force; empty: it advises none.
[[nodiscard]] std::string advised_leader(std::string_view reason);

} // namespace waybill
