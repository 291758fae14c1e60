// Kafka's protocol for a node's frontend. Source: docs/kafka.md.
#pragma once

#include "net/frontend/server.hpp"

namespace waybill::kafka {

struct gateway_options {
  std::string listen;     ///< HOST:PORT
  std::string host;       ///< advertised; empty: the address that a client has dialled
  std::uint16_t port = 0; ///< advertised; 0: the listener's
  std::string rack;
  bool auto_create = true;
};

[[nodiscard]] frontend::protocol_entry make_protocol(gateway_options options);

} // namespace waybill::kafka
