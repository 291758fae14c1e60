// Declares and deletes definitions in a client's name, one after the other. On the client's loop.
#pragma once

#include "net/amqp/broker.hpp"
#include "net/frontend/client_context.hpp"
#include "net/model/amqp_definitions.hpp"

namespace waybill::amqp {

/// The arguments outlive the task. It stops at the first refusal.
[[nodiscard]] task<result<void>> declare_all(broker& all, frontend::client_context& client,
                                             const model::amqp_definitions& definitions);
[[nodiscard]] task<result<void>> delete_all(broker& all, frontend::client_context& client,
                                            const model::delete_amqp_request& request);

} // namespace waybill::amqp
