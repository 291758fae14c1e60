// The configuration of an actor system that has no links to other nodes.
#pragma once

#include "actors/messages.hpp"

namespace waybill::test {

struct local_config : caf::actor_system_config {
  local_config() { add_message_types<caf::id_block::waybill>(); }
};

} // namespace waybill::test
