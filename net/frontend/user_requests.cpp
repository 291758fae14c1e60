// Checks a change of a user, words it for the access log, and shows users without their secrets.
#include "net/frontend/user_requests.hpp"

#include "net/frontend/client_context.hpp"
#include "net/model/calls.hpp"

namespace waybill::frontend {

namespace {

constexpr std::size_t user_text_bytes_max = 256;
constexpr milliseconds token_duration_max = std::chrono::hours{100 * 366 * 24};

class change_checker {
public:
  result<user_request> check(const model::change_user_request& from) && {
    using action = model::change_user_request::action;
    const auto& update = from.update;
    auto& change = made_.change;
    change.what = from.what == action::add      ? user_change::kind::add
                  : from.what == action::remove ? user_change::kind::remove
                                                : user_change::kind::set;
    change.name = text(from.name);
    logged_ = std::array{"user add ", "user set ", "user remove "}[int(change.what)] + change.name;
    change.granted = grants(update.grant, " --");
    change.withdrawn = grants(update.withdraw, " --no-");
    change.certified = texts(update.certify, " --certificate ");
    change.uncertified = texts(update.uncertify, " --no-certificate ");
    change.is_local = update.is_local;
    if (change.is_local)
      logged_ += *change.is_local ? " --local" : " --no-local";
    check_secrets(update);
    check_limits(update);
    change.ends_connections = update.end_connections;
    made_.logged = logged_ + (change.ends_connections ? " --end-connections" : "");
    return wrong_ ? result<user_request>{*wrong_} : std::move(made_);
  }

private:
  void check_secrets(const user_update& update) {
    auto& change = made_.change;
    if (update.password) {
      made_.password = secret{text(*update.password)};
      change.password = "";
      logged_ += made_.password.empty() ? " --no-password" : " --password";
    }
    change.revoked = text(update.revoke);
    if (is_token(secret{change.revoked})) // a whole token, which no log may hold
      change.revoked = token_id(secret{change.revoked});
    logged_ += change.revoked.empty() ? "" : " --revoke " + change.revoked;
    if (!update.token)
      return;
    made_.token = make_token();
    user_token token{token_id(made_.token), text(update.token->name), token_hash(made_.token),
                     tls::time_now()};
    if (token.name.empty())
      token.name = token.id;
    if (update.token->lasts > milliseconds{0})
      token.ends = token.made + std::min(update.token->lasts, token_duration_max);
    logged_ += " --token " + token.name;
    token.from = texts(update.token->from, " --from ");
    change.token = std::move(token);
  }

  void check_limits(const user_update& update) {
    for (const auto& [name, value] : update.limits) {
      const auto* const known = std::ranges::find(user_limit_names, name);
      if (known == user_limit_names.end()) {
        wrong_ = {ec::bad_argument, "a user's limits are connections, partitions, publish-bytes "
                                    "and deliver-bytes"};
        return;
      }
      made_.change.limits[static_cast<user_limit>(known - user_limit_names.begin())] = value;
      logged_ += " --limit " + name + "=" + (value ? std::to_string(*value) : "default");
    }
  }

  std::string text(const std::string& from) {
    if (from.size() <= user_text_bytes_max)
      return from;
    wrong_ = {ec::bad_argument, "a name, a grant or a password is longer than 256 bytes"};
    return {};
  }

  std::vector<std::string> texts(const std::vector<std::string>& from, const char* logged_as) {
    std::vector<std::string> all;
    if (from.size() > user_items_max)
      wrong_ = {ec::bad_argument, "a list in the change has more than 200 items"};
    else
      for (const auto& each : from)
        logged_ += logged_as + all.emplace_back(text(each));
    return all;
  }

  std::vector<grant> grants(const std::vector<std::string>& from, const char* logged_as) {
    std::vector<grant> all;
    for (const auto& each : texts(from, logged_as))
      if (const auto known = parse_grant(each))
        all.push_back(*known);
      else if (!wrong_)
        wrong_ = known.error();
    return all;
  }

  user_request made_;
  std::string logged_;
  std::optional<failure> wrong_;
};

user_info info_of(const user_details& details) {
  const auto& from = details.record;
  user_info info{from.name,
                 {},
                 from.is_local,
                 !from.password.empty(),
                 {from.certificates.begin(), from.certificates.end()}};
  for (const auto& each : from.grants)
    info.grants.push_back(to_string(each));
  for (const auto& each : from.tokens)
    info.tokens.push_back({each.id, each.name, each.made, each.ends, each.seen, each.from});
  for (std::size_t i = 0; i < from.limits.size(); ++i)
    if (from.limits[i])
      info.limits.emplace(user_limit_names[i], *from.limits[i]);
  for (const auto& [key, each] : details.visits)
    info.visits.push_back({key.address,
                           key.client,
                           key.by,
                           key.has_tls,
                           each.open,
                           each.last,
                           {each.topics.begin(), each.topics.end()}});
  return info;
}

void serve_list(client_context& client, const model::list_users_request& /*request*/,
                const model::answer_handler& then) {
  client.list_users([then](const result<user_list>& found) {
    if (!found)
      return then(found.error());
    waybill::user_list all{{}, found->authority, found->banned};
    for (const auto& each : found->users)
      all.users.push_back(info_of(each));
    then(model::erased_answer<model::list_users_request>(std::move(all)));
  });
}

void serve_change(client_context& client, const model::change_user_request& request,
                  const model::answer_handler& then) {
  const auto checked = change_checker{}.check(request);
  if (!checked) // only an administrator hears what is wrong with it
    return client.authorize({need{}}, [then, why = checked.error()](const result<void>& granted) {
      then(granted ? why : granted.error());
    });
  client.change_user(*checked, [then, token = checked->token](const result<user_details>& made) {
    if (!made)
      return then(made.error());
    then(model::erased_answer<model::change_user_request>(
        {info_of(*made), std::string{token.reveal()}}));
  });
}

void serve_check(client_context& client, const model::check_password_request& request,
                 const model::answer_handler& then) {
  client.compare_password(request.user, secret{request.password},
                          [then](const result<bool>& matches) {
                            if (!matches)
                              return then(matches.error());
                            then(model::erased_answer<model::check_password_request>({*matches}));
                          });
}

void serve_ban(client_context& client, const model::ban_node_request& request,
               const model::answer_handler& then) {
  using enum client_context::node_ban;
  client.ban_node(request.node, request.banned ? imposed : lifted,
                  [then](const result<void>& outcome) {
                    if (!outcome)
                      return then(outcome.error());
                    then(model::erased_answer<model::ban_node_request>({}));
                  });
}

} // namespace

void add_user_calls(loop& to) {
  to.add_call<model::list_users_request>(serve_list);
  to.add_call<model::change_user_request>(serve_change);
  to.add_call<model::check_password_request>(serve_check);
  to.add_call<model::ban_node_request>(serve_ban);
}

} // namespace waybill::frontend
