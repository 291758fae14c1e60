// Lets the RPC system cancel the calls of a test's server: Cap'n Proto 0.9 is told so in a call,
// and Cap'n Proto 1 when it dispatches one. A server uses both the base class and the function.
#pragma once

#include <capnp/capability.h>

#include <cstdint>

namespace waybill::testing {

#if CAPNP_VERSION_MAJOR >= 1

template <class Server>
class cancellable : public Server {
public:
  capnp::Capability::Server::DispatchCallResult
  dispatchCall(std::uint64_t interface, std::uint16_t method,
               capnp::CallContext<capnp::AnyPointer, capnp::AnyPointer> context) override {
    auto dispatched = Server::dispatchCall(interface, method, context);
    dispatched.allowCancellation = true;
    return dispatched;
  }
};

template <class Context>
void allow_cancellation(Context& /*context*/) {}

#else

template <class Server>
using cancellable = Server;

template <class Context>
void allow_cancellation(Context& context) {
  context.allowCancellation();
}

#endif

} // namespace waybill::testing
