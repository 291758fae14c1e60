// Who the caller is; and a browser's login, which is a token in a cookie.
#include "net/api/answers/answers.hpp"
#include "net/api/credentials.hpp"
#include "net/api/endpoint.hpp"
#include "tls/authority.hpp"

namespace waybill::api {

namespace {

std::pair<std::string, std::string> cookie_header(const call& c, const std::string& token,
                                                  std::chrono::seconds lasts) {
  return {"Set-Cookie",
          std::string{cookie_name} + "=" + token +
              "; Path=/v1; HttpOnly; SameSite=Strict; Max-Age=" + std::to_string(lasts.count()) +
              (c.request().began_with_tls() ? "; Secure" : "")};
}

reply describe_session(call& c) {
  const auto& node = c.node();
  std::vector<std::string> grants;
  for (const auto& each : c.by()->grants())
    grants.push_back(to_string(each));
  return json_of(session_answer{c.by()->who().user, to_string(c.by()->who().by), std::move(grants),
                                node.name, node.is_clustered, node.only_looks ? "look" : "all",
                                node.shows_bodies});
}

token_wish console_token() {
  return {std::string{console_login_prefix} + tls::random_text(login_name_letters), login_duration};
}

/// A password is exchanged for a token, as by `waybill login`. So every node takes the cookie.
reply log_in(call& c) {
  const auto& who = c.by()->who();
  auto told = describe_session(c);
  std::string token;
  if (who.by == identity::kind::token)
    token = login_of(c.request()).given.reveal();
  else if (who.by == identity::kind::password)
    token = c.depot().set_user(who.user, {.token = console_token()}).token;
  told.headers.push_back(
      cookie_header(c, token, token.empty() ? std::chrono::hours{0} : login_duration));
  return told;
}

/// A token that a person has typed in stays valid.
reply log_out(call& c) {
  const auto& who = c.by()->who();
  const auto table = c.node().users.table();
  if (const auto* record = who.by == identity::kind::token ? table->with_token(who.proof) : nullptr)
    for (const auto& each : record->tokens)
      if (each.id == who.proof && each.is_login && each.name.starts_with(console_login_prefix))
        c.depot().set_user(who.user, {.revoke = each.id});
  reply told{json_of(logout_answer{})};
  told.headers.push_back(cookie_header(c, "", {}));
  return told;
}

} // namespace

area session_area(const node_parts& /*node*/) {
  return {{{"getSession", lane::board, describe_session},
           {"logIn", lane::asking, log_in, effect::looks},
           {"logOut", lane::asking, log_out, effect::looks},
           {"getDescription", lane::board, [](call&) -> reply { return openapi_document(); }}}};
}

} // namespace waybill::api
