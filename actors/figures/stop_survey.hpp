// Finds out once whether this node can be stopped. The coordinator knows which nodes have replicas,
// and the partition supervisor which can be reached. No leader is asked.
#pragma once

#include "actors/context.hpp"
#include "actors/rules/replication/can_stop.hpp"

#include <functional>
#include <string>

namespace waybill {

enum class stop_request : std::uint8_t {
  ask,
  /// Also waits for another node's `stop_reservation`, and takes one unless told to wait.
  reserve
};

/// @param records those below `node_prefix`
[[nodiscard]] running_nodes running_nodes_in(const versioned_list& records);

} // namespace waybill

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(waybill::stop_verdict)

namespace waybill {

/// Calls back once, from a thread of the actors. @param patience for each actor that is asked
void survey_stop(caf::actor_system& system, context_ptr node, stop_request kind,
                 milliseconds patience, std::function<void(stop_verdict)> then);

/// The same for an actor, which sends this one `atom::verify` once and gets the verdict.
using stop_survey_actor = caf::typed_actor<caf::replies_to<atom::verify>::with<stop_verdict>>;
[[nodiscard]] stop_survey_actor spawn_stop_survey(caf::actor_system& system, context_ptr node,
                                                  stop_request kind, milliseconds timeout);

} // namespace waybill
