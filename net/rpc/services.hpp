// The RPC protocol's capabilities as a client holds them. Each call is read, passed to the
// frontend, and answered when that answers.
#pragma once

#include "net/rpc/served_client.hpp"
#include "net/transport/call_stream.hpp"
#include "net/waybill.capnp.h"

namespace waybill::rpc {

/// A connection's first capability.
[[nodiscard]] wire::Depot::Client make_depot(served_client::handle over,
                                             std::shared_ptr<call_stream> calls);

} // namespace waybill::rpc
