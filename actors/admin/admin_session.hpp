// Serves one connection's calls other than publishing and consuming, by their rows.
#pragma once

#include "actors/admin/call_row.hpp"
#include "actors/context.hpp"

namespace waybill {

/// ADMIN SESSION: responds to its port.
using admin_actor = caf::typed_actor<
    caf::reacts_to<atom::admin, call_id, admin_request_ptr>, caf::reacts_to<atom::vanished>,
    // From a released program, whose `admin_call` is refused.
    caf::reacts_to<atom::admin, call_id>,
    // That part of a fetch has news; a fetch or a retry has waited long enough.
    caf::reacts_to<atom::changed, call_id, std::uint32_t>, caf::reacts_to<atom::tick>>;

struct admin_session_args {
  context_ptr node;
  session_port_ptr port;
};

[[nodiscard]] admin_actor spawn_admin_session(caf::actor_system& system, admin_session_args args);

} // namespace waybill
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::admin_request_ptr)
