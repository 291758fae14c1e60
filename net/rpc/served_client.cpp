// Serves one client: the choice of TLS, the handshake, and the RPC system.
#include "net/rpc/served_client.hpp"

#include "net/rpc/services.hpp"
#include "net/watch_for_silence.hpp"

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
constexpr auto handshake_patience = 5 * kj::SECONDS;
constexpr auto parting_patience = 1 * kj::SECONDS; ///< for a refused client to read why

/// The RPC system sends nothing larger than it would read. The stream bounds the actual reading.
capnp::ReaderOptions options_of_answers() {
  capnp::ReaderOptions result;
  result.traversalLimitInWords = answer_bytes_max / sizeof(capnp::word);
  return result;
}

} // namespace

struct served_client::rpc_parts {
  rpc_parts(kj::AsyncIoStream& line, const std::shared_ptr<connection>& link,
            const net_limits& limits)
      : stream{line, std::max(calls_least, limits.connection_bytes_max / call_bytes),
               limits.batch_bytes_max + slack_bytes, [c = link.get()] { return c->is_known(); }},
        network{stream, capnp::rpc::twoparty::Side::SERVER, options_of_answers()},
        rpc{capnp::makeRpcServer(network, make_depot(link))} {
    rpc.setFlowLimit(limits.connection_bytes_max / sizeof(capnp::word));
  }
  heedful_stream stream;
  capnp::TwoPartyVatNetwork network;
  capnp::RpcSystem<capnp::rpc::twoparty::VatId> rpc;
};

served_client::served_client(gate& at, std::shared_ptr<outbox> out,
                             kj::Own<kj::AsyncIoStream> socket)
    : gate_{at}, out_{std::move(out)}, line_{kj::mv(socket)},
      address_{tls::peer_of(line_.socket()).address}, since_{at.now()} {
  watch_for_silence(line_);
}

served_client::~served_client() {
  if (link_)
    link_->end();
}

kj::Promise<void> served_client::serve() {
  const auto patience = gate_.options().limits.login_timeout.count() * kj::MILLISECONDS;
  auto silent = gate_.timer().afterDelay(patience).then([this]() -> kj::Promise<void> {
    if (is_stranger())
      return kj::READY_NOW;
    return kj::NEVER_DONE;
  });
  return kj::evalNow([this] { return line_.is_asked_for_tls(); })
      .then([this](bool is_asked) { return is_asked ? secure() : serve_calls(); },
            [](kj::Exception&&) -> kj::Promise<void> { return kj::READY_NOW; }) // it has gone
      .exclusiveJoin(kj::mv(silent))
      .exclusiveJoin(kj::mv(cut_.promise));
}

kj::Promise<void> served_client::secure() {
  const auto& access = gate_.options().access;
  const auto keys = access.keys->now();
  if (!keys->for_clients) {
    gate_.tell(address_, "it wants TLS, and there are no certificates in " + access.key_folder);
    return kj::evalNow(
               [this] { return line_.write(tls::no_tls_here.data(), tls::no_tls_here.size()); })
        .then([this] { return linger(); },
              [](kj::Exception&&) -> kj::Promise<void> { return kj::READY_NOW; });
  }
  auto late = gate_.timer().afterDelay(handshake_patience).then([] { return false; });
  return line_.secure(std::make_unique<tls::session>(keys->for_clients))
      .exclusiveJoin(kj::mv(late))
      .then([this](bool is_done) -> kj::Promise<void> {
        if (is_done)
          return serve_calls();
        const auto& why = line_.secured()->ended();
        gate_.tell(address_, why ? "in the handshake of TLS, " + why->words
                                 : "its handshake of TLS has taken more than 5 s");
        return why ? linger() : kj::READY_NOW;
      });
}

kj::Promise<void> served_client::linger() {
  return line_.linger().exclusiveJoin(gate_.timer().afterDelay(parting_patience));
}

kj::Promise<void> served_client::serve_calls() {
  if (line_.secured() && line_.secured()->peer()) // its CA may have gone since the handshake began
    gate_.review_at({});
  link_ = std::make_shared<connection>(gate_, out_, line_);
  rpc_ = std::make_unique<rpc_parts>(line_, link_, gate_.options().limits);
  return rpc_->network.onDisconnect();
}

void served_client::review(const user_table& users, const tls::node_keys& keys, wall_time now) {
  if (!link_)
    return;
  const auto* secured = line_.secured();
  if (secured && secured->peer() &&
      !(keys.for_clients && keys.for_clients->trusts(secured->anchor()))) {
    gate_.tell(address_, "the CA of its certificate (" + secured->peer()->names_text() +
                             ") has left users-ca.crt");
    return cut();
  }
  if (!link_->guest().review(users, now))
    cut();
}

} // namespace waybill::rpc
