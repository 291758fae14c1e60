// Users over HTTP: list, show, may, add, set, tokens, remove.
#include "net/api/commands/parts.hpp"

#include "net/admin/definitions/apply.hpp"
#include "net/admin/users.hpp"

namespace waybill::api::commands {

namespace {

user_info named_user(const call& c) {
  return admin::user_called(c.depot().list_users(), c.name("user"));
}

reply list_users(call& c) {
  const auto all = c.depot().list_users();
  auto list = list_of(all.users, [](const user_info& each) { return admin::user_json(each); });
  list.update(json_of(banned_node_list{all.banned_nodes}));
  return list;
}

reply show_user(call& c) {
  const auto who = named_user(c);
  std::vector<admin::node_visit> visits;
  visits.reserve(who.visits.size());
  for (const auto& each : who.visits)
    visits.push_back({c.node().name, each});
  return admin::user_json(who, visits);
}

reply user_may(call& c) {
  const auto wanted = admin::wanted_grant(c.required("verb"), c.text("what").value_or(""));
  const auto who = named_user(c);
  return admin::may_json(who, admin::grants_for(who, wanted).fitting);
}

reply add_user(call& c) {
  admin::user_request request;
  c.read(admin::add_user_arguments(request));
  if (request.wants_token)
    request.update.token = request.token;
  else if (request.has_token_settings())
    throw bad_argument("`expires` and `from` apply to a token: add `token`");
  const auto name = c.name("user");
  return admin::user_json(is_on(c, "if_new")
                              ? c.depot().add_user(name, request.update)
                              : admin::add_user_if_missing(c.depot(), name, request.update));
}

reply change_user(const call& c, const user_update& change) {
  return admin::user_json(c.depot().set_user(c.name("user"), change));
}

reply set_user(call& c) {
  user_update update;
  c.read(admin::set_user_arguments(update));
  return change_user(c, update);
}

reply add_token(call& c) {
  token_wish token;
  c.read(admin::token_arguments(token));
  return change_user(c, {.token = token});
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
  return {{"listUsers", lane::asking, list_users},
          {"showUser", lane::asking, show_user},
          {"askWhetherUserMay", lane::asking, user_may},
          {"addUser", lane::asking, add_user},
          {"setUser", lane::asking, set_user},
          {"addToken", lane::asking, add_token},
          {"revokeToken", lane::asking,
           [](call& c) { return change_user(c, {.revoke = c.name("token")}); }},
          {"removeUser", lane::asking, remove_user}};
}

} // namespace waybill::api::commands
