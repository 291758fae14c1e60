// The contract's capabilities as a client holds them. Each call is checked for its bounds, handed
// to an actor, and answered when the actor answers.
#pragma once

#include "net/rpc/connection.hpp"

namespace waybill::rpc {

/// A connection's first capability.
[[nodiscard]] wire::Depot::Client make_depot(std::shared_ptr<connection> over);

} // namespace waybill::rpc
