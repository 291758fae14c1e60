// AMQP 0-9-1 for a node's frontend. Source: docs/amqp.md.
#pragma once

#include "net/amqp/gateway_settings.hpp"
#include "net/frontend/server.hpp"

namespace waybill::amqp {

/// The gateway runs even without a listener, because each node looks after the queues that it
/// leads.
[[nodiscard]] frontend::protocol_entry make_protocol(gateway_settings settings,
                                                     std::vector<frontend::listener> listeners);

} // namespace waybill::amqp
