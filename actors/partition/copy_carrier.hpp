// Brings the newest checkpoint of this node's copy to a replica that is too far behind. Each piece
// goes when the one before is on the replica's disk.
// Source: docs/internals/replication.md ("A replica too far behind").
#pragma once

#include "actors/context.hpp"

namespace waybill {

/// COPY CARRIER: ends when all is there, or when it cannot go on; whoever sent it begins again,
/// unless it ended with `damaged`: then this node's copy cannot be read.
using copy_carrier_actor = caf::typed_actor<
    // To itself: the next piece.
    caf::reacts_to<atom::tick>>;

struct copy_carrier_args {
  context_ptr node;
  partition_id partition;
  epoch leading;
  replica_follower_actor to;
};

/// So many of a node at once: each has a thread, and a checkpoint in memory.
inline constexpr std::size_t carriers_max = 4;

[[nodiscard]] copy_carrier_actor spawn_copy_carrier(caf::actor_system& system,
                                                    copy_carrier_args args);

} // namespace waybill
