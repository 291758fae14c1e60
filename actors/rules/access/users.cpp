// The table of users, and the checks on each change to a user.
#include "actors/rules/access/users.hpp"

#include "config/ip_network.hpp"

#include <algorithm>

namespace waybill {

namespace {

bool administers(const user& who) {
  return !who.is_removed && who.name != anonymous && allows(who.grants, need{});
}

template <class Item>
void add_once(std::vector<Item>& to, const std::vector<Item>& further) {
  for (const auto& each : further)
    if (std::ranges::find(to, each) == to.end())
      to.push_back(each);
}

result<void> change_grants(user& who, const user_change& change) {
  for (const auto& each : change.withdrawn)
    if (std::erase(who.grants, each) == 0)
      return failure{ec::not_found, who.name + " has no grant `" + to_string(each) +
                                        "`; `waybill user show " + who.name + "` lists them"};
  add_once(who.grants, change.granted);
  return {};
}

result<void> change_certificates(const user_table& table, user& who, const user_change& change) {
  const auto is_odd = [](unsigned char c) { return c <= 0x20 || c > 0x7e; };
  for (const auto& each : change.uncertified)
    if (std::erase(who.certificates, each) == 0)
      return failure{ec::not_found, who.name + " has no such certificate; `waybill user show " +
                                        who.name + "` lists them"};
  for (const auto& each : change.certified) {
    if (each.empty() || std::ranges::any_of(each, is_odd))
      return failure{ec::bad_argument, "a certificate is identified by one of its DNS names, "
                                       "e-mail addresses or URIs, such as shop.example.org"};
    if (const auto* other = table.with_certificate(each); other && other->name != who.name)
      return failure{ec::bad_argument, "the certificate " + each + " belongs to " + other->name};
  }
  add_once(who.certificates, change.certified);
  return {};
}

result<void> change_tokens(user& who, const user_change& change, wall_time now) {
  const auto is_called = [](const std::string& word) {
    return [&word](const user_token& each) { return each.name == word || each.id == word; };
  };
  if (!change.revoked.empty() && std::erase_if(who.tokens, is_called(change.revoked)) == 0)
    return failure{ec::not_found, who.name + " has no such token; `waybill user show " + who.name +
                                      "` lists them"};
  std::erase_if(who.tokens,
                [now](const auto& each) { return each.ends != wall_time{} && each.ends <= now; });
  if (change.password || change.ends_connections)
    std::erase_if(who.tokens, [](const user_token& each) { return each.is_login; });
  if (const auto used = std::ranges::find(who.tokens, change.seen, &user_token::id);
      used != who.tokens.end())
    used->seen = now;
  if (!change.token)
    return {};
  if (!is_valid_name(change.token->name))
    return failure{ec::bad_name, "a token name must be 1 to 128 characters of a-z A-Z 0-9 . _ -"};
  if (std::ranges::any_of(who.tokens, is_called(change.token->name)))
    return failure{ec::bad_argument, who.name + " already has a token " + change.token->name +
                                         ": revoke it, or choose another name"};
  if (change.token->from.size() > user_items_max ||
      !std::ranges::all_of(change.token->from,
                           [](const auto& each) { return ip_network::parse(each).has_value(); }))
    return failure{ec::bad_argument, "a token's networks are written as 10.0.0.0/8 or fd00::/64"};
  who.tokens.push_back(*change.token);
  return {};
}

result<void> look_at_name(const user_table& table, const user* before, const user_change& change) {
  if (!is_valid_name(change.name))
    return failure{
        ec::bad_name,
        "a user name must be 1 to 128 characters of a-z A-Z 0-9 . _ -, not beginning with a dot"};
  if (change.what != user_change::kind::add && !before)
    return failure{ec::not_found,
                   "there is no user " + change.name + "; `waybill user list` shows them"};
  if (change.what == user_change::kind::add && before)
    return failure{ec::bad_argument,
                   "user " + change.name + " already exists; `waybill user set` changes it"};
  if (!before && table.named() >= users_max)
    return failure{ec::limit_reached, "there are " + std::to_string(users_max) +
                                          " users, and no more are allowed: remove some"};
  return {};
}

result<void> look_at_outcome(const user_table& table, const user* before, const user& next) {
  if (std::max({next.grants.size(), next.tokens.size(), next.certificates.size()}) > user_items_max)
    return failure{ec::limit_reached, "a user can have at most " + std::to_string(user_items_max) +
                                          " each of grants, tokens and certificates"};
  if (next.name == anonymous && (next.is_local || !next.password.empty() || !next.tokens.empty() ||
                                 !next.certificates.empty()))
    return failure{ec::bad_argument,
                   "anonymous is the user for clients that do not log in: it cannot have a secret"};
  const auto is_another = [&](const user* each) { return each != before && administers(*each); };
  if (before && administers(*before) && !administers(next) &&
      std::ranges::none_of(table.all(), is_another))
    return failure{ec::not_allowed, next.name + " is the last administrator: create another one "
                                                "first, with `waybill user add NAME --administer`"};
  return {};
}

void note_revoked(const user& before, user& next) {
  next.revoked = before.revoked;
  for (const auto& each : before.tokens)
    if (std::ranges::find(next.tokens, each.id, &user_token::id) == next.tokens.end())
      next.revoked.push_back(each.id);
  if (next.revoked.size() > user_items_max)
    next.revoked.erase(next.revoked.begin(), next.revoked.end() - user_items_max);
}

} // namespace

bool has_form_of_login(const user_token& token) {
  const auto is_named_with = [&name = token.name](std::string_view prefix) {
    return name.starts_with(prefix) && name.size() == prefix.size() + login_name_letters;
  };
  return token.ends - token.made == login_duration &&
         (is_named_with(console_login_prefix) || is_named_with(command_login_prefix));
}

user inherited_anonymous() {
  return {.name = std::string{anonymous}, .serial = 1, .is_inherited = true, .grants = {grant{}}};
}

void user_table::put(user next) {
  const auto counts = [](const user& who) { return !who.is_removed && who.name != anonymous; };
  if (const auto* before = record_of(next.name)) {
    for (const auto& each : before->tokens)
      tokens_.erase(each.id);
    std::erase_if(certificates_, [&](const auto& each) { return each.second == next.name; });
    named_ -= counts(*before) ? 1 : 0;
  }
  for (const auto& each : next.tokens)
    tokens_[each.id] = next.name;
  for (const auto& each : next.certificates)
    certificates_[each] = next.name;
  named_ += counts(next) ? 1 : 0;
  auto& place = users_[next.name];
  place = std::move(next);
}

void user_table::set_banned(const std::string& node, bool is_banned) {
  if (is_banned)
    banned_.insert(node);
  else
    banned_.erase(node);
}

const user* user_table::record_of(std::string_view name) const {
  const auto found = users_.find(name);
  return found == users_.end() ? nullptr : &found->second;
}

const user* user_table::find(std::string_view name) const {
  const auto* found = record_of(name);
  return found && !found->is_removed ? found : nullptr;
}

const user* user_table::with_token(std::string_view id) const {
  const auto found = tokens_.find(id);
  return found == tokens_.end() ? nullptr : find(found->second);
}

const user* user_table::with_certificate(std::string_view name) const {
  const auto found = certificates_.find(name);
  return found == certificates_.end() ? nullptr : find(found->second);
}

std::vector<const user*> user_table::all() const {
  std::vector<const user*> found;
  for (const auto& [name, each] : users_)
    if (!each.is_removed)
      found.push_back(&each);
  return found;
}

std::uint64_t serial_after(std::uint64_t last, wall_time now) {
  return std::max(last + 1, static_cast<std::uint64_t>(now.time_since_epoch().count()));
}

result<user> changed(const user_table& table, const user* before, const user_change& change,
                     wall_time now) {
  if (const auto fits = look_at_name(table, before, change); !fits)
    return fits.error();
  // A connection outlives its password, and a login may be under way while that is changed.
  if (before && change.by_password && change.by_password != before->password)
    return failure{ec::not_allowed, "the password of " + change.name +
                                        " has changed since this login: log in again"};
  const bool removes = change.what == user_change::kind::remove;
  auto next = before && !removes ? *before : user{.name = change.name, .is_removed = removes};
  const auto* last = table.record_of(change.name);
  next.serial = serial_after(last ? last->serial : 1, now);
  if (!before || change.ends_connections)
    next.logins_from = next.serial;
  auto done = removes ? result<void>{} : change_grants(next, change);
  if (done && !removes)
    done = change_certificates(table, next, change);
  if (done && !removes) {
    done = change_tokens(next, change, now);
    next.is_local = change.is_local.value_or(next.is_local);
    next.password = change.password.value_or(next.password);
    for (const auto& [which, value] : change.limits)
      next.limits[static_cast<std::size_t>(which)] = value;
  }
  if (last)
    note_revoked(*last, next);
  if (done)
    done = look_at_outcome(table, before, next);
  return done ? result<user>{std::move(next)} : done.error();
}

} // namespace waybill
