// The coordinator's record of a partition: its epoch, leader, in-sync set and replicas. Plain
// values. Source: docs/internals/replication.md ("The record").
#pragma once

#include "actors/rules/replication/replication.hpp"
#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// When a producer of a topic gets its receipt; numbers are in records.
enum class durability : std::uint8_t {
  replicated = 1, ///< when the message is committed: on disk at every member of the in-sync set
  local = 2       ///< when it is on the leader's disk: a failover can lose the last moments
};

/// A replica by name: its node, its copy, and the process that speaks for it.
struct member_record {
  std::string node;
  copy_id copy;
  process_id process;
  friend bool operator==(const member_record&, const member_record&) = default;
};

/// The coordinator's key: `partitions/TOPIC-ID/NUMBER`.
struct partition_record {
  epoch current;
  member_record leader;
  std::vector<member_record> in_sync;
  std::vector<std::string> replicas; ///< nodes
  log_position committed;            ///< the highest known committed when this was written
  /// The last epoch whose leader was made by force: what was committed before it may be gone.
  epoch forced{};
  friend bool operator==(const partition_record&, const partition_record&) = default;
};

/// A record as the coordinator has answered it.
struct seen_record {
  std::uint64_t version = 0; ///< 0: there is no record
  partition_record value{};
  std::optional<failure> unreadable{}; ///< the record is there, and its text is damaged
};

/// The epoch to claim: above the recorded one, and by the clock. So a number does not come again
/// after a backup is put back, nor for a new topic of an old name. Receipts rely on that for ever.
[[nodiscard]] epoch epoch_after(epoch recorded, wall_time now);

/// A node's name as a number, the same in every process.
[[nodiscard]] std::uint64_t node_number(std::string_view name);
[[nodiscard]] replica_name name_of(const member_record& member);
[[nodiscard]] std::vector<replica_name> names_of(std::span<const member_record> members);

[[nodiscard]] bool has_node(std::span<const std::string> nodes, std::string_view node);
[[nodiscard]] bool has_node(std::span<const member_record> members, std::string_view node);
/// Whether the node shall have a replica, or still has a member.
[[nodiscard]] bool has_replica(const partition_record& record, std::string_view node);

} // namespace waybill
