// The actor that hosts a `courier`: it looks the target's leader up, sends, and watches for the
// answer. Source: docs/internals/delivery.md.
#pragma once

#include "actors/context.hpp"
#include "actors/rules/serving/serving_hosts.hpp"

namespace waybill {

struct courier_args {
  context_ptr node;
  partition_leader_actor leader; ///< gets the outcome; the courier ends with it
  courier_order order;
};

[[nodiscard]] courier_actor spawn_courier(caf::actor_system& system, courier_args args);

} // namespace waybill
