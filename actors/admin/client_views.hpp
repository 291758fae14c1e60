// A node's record of a connection as the public answer.
#pragma once

#include "actors/figures/client_info.hpp"
#include "net/model/clients.hpp"

#include <cmath>

namespace waybill {

[[nodiscard]] inline model::listed_connection listed_on(const std::string& node,
                                                        const connection_info& from) {
  model::listed_connection to{node,        from.id,        from.protocol, from.user,
                              from.login,  from.address,   from.client,   from.has_tls,
                              from.opened, from.consumers, from.port};
  to.can_close = from.can_close;
  if (from.amqp) {
    to.name = from.amqp->name;
    to.vhost = from.amqp->vhost;
    to.channels = from.amqp->channel_count;
    to.is_blocked = from.amqp->is_blocked;
  }
  if (from.traffic)
    to.traffic = {from.traffic->received_bytes, from.traffic->sent_bytes,
                  std::round(from.traffic->receive_rate), std::round(from.traffic->send_rate)};
  return to;
}

} // namespace waybill
