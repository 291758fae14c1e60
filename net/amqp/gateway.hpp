// AMQP 0-9-1 for a node's server. Source: docs/amqp.md.
#pragma once

#include "actors/context.hpp"
#include "net/amqp/gateway_settings.hpp"
#include "net/rpc/rpc_server.hpp"

namespace waybill::amqp {

/// Sets `make_gateway`. The gateway runs even where nothing listens for it, because each node looks
/// after the queues that it leads. `system` outlives the server.
void add_gateway(rpc::server_options& to, caf::actor_system& system, context_ptr node,
                 gateway_settings settings);

} // namespace waybill::amqp
