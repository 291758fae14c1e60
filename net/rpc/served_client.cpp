// The RPC system of one client.
#include "net/rpc/served_client.hpp"

#include "net/rpc/budgeted_input.hpp"
#include "net/rpc/heedful_stream.hpp"
#include "net/rpc/protocol.hpp"
#include "net/rpc/services.hpp"

#include <capnp/rpc-twoparty.h>

namespace waybill::rpc {

namespace {

/// A message beyond this slack is no call of ours, and ends the connection. The slack exceeds any
/// call, so that an oversized batch gets an answer that says so.
constexpr std::uint64_t slack_bytes = 48u << 20;
/// As much as the client library reads: the state of all groups of a large topic.
constexpr std::uint64_t answer_bytes_max = 128u << 20;
/// The bytes that the RPC system keeps for a call until the peer is done with the answer.
constexpr std::uint64_t call_bytes = 4u << 10;
constexpr std::uint64_t calls_least = 1'000; ///< a busy client has this many

/// The RPC system sends nothing larger than it would read. The stream bounds the actual reading.
capnp::ReaderOptions options_of_answers() {
  capnp::ReaderOptions result;
  result.traversalLimitInWords = answer_bytes_max / sizeof(capnp::word);
  return result;
}

class rpc_protocol final : public frontend::protocol {
public:
  kj::Own<frontend::connection> accept(frontend::accepted_socket socket) override {
    return kj::heap<served_client>(std::move(socket));
  }
};

} // namespace

struct served_client::rpc_parts {
  rpc_parts(served_client& of, const net_limits& limits)
      : input{budgeted_input(of.stream_, of.on().timer(), of.on().node().memory().calls)},
        line{of.stream_, of.on().timer(), capnp::rpc::twoparty::Side::SERVER},
        stream{line, std::max(calls_least, limits.connection_bytes_max / call_bytes),
               limits.batch_bytes_max + slack_bytes, [&of] { return of.is_established(); }},
        calls{std::make_shared<call_stream>(stream, limits.connection_bytes_max)},
        network{*calls, capnp::rpc::twoparty::Side::SERVER, options_of_answers()},
        // NOLINTNEXTLINE(cppcoreguidelines-slicing): a typed client adds only a vtable
        rpc{capnp::makeRpcServer(network, make_depot(of.self_, calls))} {
    line.read_from(*input);
    line.serve(network);
    rpc.setFlowLimit(limits.connection_bytes_max / sizeof(capnp::word));
  }
  kj::Own<kj::AsyncInputStream> input;
  message_line line;
  heedful_stream stream;
  std::shared_ptr<call_stream> calls;
  capnp::TwoPartyVatNetwork network;
  capnp::RpcSystem<capnp::rpc::twoparty::VatId> rpc;
  std::shared_ptr<void> calls_connected = calls->connect(network);
};

served_client::served_client(frontend::accepted_socket socket) : connection{std::move(socket)} {}

served_client::~served_client() {
  *self_ = nullptr;
  log_out();
  if (admin_)
    admin_->close();
}

kj::Promise<void> served_client::serve_protocol() {
  rpc_ = std::make_unique<rpc_parts>(*this, on().node().bounds().net);
  return rpc_->network.onDisconnect();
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
