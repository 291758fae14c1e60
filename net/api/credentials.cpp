// Reads `Origin`, `Authorization` and the cookie. Sources: RFC 6454, 6750, 7617.
#include "net/api/credentials.hpp"

#include "net/admin/text.hpp"
#include "net/api/encodings.hpp"
#include "net/api/principal.hpp"
#include "net/api/problem.hpp"
#include "tls/socket_peer.hpp"

#include <strings.h>
#include <unistd.h>

namespace waybill::api {

namespace {

bool is_same_word(std::string_view one, std::string_view other) {
  return one.size() == other.size() && ::strncasecmp(one.data(), other.data(), one.size()) == 0;
}

std::string_view without_spaces(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(' '), text.size()));
}

} // namespace

/// Browsers send `Origin` with whatever changes or reads. Over plain text to another machine they
/// leave out `Sec-Fetch-Site`, which also tells of images and links.
bool is_foreign(const http::request& what) {
  const auto site = what.header("sec-fetch-site");
  if (!site.empty() && site != "same-origin" && site != "none")
    return true;
  const auto origin = what.header("origin");
  const std::string host{what.header("host")};
  // A proxy may have ended the TLS.
  return what.headers.contains("origin") && !is_same_word(origin, "https://" + host) &&
         (what.from.has_tls || !is_same_word(origin, "http://" + host));
}

/// Over plain text to another machine a browser's `GET` has neither of the two headers.
bool is_from_browser(const http::request& what) {
  return what.headers.contains("sec-fetch-site") || what.headers.contains("origin") ||
         what.header("user-agent").starts_with("Mozilla/");
}

std::string_view cookie_of(const http::request& what) {
  for (const auto part : parts_of(what.header("cookie"), ';'))
    if (const auto each = without_spaces(part); each.starts_with(std::string{cookie_name} + "="))
      return each.substr(cookie_name.size() + 1);
  return {};
}

visitor_origin origin_of(const http::request& what) {
  const auto& peer = what.from;
  visitor_origin from{.address = peer.address,
                      .certificate = peer.certificate,
                      .certificate_ends = peer.certificate_ends,
                      .certificate_lifetime = peer.certificate_lifetime};
  if (!what.is_local())
    return from;
  from.is_here = true;
  from.is_owner = peer.system_user == ::geteuid();
  if (peer.system_user)
    from.system_user = tls::name_of_system_user(*peer.system_user);
  return from;
}

login_request login_of(const http::request& what) {
  const auto header = what.header("authorization");
  if (header.empty()) {
    const secret token{cookie_of(what)};
    return {{}, is_token(token) ? token : secret{}, origin_of(what)};
  }
  const auto scheme = header.substr(0, header.find(' '));
  const auto value = without_spaces(header.substr(scheme.size()));
  if (is_same_word(scheme, "Bearer") && is_token(secret{value}))
    return {{}, secret{value}, origin_of(what)};
  const auto pair = is_same_word(scheme, "Basic") ? admin::base64_decoded(value) : std::nullopt;
  const auto colon = pair ? pair->find(':') : std::string::npos;
  if (!pair || colon == std::string::npos)
    throw problem{401,
                  {ec::not_allowed, "Authorization must be `Bearer` with a token (wb_…), or "
                                    "`Basic` with a user and a password"}};
  return {pair->substr(0, colon), secret{std::string_view{*pair}.substr(colon + 1)},
          origin_of(what)};
}

http::answer refusal_of(const login_refused& why) {
  auto told = login_problem(why.told).refusal();
  if (why.is_guess)
    told.delay = login_desk::guess_takes;
  return told;
}

} // namespace waybill::api
