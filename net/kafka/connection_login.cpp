// ApiVersions, and the login: by SASL, or else by what the connection itself proves.
#include "net/kafka/connection.hpp"

#include <netdb.h>

namespace waybill::kafka {

namespace {

constexpr std::array<std::string_view, 3> sasl_mechanisms{"PLAIN", "SCRAM-SHA-256",
                                                          "SCRAM-SHA-512"};

std::string own_address_of(int socket) {
  sockaddr_storage storage{};
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  std::array<char, NI_MAXHOST> digits{};
  if (::getsockname(socket, address, &size) != 0 ||
      ::getnameinfo(address, size, digits.data(), digits.size(), nullptr, 0, NI_NUMERICHOST) != 0)
    return "localhost";
  const std::string_view host = digits.data(), ipv4_prefix = "::ffff:";
  return std::string{host.substr(host.starts_with(ipv4_prefix) ? ipv4_prefix.size() : 0)};
}

} // namespace

void connection::handle_opening(slot& request, std::string_view body) {
  if (request.header.key == api::api_versions) {
    const auto answer = answer_api_versions(request.header, body);
    if (!answer)
      return reject(request, "is malformed");
    names_software_ = request.header.format.version >= 3;
    // Clients open connections ahead of their use, and report it as an error when one is closed.
    if (!login_timer_)
      login_timer_ = on().start_timer(on().node().bounds().net.login_timeout / 2, [this] {
        if (stage_ == login_stage::none && !is_closing_)
          log_in_implicitly();
      });
    return respond(request, *answer);
  }
  const bool is_handshake = request.header.key == api::sasl_handshake;
  reader in{body, request.header.format};
  const auto given = is_handshake ? in.text() : in.bytes();
  in.end_struct();
  if (!in.good())
    reject(request, "is malformed");
  else if (stage_ != (is_handshake ? login_stage::none : login_stage::sasl_requests))
    reject(request, "came at the wrong step of the login");
  else if (is_handshake)
    shake_hands(request, given);
  else
    authenticate(request, given);
}

/// Without a mechanism on offer, the client sends no secret.
void connection::shake_hands(slot& request, std::string_view mechanism) {
  const auto offered =
      std::span{sasl_mechanisms}.first(is_private_enough() ? sasl_mechanisms.size() : 0);
  const bool is_offered = std::ranges::count(offered, mechanism) > 0;
  writer out{request.header.format};
  write_sasl_handshake(out, is_offered ? error::none : error::unsupported_sasl_mechanism, offered);
  respond(request, out.take());
  if (!is_offered) {
    log_refusal(offered.empty()
                    ? "it connected without TLS: set security.protocol to SASL_SSL"
                    : "its SASL mechanism is not PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512");
    return close_after(request);
  }
  scram_ = scram_mechanism_named(mechanism);
  stage_ = out.version() == 0 ? login_stage::sasl_frames : login_stage::sasl_requests;
}

void connection::authenticate(slot& request, std::string_view token) {
  if (scram_)
    return scram_step(
        *scram_, token, options_for_login(),
        [this, &request](const result<std::string>& reply) { answer_token(request, reply); });
  const auto given = read_plain_token(token);
  if (!given || frontend::check_name_lengths({given->user.size(), given->password.size()})) {
    const failure why{
        ec::not_allowed,
        "a PLAIN login needs one user, and a token or password, of at most 256 bytes each"};
    log_refusal(why.detail);
    return answer_token(request, why);
  }
  log_in(std::string{given->user}, secret{given->password}, options_for_login(),
         [this, &request](const result<void>& outcome) {
           answer_token(request, outcome ? result<std::string>{""} : outcome.error());
         });
}

/// Clients give up after a failed login, but connect again after a mere close.
void connection::answer_token(slot& to, const result<std::string>& token) {
  writer out{to.header.format};
  if (!token) {
    const auto& why = token.error();
    if (retry_can_help(why.code) || why.code == ec::limit_reached) {
      log_refusal(why.detail);
    } else if (to.header.info) {
      write_sasl_authenticate(out, {error::sasl_authentication_failed, why.detail}, {});
      respond(to, out.take());
    }
    return close_after(to);
  }
  if (client())
    establish();
  if (to.header.info) {
    write_sasl_authenticate(out, {}, *token);
    return respond(to, out.take());
  }
  out.bytes(*token);
  to.response.pieces.emplace_back(out.take());
  complete(to);
}

void connection::log_in_implicitly() {
  stage_ = login_stage::implicit;
  if (!is_private_enough()) {
    log_refusal("it connected without TLS: set security.protocol to SSL or SASL_SSL");
    return close_after(next_);
  }
  log_in({}, {}, options_for_login(), [this](const result<void>& outcome) {
    if (!outcome)
      return close_after(next_);
    establish();
    wake();
  });
}

void connection::establish() {
  stage_ = login_stage::done;
  set_established();
  dialled_host_ = own_address_of(stream_.socket());
  producers_.emplace(*client());
}

frontend::client_options connection::options_for_login() const {
  return {.protocol = "kafka", .name = client_name_, .admin = admin_};
}

} // namespace waybill::kafka
