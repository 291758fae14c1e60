// `waybill user`: the commands that change users.
#include "actors/rules/access/users.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/user/user_views.hpp"
#include "net/admin/requests.hpp"

#include <sys/stat.h>
#include <unistd.h>

namespace waybill::cli {

namespace {

struct user_settings : user_request {
  std::string name;
  bool asks_password = false, yes = false;
  std::string url_host; ///< empty: the token is printed alone
};
using user_settings_ptr = std::shared_ptr<user_settings>;

std::string ask_new_password(const std::string& name) {
  auto password = read_password("New password of " + name + " (at least 15 characters)");
  if (::isatty(STDIN_FILENO) == 1 && read_password("Repeat the password") != password)
    throw client_error{{ec::bad_argument, "The passwords do not match; nothing was changed."}};
  return password;
}

/// `> shop.token` makes a file that every user of the machine could read.
void close_output_to_others() {
  struct stat about {};
  if (::fstat(STDOUT_FILENO, &about) == 0 && S_ISREG(about.st_mode))
    static_cast<void>(::fchmod(STDOUT_FILENO, about.st_mode & 0770));
}

/// The token stands alone on standard output, so that it can go into a file.
void tell_changed(context& c, const updated_user& made, const std::string& url_tail) {
  auto object = user_json(made);
  if (made.token.empty())
    return answer(c, object, grants_sentence(made.user));
  const auto url = url_tail.empty() ? "" : "waybill://" + made.token + url_tail;
  if (!url.empty())
    object["url"] = url;
  close_output_to_others();
  if (!c.json_wanted)
    c.err.note(grants_sentence(made.user) + "The token is shown only once; " +
               (url.empty() ? "save it in a file for --secret-file or WAYBILL_SECRET_FILE."
                            : "pass this whole URL to waybill::client, or set it as WAYBILL_URL."));
  if (!c.json_wanted && !url.empty() && url.find("?ca=") == std::string::npos)
    c.err.note(
        "The URL contains no CA: over TLS, clients trust their system's CAs, or WAYBILL_CA.");
  answer(c, object, (url.empty() ? made.token : url) + "\n");
}

/// The part of a URL behind the token; empty: no URL is wanted.
std::string url_tail_of(client& depot, const std::string& host) {
  if (host.empty())
    return {};
  if (places_of(host).empty())
    throw usage_error{"--url must be the HOST or HOST:PORT at which clients reach the node."};
  const auto authority = depot.list_users().authority;
  return "@" + host + (authority.empty() ? "" : "?ca=" + authority);
}

bool has_token(const user_info& who, const std::string& token) {
  return std::ranges::any_of(
      who.tokens, [&token](const auto& each) { return token.starts_with("wb_" + each.id); });
}

/// A new password ends the login that asks for it, and the node may close the connection before it
/// answers. The new password then shows whether the change was made.
updated_user set_own_password(context& c, client& depot, const user_settings& s) {
  const auto token = c.as.given.secret;
  static_cast<void>(depot.list_users()); // the login is valid so far
  try {
    return depot.set_user(s.name, s.update);
  } catch (const client_error& refusal) {
    c.as.given.user = s.name;
    c.as.given.secret = s.update.password.value_or("");
    try {
      if (auto now = user_called(c.connect().list_users(), s.name); !has_token(now, token))
        return {std::move(now)};
    } catch (const client_error&) {
      throw refusal;
    }
    throw;
  }
}

updated_user set_user(context& c, client& depot, const user_settings& s) {
  const auto kept = s.update.password.value_or("").empty() ? std::nullopt : read_login();
  if (!kept || kept->user != s.name || kept->token != c.as.given.secret)
    return depot.set_user(s.name, s.update);
  if (s.update.token) // the answer that has the token could be lost
    throw usage_error{"A new password ends this login: create the token with another command."};
  auto made = set_own_password(c, depot, s);
  if (!has_token(made.user, kept->token)) {
    std::filesystem::remove(login_file());
    c.err.note("Your login has ended with the old password: run `waybill login` again.");
  }
  return made;
}

status change_user(context& c, user_settings s, user_change::kind how) {
  if (s.wants_token || !s.url_host.empty()) {
    s.update.token = s.token;
  } else if (s.has_token_settings()) {
    throw usage_error{"--expires and --from apply to a token: add --token."};
  }
  client depot = c.connect();
  const auto url_tail = url_tail_of(depot, s.url_host);
  if (s.asks_password)
    s.update.password = ask_new_password(s.name);
  const auto made =
      how == user_change::kind::add ? depot.add_user(s.name, s.update) : set_user(c, depot, s);
  tell_changed(c, made, url_tail);
  const auto& who = made.user;
  if (who.name != anonymous && !who.has_password && !who.is_local && who.tokens.empty() &&
      who.certificates.empty())
    c.err.note("The user has no way to log in yet: `waybill user token " + s.name +
               "` creates a token.");
  return status::done;
}

status remove_user(context& c, const user_settings& s) {
  client depot = c.connect();
  std::uint64_t open = 0;
  for (const auto& each : visits_of(c, depot, user_called(depot.list_users(), s.name)))
    open += each.visit.open;
  if (!s.yes && !confirmed_by_user("User " + s.name + " and its tokens will be deleted, and " +
                                   counted(open, "connection") + " will be closed."))
    throw client_error{{ec::not_allowed, "Nothing was removed."}};
  answer(c, admin::remove_user(depot, s.name, open),
         "User " + s.name + " was removed; it had " + counted(open, "connection") + ".\n");
  return status::done;
}

// ---- Options

/// The last word of `names` is the verb that is sent, which nodes of every release know.
void add_grant(command_spec& command, const std::string& names, const std::string& about,
               std::vector<std::string>& to) {
  const auto option = names.substr(0, names.find(','));
  const auto verb = names.substr(names.rfind('-') + 1);
  const auto take = [&to, option, verb](const std::string& over) {
    if (const auto known = parse_grant(verb + " " + over); !known)
      throw option_error{option, known.error().detail};
    to.push_back(verb + " " + over);
  };
  command.add_repeated(names, take, about)->type_name(verb == "consume" ? "TOPIC/GROUP" : "TOPIC");
}

void add_url_option(command_spec& command, user_settings& s) {
  command
      .add_option("--url", s.url_host,
                  "Print a connection URL for this host, with a token and the CA")
      ->type_name("HOST");
}

void add_granting_options(command_spec& command, user_settings& s) {
  auto& u = s.update;
  add_grant(command, "--publish", "Allow publishing to these topics; * matches any characters",
            u.grant);
  add_grant(command, "--consume", "Allow consuming as these groups, and browsing", u.grant);
  add_grant(command, "--monitor,--look",
            "Allow monitoring, auditing and tracing these topics, without message bodies", u.grant);
  add_grant(command, "--manage",
            "Allow creating, changing and deleting these topics and their groups", u.grant);
  command.add_flag_callback(
      "--administer", [&u] { u.grant.emplace_back("administer"); }, "Allow everything");
  command.add_flag_callback(
      "--backup", [&u] { u.grant.emplace_back("backup"); },
      "Allow backups and standbys, which read every message and password hash");
  command.add_flag("--password", s.asks_password, "Prompt for a password to log in with");
}

void add_withdrawing_options(command_spec& command, user_update& u) {
  for (const auto* names :
       {"--no-publish", "--no-consume", "--no-monitor,--no-look", "--no-manage"})
    add_grant(command, names, "Revoke this grant", u.withdraw);
  command.add_flag_callback(
      "--no-administer", [&u] { u.withdraw.emplace_back("administer"); }, "Revoke this grant");
  command.add_flag_callback(
      "--no-backup", [&u] { u.withdraw.emplace_back("backup"); }, "Revoke this grant");
  command.add_flag_callback(
      "--no-password", [&u] { u.password = ""; }, "Remove the password");
  command.add_flag_callback(
      "--no-local", [&u] { u.is_local = false; }, "Require a secret from the system user again");
}

struct user_command {
  const char *name, *about, *footer;
};

/// @param prepare sets the command's own values, before the command runs
command_spec& add_changing(
    command_spec& all, context& c, const user_settings_ptr& s, const user_command& what,
    void (*prepare)(user_settings&) = [](user_settings&) {}) {
  auto& command = *all.add_subcommand(what.name, what.about);
  command.add_option("USER", s->name, "The user")->required()->check(name_of_something());
  command.footer(what.footer);
  command.callback([s, &c, prepare, name = std::string{what.name}] {
    prepare(*s);
    c.run = [s, &c, name] {
      if (name == "remove")
        return remove_user(c, *s);
      return change_user(c, *s, name == "add" ? user_change::kind::add : user_change::kind::set);
    };
  });
  return command;
}

} // namespace

void add_user_commands(command_spec& app, context& c) {
  auto& all = *app.add_subcommand("user", "Manage users, their credentials and their permissions");
  all.require_subcommand(1);
  all.footer("The system user that runs the node needs no credentials and may do everything. So "
             "may root, over the service's socket.\n"
             "Example: waybill user add shop --publish 'orders*' --token");
  const auto s = std::make_shared<user_settings>();

  auto& add = add_changing(
      all, c, s,
      {"add", "Create a user",
       "Give programs a token, and people a password. A token is printed only once.\n"
       "Examples: waybill user add shop --publish 'orders*' --consume 'mails/*' --token\n"
       "          waybill user add anna --administer --password"});
  add_granting_options(add, *s);
  add_arguments(add, add_user_arguments(*s));
  add_url_option(add, *s);

  auto& set = add_changing(
      all, c, s,
      {"set", "Change a user's grants, logins and quotas",
       "Producers and consumers that depend on a revoked grant are stopped within a second.\n"
       "Example: waybill user set shop --publish 'returns*' --limit publish-bytes=10MiB"});
  add_granting_options(set, *s);
  add_withdrawing_options(set, s->update);
  add_arguments(set, set_user_arguments(s->update));

  auto& token = add_changing(all, c, s,
                             {"token", "Create an additional token for a user",
                              "To rotate a token, deploy the new one, check with `waybill user "
                              "show` that the old one is no longer used, and revoke it.\n"
                              "Example: waybill user token shop --name ci --expires 90d"},
                             [](user_settings& to) { to.wants_token = true; });
  add_arguments(token, token_arguments(s->token));
  add_url_option(token, *s);

  add_changing(all, c, s,
               {"revoke", "Revoke a token and close its connections",
                "Example: waybill user revoke shop ci"})
      .add_option("TOKEN", s->update.revoke, "The token's name, as listed by waybill user show")
      ->required()
      ->check(name_of_something());
  auto& password = add_changing(
      all, c, s,
      {"password", "Change a user's password",
       "Prompts for the password; in a script, it is read from the first line of standard "
       "input. The user's sessions in the console and from `waybill login` end.\n"
       "Example: waybill user password anna"},
      [](user_settings& to) { to.asks_password = true; });
  add_argument(password, end_connections_argument(s->update));
  add_changing(all, c, s,
               {"remove", "Remove a user and close its connections, after confirmation",
                "Example: waybill user remove anonymous"})
      .add_flag("-y,--yes", s->yes, "Do not ask for confirmation");
  add_user_views(all, c);
}

} // namespace waybill::cli
