// Writes users as JSON, and compares their grants with a wish.
#include "net/admin/users.hpp"

#include "actors/rules/access/users.hpp"
#include "config/amounts.hpp"
#include "net/admin/text.hpp"

#include <algorithm>
#include <array>

namespace waybill::admin {

namespace {

struct removed_user {
  std::string_view user;
  bool removed = true;
  std::uint64_t connections = 0;
};
WAYBILL_TABLE(removed_user, "RemoveUserAnswer", "",
              {
                  WAYBILL_JSON(user, "user"),
                  WAYBILL_JSON(removed, "removed"),
                  WAYBILL_JSON(connections, "connections", "Connections that it had to this node"),
              });

struct grant_check {
  std::string_view user;
  bool may = false;
  std::vector<std::string> by;
};
WAYBILL_TABLE(grant_check, "AskWhetherUserMayAnswer", "",
              {
                  WAYBILL_JSON(user, "user"),
                  WAYBILL_JSON(may, "may"),
                  WAYBILL_JSON(by, "by", "The grants that allow it"),
              });

} // namespace

WAYBILL_TABLE(node_visit, "", "", {WAYBILL_JSON(node, "node"), WAYBILL_JSON(visit, "*")});

WAYBILL_TABLE(user_view, "UserDetails", "",
              {
                  WAYBILL_JSON(user, "*"),
                  WAYBILL_JSON(token, "token", "A new token; it is shown only once").or_absent(),
                  WAYBILL_JSON(visits, "visits").or_absent(),
              });

void add_user_schemas(schema_set& to) { to.add<user_view, removed_user, grant_check>(); }

json user_json(const user_info& who) { return json_of(user_view{&who}); }

user_info user_called(const user_list& all, const std::string& name) {
  std::vector<std::string> names;
  for (const auto& each : all.users)
    if (names.emplace_back(each.name) == name)
      return each;
  const auto near = nearest_name(name, names);
  throw client_error{{ec::not_found, "There is no user " + name + " that you may see" +
                                         (near.empty() ? "." : "; did you mean " + near + "?")}};
}

json user_json(const user_info& who, const std::vector<node_visit>& visits) {
  return json_of(user_view{&who, {}, &visits});
}

json user_json(const updated_user& made) { return json_of(user_view{&made.user, made.token}); }

json remove_user(admin_api& depot, const std::string& name, std::uint64_t connections) {
  depot.remove_user(name);
  return json_of(removed_user{name, true, connections});
}

bool set_limit(user_update& to, const std::string& name, const std::string& value) {
  const auto read = name.ends_with("bytes") ? parse_size(value) : parse_count(value);
  if (std::ranges::find(user_limit_names, name) == user_limit_names.end() ||
      (value != "default" && read.how != amount_is::fine))
    return false;
  to.limits[name] = value == "default" ? std::nullopt : std::optional{read.value};
  return true;
}

grant wanted_grant(const std::string& verb, const std::string& what) {
  const auto wanted = parse_grant(what.empty() ? verb : verb + " " + what);
  if (!wanted)
    throw usage_error{wanted.error().detail};
  return *wanted;
}

found_grants grants_for(const user_info& who, const grant& wanted) {
  using enum need::kind;
  constexpr std::array by_verb{publish, consume, look, manage, administer, backup};
  const need asked{by_verb[static_cast<std::size_t>(wanted.what)], wanted.topic, wanted.group};
  std::vector<std::string> fitting, alike;
  for (const auto& each : who.grants)
    if (const auto given = parse_grant(each); given && allows({&*given, 1}, asked))
      fitting.push_back(each);
    else if (given && given->what == wanted.what)
      alike.push_back(each.substr(each.find(' ') + 1));
  return {std::move(fitting), std::move(alike)};
}

json may_json(const user_info& who, const std::vector<std::string>& fitting) {
  return json_of(grant_check{who.name, !fitting.empty(), fitting});
}

} // namespace waybill::admin
