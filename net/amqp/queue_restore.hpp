// Brings a deleted topic back from the trash, and the queue that it held. On the broker's loop.
#pragma once

#include "actors/admin/protocol_requests.hpp"
#include "net/amqp/broker.hpp"
#include "net/frontend/client_context.hpp"
#include "net/model/trash.hpp"

namespace waybill::amqp {

/// Checks the client's grants. For a queue, `request.to` is a name in its virtual host.
[[nodiscard]] task<result<restored_item>>
restore_topic(broker& all, frontend::client_context& client, model::undelete_topic_request request);

} // namespace waybill::amqp
