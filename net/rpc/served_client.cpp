// The RPC system of one client.
#include "net/rpc/served_client.hpp"

#include "net/rpc/budgeted_input.hpp"
#include "net/rpc/services.hpp"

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

} // namespace

struct served_client::rpc_parts {
  rpc_parts(kj::AsyncIoStream& socket, const std::shared_ptr<connection>& link,
            const net_limits& limits)
      : input{budgeted_input(socket, link->at().timer(), link->options().memory->calls)},
        line{socket, link->at().timer(), capnp::rpc::twoparty::Side::SERVER},
        stream{line, std::max(calls_least, limits.connection_bytes_max / call_bytes),
               limits.batch_bytes_max + slack_bytes, [c = link.get()] { return c->is_known(); }},
        network{stream, capnp::rpc::twoparty::Side::SERVER, options_of_answers()},
        rpc{capnp::makeRpcServer(network, make_depot(link))} {
    line.read_from(*input);
    line.serve(network);
    rpc.setFlowLimit(limits.connection_bytes_max / sizeof(capnp::word));
  }
  kj::Own<kj::AsyncInputStream> input;
  message_line line;
  heedful_stream stream;
  capnp::TwoPartyVatNetwork network;
  capnp::RpcSystem<capnp::rpc::twoparty::VatId> rpc;
};

served_client::served_client(gate& at, std::shared_ptr<outbox> out,
                             kj::Own<kj::AsyncIoStream> socket)
    : served_line{at, kj::mv(socket)}, out_{std::move(out)} {}

served_client::~served_client() {
  if (link_)
    link_->end();
}

kj::Promise<void> served_client::serve_calls() {
  link_ = std::make_shared<connection>(gate_, out_, line_);
  rpc_ = std::make_unique<rpc_parts>(line_, link_, gate_.options().limits);
  return rpc_->network.onDisconnect();
}

} // namespace waybill::rpc
