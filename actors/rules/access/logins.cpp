// Judges logins by token, certificate, password and system user.
#include "actors/rules/access/logins.hpp"

#include "config/ip_network.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// The name is not a valid one, so no user can have it.
const user& owner_of_node() {
  static const user owner{.name = "(owner)", .grants = {grant{}}, .limits = {0, 0, 0, 0}};
  return owner;
}

/// The client gets the same words for every cause, so that it cannot learn which users exist.
login_refused wrong_login(std::string reason) {
  return {{ec::not_allowed, "user or secret is wrong"}, std::move(reason)};
}

bool has_ended(wall_time end, wall_time now) { return end != wall_time{} && end <= now; }

/// Takes the same time wherever the hashes differ.
bool is_same_hash(std::string_view one, std::string_view other) {
  unsigned differences = one.size() == other.size() ? 0 : 1;
  for (std::size_t i = 0; i < std::min(one.size(), other.size()); ++i)
    differences |= static_cast<unsigned char>(one[i] ^ other[i]);
  return differences == 0;
}

identity known_as(const user& who, identity::kind by, const visitor_origin& from) {
  return {.by = by, .user = who.name, .serial = who.serial, .is_here = from.is_here};
}

const user* anonymous_at(const user_table& table, openness how, bool is_here) {
  const auto* found = find_user(table, how, anonymous);
  return found && (!found->is_inherited || is_here || how == openness::insecure) ? found : nullptr;
}

login_verdict judge_token(const user_table& table, const login_claim& claim, wall_time now) {
  const auto* who = table.with_token(claim.token_id);
  if (!who)
    return wrong_login("no user has that token: it is mistyped, has expired, or was revoked");
  const auto& token = *std::ranges::find(who->tokens, claim.token_id, &user_token::id);
  const auto which = "token " + token.name + " of " + who->name;
  if (!is_same_hash(token.hash, claim.token_hash))
    return wrong_login(which + " does not match");
  if (!claim.user.empty() && claim.user != who->name)
    return wrong_login(which + " was presented with the name of another user");
  if (has_ended(token.ends, now))
    return wrong_login(which + " expired on " + iso_time(token.ends));
  const auto is_within = [&claim](const std::string& network) {
    const auto parsed = ip_network::parse(network);
    return parsed &&
           parsed->contains(claim.from.address.empty() ? "127.0.0.1" : claim.from.address);
  };
  if (!token.from.empty() && std::ranges::none_of(token.from, is_within))
    return wrong_login(which + " is not valid from that network");
  auto made = known_as(*who, identity::kind::token, claim.from);
  made.proof = token.id;
  made.ends = token.ends;
  return made;
}

login_verdict judge_certificate(const user_table& table, const login_claim& claim) {
  for (const auto& name : claim.from.certificate) {
    const auto* who = table.with_certificate(name);
    if (!who || (!claim.user.empty() && claim.user != who->name))
      continue;
    auto made = known_as(*who, identity::kind::certificate, claim.from);
    made.proof = name;
    made.ends = claim.from.certificate_ends;
    return made;
  }
  const auto words = std::string{"this certificate is not that of "} +
                     (claim.user.empty() ? "any user" : "that user") +
                     "; an administrator can change that: waybill user set NAME --certificate " +
                     "DNS-NAME";
  return login_refused{{ec::not_allowed, words}, words, false};
}

login_verdict judge_nameless(const user_table& table, openness how, const visitor_origin& from) {
  if (from.is_owner)
    return known_as(owner_of_node(), identity::kind::owner, from);
  if (const auto* who = table.find(from.system_user); who && who->is_local)
    return known_as(*who, identity::kind::system_user, from);
  if (const auto* who = anonymous_at(table, how, from.is_here))
    return known_as(*who, identity::kind::nothing, from);
  const auto words = is_valid_name(from.system_user)
                         ? "the system user " + from.system_user +
                               " is not known to this node; its " +
                               "administrator can change that: waybill user add " +
                               from.system_user + " --local --administer"
                         : "this node requires a login: log in with `waybill login HOST --user "
                           "NAME`, or give a program a token from `waybill user add NAME --token`";
  return login_refused{{ec::not_allowed, words}, words, false};
}

} // namespace

std::string_view to_string(identity::kind by) {
  constexpr std::array<std::string_view, 6> words{"owner", "system-user", "certificate",
                                                  "token", "password",    "nothing"};
  return words[static_cast<std::size_t>(by)];
}

const user* find_user(const user_table& table, openness how, std::string_view name) {
  static const auto without_record = inherited_anonymous();
  if (name == anonymous && how == openness::insecure && !table.record_of(name))
    return &without_record;
  return table.find(name);
}

login_verdict judge_login(const user_table& table, openness how, const login_claim& claim,
                          wall_time now) {
  using enum login_claim::kind;
  if (claim.shows == token)
    return judge_token(table, claim, now);
  if (claim.shows == nothing && !claim.from.certificate.empty())
    return judge_certificate(table, claim);
  const auto* named = claim.user == anonymous ? nullptr : table.find(claim.user);
  if (named && claim.shows == password) {
    auto made = known_as(*named, identity::kind::password, claim.from);
    made.proof = named->password;
    return check_password{std::move(made), named->password};
  }
  if (named && named->is_local && named->name == claim.from.system_user)
    return known_as(*named, identity::kind::system_user, claim.from);
  if (named)
    return wrong_login(named->name + " gave no password or token");
  auto nameless = judge_nameless(table, how, claim.from);
  const bool takes_any = table.named() == 0 || anonymous_at(table, how, claim.from.is_here);
  if ((claim.user.empty() && claim.shows == nothing) ||
      (takes_any && std::holds_alternative<identity>(nameless)))
    return nameless;
  if (claim.shows == password)
    return check_password{};
  return wrong_password({});
}

login_refused wrong_password(const check_password& asked) {
  if (asked.then.user.empty()) // do not log the name: it may be somebody's password
    return wrong_login("there is no user of that name");
  return wrong_login(asked.hash.empty() ? asked.then.user + " has no password"
                                        : "the password of " + asked.then.user + " is wrong");
}

login_refused wrong_scram_proof(const user_table& table, const std::string& name) {
  const auto* const who = table.find(name);
  auto refusal = who ? wrong_login("the SCRAM proof fits no token of " + name) : wrong_password({});
  const auto lacks_verifier = [](const user_token& each) { return each.scram.front().empty(); };
  if (who && std::ranges::any_of(who->tokens, lacks_verifier))
    refusal.reason += "; a token from an older release needs one login without SCRAM first";
  refusal.told.detail += "; SCRAM takes a token, and a password needs the mechanism PLAIN";
  return refusal;
}

const user* standing_of(const user_table& table, openness how, const identity& who, wall_time now) {
  using enum identity::kind;
  if (who.by == owner)
    return &owner_of_node();
  const auto* found =
      who.by == nothing ? anonymous_at(table, how, who.is_here) : table.find(who.user);
  if (!found || who.serial < found->logins_from || has_ended(who.ends, now))
    return nullptr;
  const bool holds = (who.by != token || table.with_token(who.proof) == found) &&
                     (who.by != certificate || table.with_certificate(who.proof) == found) &&
                     (who.by != system_user || found->is_local);
  return holds ? found : nullptr;
}

} // namespace waybill
