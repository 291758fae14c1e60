// The RPC system of one client.
#include "net/rpc/served_client.hpp"

#include "net/rpc/peer_limits.hpp"
#include "net/rpc/protocol.hpp"
#include "net/rpc/services.hpp"

namespace waybill::rpc {

namespace {

/// A message beyond this slack is no call of ours, and ends the connection. The slack exceeds any
/// call, so that an oversized batch gets an answer that says so.
constexpr std::uint64_t slack_bytes = 48u << 20;
/// The bytes that the RPC system keeps for a call until the peer is done with the answer.
constexpr std::uint64_t call_bytes = 4u << 10;
constexpr std::uint64_t calls_least = 1'000; ///< a busy client has this many

class rpc_protocol final : public frontend::protocol {
public:
  kj::Own<frontend::connection> accept(frontend::accepted_socket socket) override {
    return kj::heap<served_client>(std::move(socket));
  }
};

} // namespace

struct served_client::rpc_parts {
  rpc_parts(served_client& of, const net_limits& limits)
      : guard{of.on().timer(),
              {.calls_max = std::max(calls_least, limits.connection_bytes_max / call_bytes),
               .bytes_max = limits.batch_bytes_max + slack_bytes,
               .memory = of.on().node().memory().calls,
               .has_logged_in = [&of] { return of.is_established(); }}},
        transport{{of.stream_, of.stream_.plain_socket()},
                  of.on().timer(),
                  {&guard, limits.connection_bytes_max}} {
    // NOLINTNEXTLINE(cppcoreguidelines-slicing): a typed client adds only a vtable
    transport.serve(make_depot(of.self_, transport.calls()));
  }
  peer_limits guard;
  rpc_connection transport;
};

served_client::served_client(frontend::accepted_socket socket) : connection{std::move(socket)} {}

served_client::~served_client() {
  *self_ = nullptr;
  if (rpc_) // first, so that the client sees a lost connection and not failed calls
    rpc_->transport.close();
  log_out();
  if (admin_)
    admin_->close();
}

kj::Promise<void> served_client::serve_protocol() {
  rpc_ = std::make_unique<rpc_parts>(*this, on().node().bounds().net);
  return rpc_->transport.on_disconnect();
}

void served_client::open_session(std::string user, const secret& given, std::string client_name,
                                 frontend::callback<result<void>> then) {
  admin_ = std::make_shared<frontend::admin_client>(on());
  const auto finish = [this, then = std::move(then)](const result<void>& outcome) {
    if (outcome) {
      set_established();
    } else {
      log_out();
      admin_.reset();
    }
    then(outcome);
  };
  log_in(std::move(user), given,
         {.protocol = "native", .name = std::move(client_name), .admin = admin_},
         [this, finish](const result<void>& admitted) {
           if (admitted)
             admin_->connect(finish);
           else
             finish(admitted);
         });
}

frontend::protocol_entry make_protocol(std::vector<frontend::listener> listeners) {
  return {[](frontend::loop&) { return std::unique_ptr<frontend::protocol>{new rpc_protocol}; },
          std::move(listeners)};
}

} // namespace waybill::rpc
