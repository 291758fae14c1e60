// One attempt of a link: the connection, TLS where it is due, and the login.
#include "net/client/link.hpp"

#include "net/client/wire_values.hpp"
#include "net/watch_for_silence.hpp"
#include "tls/socket_peer.hpp"

#include <algorithm>

namespace waybill::client_parts {
namespace {

constexpr std::uint32_t protocol_version = wire::PROTOCOL_VERSION;
/// With several servers, each gets this long in the first round, and twice as long in each next
/// round. So a hanging server cannot hold up the rest.
constexpr milliseconds first_patience{1'000};
/// A node takes a second to refuse a wrong secret, and half a second to check a password.
constexpr milliseconds secret_takes{1'500};
constexpr std::size_t client_name_bytes_max = 128;

} // namespace

kj::Promise<void> link::connect_to(const server_address& server) {
  auto stream = network_.parseAddress(server.host, server.port)
                    .then([](kj::Own<kj::NetworkAddress>&& address) {
                      auto connecting = address->connect();
                      return connecting.attach(kj::mv(address));
                    });
  return timer_.timeoutAfter(to_kj(attempt_patience()), kj::mv(stream))
      .then([this, &server](kj::Own<kj::AsyncIoStream>&& connected) {
        watch_for_silence(*connected);
        return secure(server, kj::heap<tls::stream>(kj::mv(connected)));
      });
}

kj::Promise<void> link::secure(const server_address& server, kj::Own<tls::stream> stream) {
  using enum credentials::place;
  auto& shown = core_.shown;
  const auto peer = tls::peer_of(stream->socket());
  const auto place = peer.is_here || core_.options.is_in_node ? this_machine : elsewhere;
  if (peer.is_unix || (!tls_is_wanted_ && !shown.wants_tls(place))) {
    if (place == this_machine || !shown.has_secret())
      return log_in(server, kj::mv(stream));
    turned_away({ec::not_allowed, server.text() + ": refusing to send a secret to another machine "
                                                  "without TLS: omit --plain, or the secret"});
    return kj::READY_NOW;
  }
  auto session = shown.begin_tls(server.host, to_.node, core_.servers.front().host);
  if (!session) {
    refuse(session.error());
    return kj::READY_NOW;
  }
  auto done = timer_.timeoutAfter(to_kj(attempt_patience()), stream->secure(*std::move(session)));
  return done.then(
      [this, &server, stream = kj::mv(stream)](bool is_done) mutable -> kj::Promise<void> {
        if (is_done)
          return log_in(server, kj::mv(stream));
        tls_failed(server.text(), *stream->secured()->ended());
        return kj::READY_NOW;
      });
}

void link::tls_failed(const std::string& server, const tls::trouble& why) {
  using enum tls::trouble::kind;
  if (why.what == not_tls && std::exchange(tls_is_wanted_, false))
    return attempt_failed(server + " does not use TLS, which another node has required");
  if (why.what == not_tls)
    return turned_away(
        {ec::not_allowed, server + " does not use TLS: does it have certificates? On a trusted "
                                   "network, --plain connects without TLS"});
  if (why.what != refused)
    return attempt_failed(server + ": during the TLS handshake, " + why.words);
  const bool lacks_ca = why.words.ends_with("trusts");
  turned_away({ec::not_allowed, server + ": " + why.words +
                                    (lacks_ca ? ": --ca FILE or WAYBILL_CA names the CA" : "")});
}

kj::Promise<void> link::log_in(const server_address& server, kj::Own<tls::stream> stream) {
  const auto secret = core_.shown.secret();
  if (!secret) {
    refuse(secret.error());
    return kj::READY_NOW;
  }
  auto parts = kj::heap<session_parts>();
  parts->server = server.text();
  parts->number = ++sessions_;
  parts->rpc = kj::heap<rpc_connection>(transport_socket{*stream, stream->plain_socket()}, timer_,
                                        rpc_connection::options{});
  parts->stream = kj::mv(stream);

  auto depot = parts->rpc->bootstrap().castAs<wire::Depot>();
  auto request = depot.loginRequest();
  request.setUser(core_.shown.user());
  request.setSecret(*secret);
  request.setClient(core_.options.name.substr(0, client_name_bytes_max));
  request.setVersion(protocol_version);
  const auto patience = attempt_patience() + (secret->empty() ? milliseconds{0} : secret_takes);
  // Both continuations need the parts, and the unused one must not destroy them.
  const auto held = std::make_shared<kj::Own<session_parts>>(kj::mv(parts));
  return timer_.timeoutAfter(to_kj(patience), request.send())
      .then([this,
             held](auto&& response) { return judge_login(kj::mv(*held), response.getOutcome()); },
            [this, held](kj::Exception&& e) -> kj::Promise<void> {
              // Under TLS 1.3 the refusal of a certificate arrives after the handshake.
              const auto* secured = (*held)->stream->secured();
              if (!secured || !secured->ended() ||
                  secured->ended()->what != tls::trouble::kind::refused)
                return kj::mv(e);
              tls_failed((*held)->server, *secured->ended());
              return kj::READY_NOW;
            });
}

void link::login_refused(const session_parts& parts, wire::LoginOutcome::Reader outcome) {
  auto why = to_failure(outcome.getError()).why;
  why.detail = parts.server + ": " + why.detail;
  if (outcome.getTlsOnly() && core_.shown.may_use_tls() && !std::exchange(tls_is_wanted_, true))
    tasks_.add(kj::evalLater([this] {
      looking_ = false;
      look();
    }));
  else if (outcome.getTlsOnly())
    turned_away(why);
  else if (why.code == ec::not_allowed || why.code == ec::version_unsupported)
    refuse(why);
  else
    attempt_failed(why.detail);
}

milliseconds link::attempt_patience() const {
  const auto most = core_.options.connect_timeout;
  if (to_.servers.size() == 1)
    return most;
  const auto rounds = std::min<std::size_t>(failed_in_a_row_ / to_.servers.size(), 10);
  return std::min(first_patience * (1 << rounds), most);
}

kj::Promise<void> link::judge_login(kj::Own<session_parts> parts,
                                    wire::LoginOutcome::Reader outcome) {
  switch (outcome.which()) {
  case wire::LoginOutcome::OK:
    parts->node = to_text(outcome.getOk().getNode());
    if (is_to_one_node() && parts->node != to_.node)
      attempt_failed(parts->server + ": it is not node '" + to_.node + "', but '" + parts->node +
                     "'");
    else
      came_up(kj::mv(parts), outcome.getOk());
    break;
  case wire::LoginOutcome::ERROR:
    login_refused(*parts, outcome);
    break;
  default:
    attempt_failed(
        parts->server +
        ": it sent a type of login response that this library does not know; is the node newer?");
  }
  // The parts end later, because the answer in use belongs to their connection.
  return kj::evalLater([gone = kj::mv(parts)]() mutable { gone = nullptr; });
}

} // namespace waybill::client_parts
