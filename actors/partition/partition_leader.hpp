// The actor that hosts a `served_partition`: it leads one partition in one epoch, and then ends.
// Source: docs/internals/architecture.md.
#pragma once

#include "actors/context.hpp"
#include "actors/rules/replication/replication.hpp"

namespace waybill {

struct partition_leader_args {
  context_ptr node;
  /// The leader's own supervisor. It is not looked up by role: a leader may begin before its
  /// supervisor has the role, and must not speak to that one's successor.
  partition_supervisor_actor parent;
  partition_id partition;
  std::string topic; ///< for people
  epoch leading;     ///< claimed in the coordinator, not promised yet
  replica_name self;
  retention_settings retention; ///< of the topic
  log_position committed;       ///< the record's: a log that lacks it is damaged
  partition_record record;      ///< as it was claimed, at this version
  std::uint64_t version = 0;
  std::uint32_t min_in_sync = 1;
  durability confirms = durability::replicated;
  std::uint32_t replicas = 0;   ///< that were asked for; 0: as many as the record names
  std::vector<peer_news> peers; ///< other nodes as they are now
  /// What the former follower has applied; null: the log is read from the checkpoint on.
  snapshot_ptr applied;
  topic_layout layout{};
  wall_time topic_created{};
};

/// Promises the epoch, appends its start, applies what the log holds beyond the checkpoint, and
/// tells its parent that it leads. Ends with the reason: `damaged` (do not start it again),
/// `storage_failed`, `not_leader`, or a defect.
[[nodiscard]] partition_leader_actor spawn_partition_leader(caf::actor_system& system,
                                                            partition_leader_args args);

} // namespace waybill
