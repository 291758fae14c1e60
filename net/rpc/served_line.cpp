// The choice of TLS, the handshake, and the review of a login.
#include "net/rpc/served_line.hpp"

#include "net/watch_for_silence.hpp"

namespace waybill::rpc {

namespace {

constexpr auto handshake_patience = 5 * kj::SECONDS;
constexpr auto parting_patience = 1 * kj::SECONDS; ///< for a refused client to read why
constexpr milliseconds check_polled_every{250};

struct peer_has_gone {
  kj::Promise<void> operator()(kj::Exception&&) const { return kj::READY_NOW; }
};

} // namespace

served_line::served_line(gate& at, kj::Own<kj::AsyncIoStream> socket)
    : gate_{at}, line_{kj::mv(socket)}, since_{at.now()} {
  watch_for_silence(line_);
}

kj::Promise<void> served_line::serve() {
  return kj::evalNow([this] { return line_.identify(gate_.options().access.origins); })
      .then([this](const result<void>& identified) { return begin(identified); }, peer_has_gone{})
      .exclusiveJoin(login_expires(gate_.options().limits.login_timeout))
      .exclusiveJoin(kj::mv(cut_.promise));
}

kj::Promise<void> served_line::begin(const result<void>& identified) {
  if (!identified) {
    gate_.tell(address(), identified.error().detail);
    return kj::READY_NOW;
  }
  return kj::evalNow([this] { return line_.is_asked_for_tls(); })
      .then([this](bool is_asked) { return is_asked ? secure() : serve_calls(); }, peer_has_gone{});
}

kj::Promise<void> served_line::login_expires(milliseconds after) {
  return gate_.timer()
      .afterDelay(after.count() * kj::MILLISECONDS)
      .then([this]() -> kj::Promise<void> {
        if (!is_stranger())
          return kj::NEVER_DONE;
        const auto latest = since_ + gate_.options().limits.login_timeout + login_desk::wait_max;
        if (awaits_check() && gate_.now() < latest)
          return login_expires(check_polled_every);
        return kj::READY_NOW;
      });
}

kj::Promise<void> served_line::secure() {
  const auto& access = gate_.options().access;
  const auto keys = access.keys->now();
  if (!keys->for_clients) {
    gate_.tell(address(), "it requires TLS, and there are no certificates in " + access.key_folder);
    return kj::evalNow(
               [this] { return line_.write(tls::no_tls_here.data(), tls::no_tls_here.size()); })
        .then([this] { return linger(); }, peer_has_gone{});
  }
  auto late = gate_.timer().afterDelay(handshake_patience).then([] { return false; });
  return line_.secure(std::make_unique<tls::session>(keys->for_clients))
      .exclusiveJoin(kj::mv(late))
      .then([this](bool is_done) -> kj::Promise<void> {
        if (is_done && line_.secured()->peer()) // its CA may have gone since the handshake began
          gate_.review_at({});
        if (is_done)
          return serve_calls();
        const auto& why = line_.secured()->ended();
        gate_.tell(address(), why ? "during the TLS handshake, " + why->words
                                  : "its TLS handshake took more than 5 s");
        return why ? linger() : kj::READY_NOW;
      });
}

kj::Promise<void> served_line::linger() {
  return line_.linger().exclusiveJoin(gate_.timer().afterDelay(parting_patience));
}

void served_line::review(const user_table& users, const tls::node_keys& keys, wall_time now) {
  auto* const who = guest();
  if (!who)
    return;
  const auto* secured = line_.secured();
  if (secured && secured->peer() &&
      !(keys.for_clients && keys.for_clients->trusts(secured->anchor()))) {
    gate_.tell(address(), "the CA of its certificate (" + secured->peer()->names_text() +
                              ") is no longer in users-ca.crt");
    return cut();
  }
  if (!who->review(users, now))
    cut();
}

} // namespace waybill::rpc
