// The actor that hosts a `follower`: it keeps this node's copy of a partition equal to its leader's
// log. Source: docs/internals/replication.md ("Follower").
#pragma once

#include "actors/context.hpp"
#include "actors/rules/replication/replication.hpp"

namespace waybill {

struct replica_follower_args {
  context_ptr node;
  partition_id partition;
  std::string topic; ///< for people
  replica_name self;
  durability confirms = durability::replicated; ///< the topic's
  partition_supervisor_actor parent{};          ///< told when it has caught up
};

/// Follows whichever leader asks it, one epoch after the other. Ends with `damaged` (its copy
/// cannot go on), `storage_failed`, or `disk_full` (begin it again later).
[[nodiscard]] replica_follower_actor spawn_replica_follower(caf::actor_system& system,
                                                            replica_follower_args args);

} // namespace waybill
