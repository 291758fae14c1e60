// Users over HTTP: list, show, may, add, set, tokens, remove.
#include "net/api/commands/parts.hpp"

#include "net/admin/users.hpp"

namespace waybill::api::commands {

namespace {

user_info named_user(const call& c) {
  return admin::user_called(c.depot().list_users(), c.name("user"));
}

token_wish token_of(const call& c) {
  const auto lasts = c.span("expires");
  if (lasts == milliseconds{0})
    throw bad_argument("`expires` is 0: the token would expire immediately");
  return {c.text("name") ? c.name("name") : "", lasts.value_or(milliseconds{0}), c.texts("from")};
}

user_update update_of(const call& c) {
  user_update update{.grant = c.texts("grant"),
                     .withdraw = c.texts("withdraw"),
                     .certify = c.texts(c.either("certificate", "certify")),
                     .uncertify = c.texts(c.either("no_certificate", "uncertify")),
                     .is_local = c.flag("local"),
                     .password = c.text("password"),
                     .end_connections = is_on(c, "end_connections")};
  if (const auto* limits = c.field("limits"))
    for (const auto& [name, value] : limits->items())
      if (!admin::set_limit(update, name,
                            value.is_string() ? value.get<std::string>() : value.dump()))
        throw bad_argument("`limits` takes connections, partitions, publish-bytes and "
                           "deliver-bytes, each a number or `default`; `" +
                           http::shown(name) + "` is not valid");
  if (is_on(c, "token"))
    update.token = token_of(c);
  else if (c.field("expires") || c.field("from"))
    throw bad_argument("`expires` and `from` apply to a token: add `token`");
  return update;
}

reply list_users(call& c) {
  const auto all = c.depot().list_users();
  auto list = list_of(all.users, [](const user_info& each) { return admin::user_json(each); });
  list["banned_nodes"] = all.banned_nodes;
  return list;
}

reply show_user(call& c) {
  const auto who = named_user(c);
  std::vector<admin::node_visit> visits;
  visits.reserve(who.visits.size());
  for (const auto& each : who.visits)
    visits.push_back({c.node().node->node, each});
  return admin::user_json(who, visits);
}

reply user_may(call& c) {
  const auto wanted = admin::wanted_grant(c.required("verb"), c.text("what").value_or(""));
  const auto who = named_user(c);
  return admin::may_json(who, admin::grants_for(who, wanted).fitting);
}

reply add_user(call& c) {
  return admin::user_json(c.depot().add_user(c.name("user"), update_of(c)));
}

reply change_user(const call& c, const user_update& change) {
  return admin::user_json(c.depot().set_user(c.name("user"), change));
}

reply remove_user(call& c) {
  c.confirm(c.name("user"));
  const auto who = named_user(c);
  std::uint64_t open = 0;
  for (const auto& each : who.visits)
    open += each.open;
  return admin::remove_user(c.depot(), who.name, open);
}

} // namespace

endpoints user_endpoints() {
  return {
      {"listUsers", lane::asking, list_users},
      {"showUser", lane::asking, show_user},
      {"askWhetherUserMay", lane::asking, user_may},
      {"addUser", lane::asking, add_user},
      {"setUser", lane::asking, [](call& c) { return change_user(c, update_of(c)); }},
      {"addToken", lane::asking, [](call& c) { return change_user(c, {.token = token_of(c)}); }},
      {"revokeToken", lane::asking,
       [](call& c) { return change_user(c, {.revoke = c.name("token")}); }},
      {"removeUser", lane::asking, remove_user}};
}

} // namespace waybill::api::commands
