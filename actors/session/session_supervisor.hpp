// Spawns and watches the sessions of all connections. A failed session is not resumed by guess. Its
// connection is told, and the client opens it again from the state on disk.
#pragma once

#include "actors/context.hpp"

namespace waybill {

[[nodiscard]] session_supervisor_actor spawn_session_supervisor(caf::actor_system& system,
                                                                context_ptr node);

} // namespace waybill
