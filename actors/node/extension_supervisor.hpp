// Starts the extensions that the configuration places, and restarts those that end. An extension
// that fails too often rests for a while, with an alarm; no other actor fails with it.
#pragma once

#include "actors/context.hpp"

namespace waybill {

/// EXTENSION SUPERVISOR: also hands dead letters to their listeners.
using extension_supervisor_actor = caf::typed_actor<
    // From a leader: a new dead letter, for the listener with this place on the board.
    caf::reacts_to<atom::letter, std::uint64_t, buried_ptr>,
    // To itself: start the extension with this place again.
    caf::reacts_to<atom::create, std::uint64_t>,
    // To itself: clear the alarms of extensions that have held out, and retry absent listeners.
    caf::reacts_to<atom::tick>>;

[[nodiscard]] extension_supervisor_actor spawn_extension_supervisor(caf::actor_system& system,
                                                                    context_ptr node);

} // namespace waybill
