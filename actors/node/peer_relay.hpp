// Carries the bytes of `peer_board` between nodes. Two relays introduce themselves whenever their
// nodes have a new link. Source: docs/internals/architecture.md.
#pragma once

#include "actors/context.hpp"

namespace waybill {

/// It has no state that could be lost, and ends with the link supervisor.
[[nodiscard]] peer_relay_actor spawn_peer_relay(caf::actor_system& system, context_ptr node);

} // namespace waybill
