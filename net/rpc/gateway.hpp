// A further protocol that the server's loop speaks. Its clients share the limits, the logins and
// the review of grants with those of the contract. All calls come on the loop.
#pragma once

#include "net/rpc/served_line.hpp"
#include "net/waybill.capnp.h"

namespace waybill::rpc {

class gateway {
public:
  virtual ~gateway() noexcept(false) = default;
  /// The line must not outlive the gateway.
  [[nodiscard]] virtual kj::Own<served_line> serve(kj::Own<kj::AsyncIoStream> socket,
                                                   const gateway_door& door) = 0;
  /// The node stops: clients are told to go elsewhere.
  virtual void stop() = 0;
  /// Answers `Session.describeAmqp`.
  virtual void describe(wire::AmqpOutcome::Ok::Builder to) const = 0;
};

} // namespace waybill::rpc
