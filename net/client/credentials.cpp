// Parses server URLs, reads secrets and certificates, and begins a client's TLS sessions.
#include "net/client/credentials.hpp"

#include "tls/private_file.hpp"

#include <charconv>
#include <cstdlib>

namespace waybill::client_parts {

namespace {

constexpr std::string_view url_scheme = "waybill://";
constexpr const char* machines_ca = "/etc/waybill/tls/ca.crt";

std::string variable(const char* name) {
  const auto* value = std::getenv(name);
  return value ? value : "";
}

/// `%40` is `@`.
std::string unescaped(std::string_view text) {
  std::string plain;
  for (std::size_t i = 0; i < text.size(); ++i) {
    unsigned char byte = 0;
    const auto* const digits = text.data() + i + 1;
    const bool is_escape = text[i] == '%' && i + 2 < text.size() &&
                           std::from_chars(digits, digits + 2, byte, 16).ptr == digits + 2;
    plain += is_escape ? static_cast<char>(byte) : text[i];
    i += is_escape ? 2 : 0;
  }
  return plain;
}

/// `b.example.org` of `a.b.example.org`; a name of two labels is its own domain.
std::string_view domain_of(std::string_view host) {
  const auto rest = host.substr(host.find('.') + 1);
  return rest.find('.') == std::string_view::npos ? host : rest;
}

failure of_no_use(const failure& why) { return {ec::not_allowed, why.detail}; }

} // namespace

result<server_url> parse_url(const std::string& text) {
  if (!text.starts_with(url_scheme))
    return text.find('@') == std::string::npos
               ? result<server_url>{server_url{text}}
               : failure{ec::bad_argument,
                         "a server address with an @ must be a URL that begins with waybill://"};
  auto rest = std::string_view{text}.substr(url_scheme.size());
  server_url made;
  if (const auto at = rest.rfind('@'); at != std::string_view::npos) {
    const auto who = rest.substr(0, at);
    const auto colon = who.find(':');
    made.user = colon == std::string_view::npos ? "" : unescaped(who.substr(0, colon));
    made.secret = unescaped(who.substr(colon + 1)); // the whole text if there is no colon
    rest.remove_prefix(at + 1);
  }
  const auto mark = std::min(rest.find('?'), rest.size());
  made.servers = rest.substr(0, std::min(mark, rest.find('/')));
  const auto query = unescaped(rest.substr(mark));
  if (query.empty())
    return made;
  constexpr std::string_view key = "?ca=sha256:";
  if (!query.starts_with(key) || query.size() != key.size() + 64 ||
      query.find_first_not_of("0123456789abcdef", key.size()) != std::string::npos)
    return failure{
        ec::bad_argument,
        "the ? of a URL must be followed by ca=sha256: and 64 hex digits: is it truncated?"};
  made.fingerprint = query.substr(query.find('=') + 1);
  return made;
}

credentials::credentials(const client_options& options, const server_url& url)
    : given_{options}, fingerprint_{url.fingerprint} {
  if (!has_secret() && !url.secret.empty()) {
    given_.secret = url.secret;
    given_.user = url.user;
  }
  if (!has_secret() && given_.certificate_file.empty()) {
    given_.secret_file = variable("WAYBILL_SECRET_FILE");
    if (given_.user.empty())
      given_.user = variable("WAYBILL_USER");
  }
  if (given_.ca_file.empty() && fingerprint_.empty())
    given_.ca_file = variable("WAYBILL_CA");
}

result<std::string> credentials::secret() const {
  if (given_.secret_file.empty())
    return given_.secret;
  const auto read = tls::read_secret_file(given_.secret_file);
  return read ? read : of_no_use(read.error());
}

bool credentials::wants_tls(place node) const {
  if (given_.tls != tls_use::automatic)
    return given_.tls == tls_use::always;
  return !given_.ca_file.empty() || !fingerprint_.empty() || !given_.certificate_file.empty() ||
         (node == place::elsewhere && has_secret());
}

result<void> credentials::read_files() {
  tls::trust trusted{.fingerprint = given_.ca_file.empty() ? fingerprint_ : ""};
  if (trusted.fingerprint.empty()) {
    const auto read = tls::read_public_file(given_.ca_file.empty() ? machines_ca : given_.ca_file);
    if (!given_.ca_file.empty() && (!read || read->empty()))
      return read ? failure{ec::bad_argument, given_.ca_file + " is empty"} : read.error();
    trusted.authorities = read ? *read : "";
  }
  std::optional<tls::key_pair> own;
  if (!given_.certificate_file.empty()) {
    const auto chain = tls::read_public_file(given_.certificate_file);
    const auto key =
        tls::read_private_file(given_.key_file.empty() ? given_.certificate_file : given_.key_file);
    if (!chain || !key)
      return (chain ? key : chain).error();
    own = {*chain, *key};
  }
  if (context_ && trusted == trusted_ && own == own_)
    return {};
  const auto made = tls::context::of_client(trusted, own);
  if (!made)
    return made.error();
  context_ = *made;
  trusted_ = std::move(trusted);
  own_ = std::move(own);
  return {};
}

result<std::unique_ptr<tls::session>>
credentials::begin_tls(const std::string& host, const std::string& node, const std::string& first) {
  if (const auto read = read_files(); !read)
    return of_no_use(read.error());
  const bool is_public = trusted_ == tls::trust{};
  if (node.empty())
    return std::make_unique<tls::session>(context_, tls::expected{.name = host});
  // A false address from a node must lead nowhere, and get no secret.
  if (!is_public)
    return std::make_unique<tls::session>(context_, tls::expected{tls::expected::kind::node, node});
  if (tls::is_address(host) || domain_of(host) != domain_of(first))
    return failure{ec::not_allowed, "it is not in the domain of " + first};
  return std::make_unique<tls::session>(context_, tls::expected{.name = host});
}

} // namespace waybill::client_parts
