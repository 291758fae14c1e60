// One subscription of one client. The session joins its group at every partition's leader, and
// shares its credit out among them. It passes deliveries to the client, and settlements to the
// leaders. Source: docs/internals/delivery.md.
#pragma once

#include "actors/context.hpp"

namespace waybill {

struct consumer_session_args {
  context_ptr node;
  session_port_ptr port;
  call_id opening; ///< answered `subscribed`, or a failure, after which the session ends
  subscribe_call subscription;
  consumer_id consumer; ///< of this process, never used twice
};

[[nodiscard]] consumer_session_actor spawn_consumer_session(caf::actor_system& system,
                                                            consumer_session_args args);

} // namespace waybill
