// Writes and reads the JSON of users and bans.
#include "actors/access/user_records.hpp"

#include <nlohmann/json.hpp>

namespace waybill {

namespace {

using nlohmann::json;
using words = std::vector<std::string>;

wall_time time_in(const json& from, const char* key) {
  return wall_time{std::chrono::milliseconds{from.value(key, std::int64_t{0})}};
}

user_token token_from(const json& from) {
  user_token made{from.at("id").get<std::string>(),
                  from.at("name").get<std::string>(),
                  from.at("sha256").get<std::string>(),
                  time_in(from, "made"),
                  time_in(from, "ends"),
                  time_in(from, "seen"),
                  from.value("from", words{}),
                  {from.value("scram_sha256", ""), from.value("scram_sha512", "")}};
  // Release 0.3.0 ignores the field, and drops it whenever it writes the record.
  made.is_login = from.value("login", has_form_of_login(made));
  return made;
}

user user_from(std::string_view name, const json& from) {
  user made{.name = std::string{name},
            .serial = from.at("serial").get<std::uint64_t>(),
            .logins_from = from.value("logins_from", std::uint64_t{0}),
            .is_removed = from.value("removed", false),
            .is_inherited = from.value("inherited", false),
            .is_local = from.value("local", false),
            .certificates = from.value("certificates", words{}),
            .password = from.value("password", ""),
            .revoked = from.value("revoked", words{})};
  for (const auto& each : from.value("grants", words{}))
    if (const auto known = parse_grant(each))
      made.grants.push_back(*known);
  for (const auto& each : from.value("tokens", json::array()))
    made.tokens.push_back(token_from(each));
  const auto limits = from.value("limits", json::object());
  for (std::size_t i = 0; i < user_limit_names.size(); ++i)
    if (const auto found = limits.find(std::string{user_limit_names[i]}); found != limits.end())
      made.limits[i] = found->get<std::uint64_t>();
  return made;
}

} // namespace

std::string to_text(const user& who) {
  json made{{"serial", who.serial}};
  if (!who.revoked.empty())
    made["revoked"] = who.revoked;
  if (who.is_removed) {
    made["removed"] = true;
    return made.dump();
  }
  made.update({{"logins_from", who.logins_from},
               {"inherited", who.is_inherited},
               {"local", who.is_local},
               {"password", who.password},
               {"certificates", who.certificates}});
  for (const auto& each : who.grants)
    made["grants"].push_back(to_string(each));
  for (const auto& each : who.tokens)
    made["tokens"].push_back({{"id", each.id},
                              {"name", each.name},
                              {"sha256", each.hash},
                              {"made", each.made.time_since_epoch().count()},
                              {"ends", each.ends.time_since_epoch().count()},
                              {"seen", each.seen.time_since_epoch().count()},
                              {"from", each.from},
                              {"login", each.is_login},
                              {"scram_sha256", each.scram[0]},
                              {"scram_sha512", each.scram[1]}});
  for (std::size_t i = 0; i < user_limit_names.size(); ++i)
    if (who.limits[i])
      made["limits"][std::string{user_limit_names[i]}] = *who.limits[i];
  return made.dump();
}

std::string to_text(const node_ban& what) {
  return json{{"serial", what.serial}, {"banned", what.is_banned}}.dump();
}

bool read_record(std::string_view key, std::string_view text, user_table& into) {
  try {
    const auto from = json::parse(text);
    if (key.starts_with(user_prefix))
      into.put(user_from(key.substr(user_prefix.size()), from));
    else if (key.starts_with(ban_prefix))
      into.set_banned(std::string{key.substr(ban_prefix.size())}, from.at("banned").get<bool>());
    else
      return false;
    return true;
  } catch (const json::exception&) {
    return false;
  }
}

} // namespace waybill
