// The coordinator of a single node: it keeps the cluster's facts in the node's own store, through
// the storage writer. Source: docs/internals/architecture.md.
#pragma once

#include "actors/context.hpp"

namespace waybill {

[[nodiscard]] coordinator_actor spawn_embedded_coordinator(caf::actor_system& system,
                                                           context_ptr node);

} // namespace waybill
