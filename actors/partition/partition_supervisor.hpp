// The actor that keeps a node's topics, and hosts its copies of their partitions.
// Source: docs/internals/architecture.md.
#pragma once

#include "actors/context.hpp"

namespace waybill {

/// The supervisor ends when more leaders fail than `supervision.restarts-max` within
/// `supervision.restarts-within`. Its parent decides what follows.
[[nodiscard]] partition_supervisor_actor spawn_partition_supervisor(caf::actor_system& system,
                                                                    context_ptr node);

} // namespace waybill
