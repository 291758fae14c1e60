// The RPC protocol of net/waybill.capnp, for a node's frontend. Source: docs/cpp.md.
#pragma once

#include "net/frontend/server.hpp"

namespace waybill::rpc {

/// Beyond `net.connection-bytes-max` of unanswered calls, a connection is not read from until
/// answers have gone out.
[[nodiscard]] frontend::protocol_entry make_protocol(std::vector<frontend::listener> listeners);

} // namespace waybill::rpc
