// The choice of TLS, the handshake, and the login.
#include "net/frontend/connection.hpp"

#include "actors/figures/connection_registry.hpp"
#include "net/watch_for_silence.hpp"
#include "tls/socket_peer.hpp"

#include <unistd.h>

namespace waybill::frontend {

namespace {

constexpr auto handshake_timeout = 5 * kj::SECONDS;
constexpr auto linger_timeout = 1 * kj::SECONDS; ///< for a refused client to read why
constexpr milliseconds check_polled_every{250};
/// For the steps that a protocol has between the login and the open connection.
constexpr milliseconds opening_takes{2'000};

struct peer_has_gone {
  kj::Promise<void> operator()(kj::Exception&&) const { return kj::READY_NOW; }
};

} // namespace

connection::connection(accepted_socket socket)
    : stream_{kj::mv(socket.stream)}, loop_{socket.on}, via_{socket.via}, table_{socket.table},
      id_{socket.id}, since_{socket.on.now()} {
  watch_for_silence(stream_);
}

connection::~connection() noexcept(false) { log_out(); }

// ---- Up to the protocol -------------------------------------------------------------------------

kj::Promise<void> connection::serve() {
  const auto& node = loop_.node();
  auto identified = kj::evalNow([&] { return stream_.identify(node.access.origins); });
  table_.set_address(id_, address());
  return identified
      .then([this](const result<void>& outcome) { return begin(outcome); }, peer_has_gone{})
      .exclusiveJoin(login_expires(node.bounds().net.login_timeout))
      .exclusiveJoin(kj::mv(cut_.promise));
}

kj::Promise<void> connection::begin(const result<void>& identified) {
  if (!identified) {
    log_refusal(identified.error().detail);
    return kj::READY_NOW;
  }
  table_.set_address(id_, address());
  return kj::evalNow([this] { return stream_.is_asked_for_tls(); })
      .then([this](bool is_asked) { return is_asked ? secure() : serve_protocol(); },
            peer_has_gone{});
}

kj::Promise<void> connection::login_expires(milliseconds after) {
  return loop_.timer()
      .afterDelay(after.count() * kj::MILLISECONDS)
      .then([this]() -> kj::Promise<void> {
        if (is_established_)
          return kj::NEVER_DONE;
        const auto latest = since_ + loop_.node().bounds().net.login_timeout + login_desk::wait_max;
        if (loop_.now() < std::min(spared_until_, latest))
          return login_expires(check_polled_every);
        return kj::READY_NOW;
      });
}

kj::Promise<void> connection::secure() {
  const auto& access = loop_.node().access;
  const auto keys = access.keys->now();
  if (!keys->for_clients) {
    log_refusal("it requires TLS, and there are no certificates in " + access.key_folder);
    return kj::evalNow(
               [this] { return stream_.write(tls::no_tls_here.data(), tls::no_tls_here.size()); })
        .then([this] { return linger(); }, peer_has_gone{});
  }
  auto late = loop_.timer().afterDelay(handshake_timeout).then([] { return false; });
  return stream_.secure(std::make_unique<tls::session>(keys->for_clients))
      .exclusiveJoin(kj::mv(late))
      .then([this, &access](bool is_done) -> kj::Promise<void> {
        is_secured_ = is_done;
        if (is_done) // its CA may have gone since the handshake began
          return check_certificate(*access.keys->now()) ? serve_protocol() : kj::READY_NOW;
        const auto& why = stream_.secured()->ended();
        log_refusal(why ? "during the TLS handshake, " + why->words
                        : "its TLS handshake took more than 5 s");
        return why ? linger() : kj::READY_NOW;
      });
}

kj::Promise<void> connection::linger() {
  return stream_.linger().exclusiveJoin(loop_.timer().afterDelay(linger_timeout));
}

bool connection::has_certificate() const { return is_secured_ && stream_.secured()->peer(); }

bool connection::check_certificate(const tls::node_keys& keys) {
  const auto* const secured = stream_.secured();
  if (!has_certificate() || (keys.for_clients && keys.for_clients->trusts(secured->anchor())))
    return true;
  log_refusal("the CA of its certificate (" + secured->peer()->names_text() +
              ") is no longer in users-ca.crt");
  cut();
  return false;
}

void connection::log_refusal(const std::string& reason) const {
  loop_.node().log_refusal(address(), reason);
}

// ---- The login ----------------------------------------------------------------------------------

bool connection::is_private_enough() const {
  return is_secured_ ||
         (!via_.is_tls_only && (stream_.origin().is_private || loop_.node().access.takes_plain));
}

failure connection::refuse_plain() const {
  log_refusal("it connected without TLS");
  return {ec::not_allowed, "this node requires TLS: use a newer client, without --plain, or ask "
                           "the operator for net.tls = allowed"};
}

visitor_origin connection::origin_for(const secret& given) const {
  const auto& peer = stream_.origin();
  visitor_origin from{.address = peer.address, .is_here = peer.is_local};
  if (has_certificate()) {
    const auto& shown = *stream_.secured()->peer();
    from.certificate = shown.hosts;
    from.certificate.insert(from.certificate.end(), shown.others.begin(), shown.others.end());
    from.certificate_ends = stream_.secured()->peer_ends();
    from.certificate_lifetime = shown.lifetime();
  }
  if (const auto id = is_token(given) ? std::nullopt : stream_.system_user()) {
    from.is_owner = *id == ::geteuid() || (*id == 0 && peer.is_unix);
    from.system_user = tls::name_of_system_user(*id);
  }
  return from;
}

void connection::spare_until(milliseconds when) {
  spared_until_ = when;
  table_.spare_until(id_, when);
}

void connection::log_in(std::string user, const secret& given, client_options options,
                        callback<result<void>> then) {
  if (!given.empty() && !is_token(given))
    spare_until(milliseconds::max());
  start_login({std::move(user), given, origin_for(given)}, std::move(options), std::move(then));
}

void connection::scram_step(scram_mechanism mechanism, std::string_view message,
                            client_options options, callback<result<std::string>> then) {
  const auto refuse = [&](const failure& why) {
    log_refusal(why.detail);
    then(why);
  };
  const auto exchange = std::exchange(scram_, nullptr);
  if (!exchange) {
    auto begun = scram_exchange::begin(mechanism, message);
    if (!begun)
      return refuse(begun.error());
    scram_ = std::make_shared<scram_exchange>(*std::move(begun));
    return then(scram_->server_first());
  }
  if (const auto read = exchange->read_proof(message); !read)
    return refuse(read.error());
  auto answer = [this, exchange, then = std::move(then)](const result<void>& outcome) {
    if (!outcome)
      return then(outcome.error());
    const auto users = loop_.node().access.users->table();
    if (const auto* const token = exchange->proved_token(*users))
      return then(exchange->server_final(*token));
    log_out();
    then(failure{ec::not_allowed, "the token was revoked during the login"});
  };
  start_login({exchange->user_name(), {}, {address(), stream_.origin().is_local}, exchange},
              std::move(options), std::move(answer));
}

void connection::start_login(login_request request, client_options options,
                             callback<result<void>> then) {
  auto& logins = *loop_.node().access.logins;
  callback<result<void>> if_connected = [alive = std::weak_ptr{is_alive_},
                                         then = std::move(then)](const result<void>& outcome) {
    if (!alive.expired())
      then(outcome);
  };
  logins.log_in(std::move(request),
                loop_.from_any_thread<login_outcome>(
                    [this, alive = std::weak_ptr{is_alive_}, began = loop_.now(),
                     options = std::move(options),
                     then = std::move(if_connected)](const login_outcome& outcome) {
                      if (!alive.expired())
                        finish_login(outcome, began, options, then);
                    }));
}

void connection::finish_login(const login_outcome& outcome, milliseconds began,
                              client_options options, const callback<result<void>>& then) {
  const auto* const who = std::get_if<identity>(&outcome);
  const bool has_fitted = who && who->by == identity::kind::password;
  spare_until(has_fitted ? loop_.now() + opening_takes : milliseconds{0});
  if (who)
    return then(enter({*who, address(), is_secured_, stream_.origin().port}, std::move(options)));
  const auto& why = std::get<login_refused>(outcome);
  if (why.is_guess) // the access log has it
    return loop_.after(std::max(began + login_desk::guess_takes - loop_.now(), milliseconds{0}),
                       std::bind_front(then, why.told));
  if (why.told.code == ec::not_allowed)
    log_refusal(why.reason);
  then(why.told);
}

result<void> connection::enter(client_login login, client_options options) {
  if (client_)
    return client_->replace_login(std::move(login.who));
  auto opened = client_context::open(loop_, std::move(login), std::move(options));
  if (!opened)
    return opened.error();
  client_ = *std::move(opened);
  client_->on_login_revoked([this] { cut(); });
  // The listing ends in `log_out`, while the socket is still open.
  const auto close = [this, alive = std::weak_ptr{is_alive_},
                      post = loop_.make_poster()](const std::string& reason) {
    post([this, alive, reason] {
      if (!alive.expired())
        force_close(reason);
    });
  };
  if (auto* const listing = client_->listing())
    listing->set_controls({std::bind_front(tls::traffic_of, stream_.socket()), close});
  return {};
}

void connection::log_out() {
  if (const auto gone = std::exchange(client_, nullptr))
    gone->close();
}

void connection::set_established() {
  is_established_ = true;
  table_.set_established(id_, loop_.now());
}

} // namespace waybill::frontend
