// Writes users as JSON, and compares their grants with a wish.
#include "net/admin/users.hpp"

#include "actors/rules/access/users.hpp"
#include "config/amounts.hpp"
#include "net/admin/text.hpp"

#include <algorithm>
#include <array>

namespace waybill::admin {

std::string origin_of(const visit_info& visit) {
  return visit.address.empty() ? "socket" : visit.address;
}

json user_json(const user_info& who) {
  json tokens = json::array();
  for (const auto& each : who.tokens)
    tokens.push_back({{"id", each.id},
                      {"name", each.name},
                      {"made", iso_time(each.made)},
                      {"ends", time_json(each.ends)},
                      {"seen", time_json(each.seen)},
                      {"from", each.from}});
  return {{"user", who.name},
          {"grants", who.grants},
          {"local", who.is_local},
          {"password", who.has_password},
          {"certificates", who.certificates},
          {"tokens", std::move(tokens)},
          {"limits", who.limits}};
}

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
  auto object = user_json(who);
  object["visits"] = json::array();
  for (const auto& [node, v] : visits)
    object["visits"].push_back({{"node", node},
                                {"from", origin_of(v)},
                                {"client", v.client},
                                {"by", v.by},
                                {"tls", v.has_tls},
                                {"open", v.open},
                                {"last", iso_time(v.last)},
                                {"topics", v.topics}});
  return object;
}

json user_json(const updated_user& made) {
  auto object = user_json(made.user);
  if (!made.token.empty())
    object["token"] = made.token;
  return object;
}

json remove_user(client& depot, const std::string& name, std::uint64_t connections) {
  depot.remove_user(name);
  return {{"user", name}, {"removed", true}, {"connections", connections}};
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
  constexpr std::array by_verb{publish, consume, look, manage, administer};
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
  return {{"user", who.name}, {"may", !fitting.empty()}, {"by", fitting}};
}

} // namespace waybill::admin
