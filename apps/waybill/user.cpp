// `waybill user`: the commands that change users.
#include "actors/rules/access/users.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/text.hpp"
#include "apps/waybill/user_views.hpp"

#include <sys/stat.h>
#include <unistd.h>

namespace waybill::cli {

namespace {

struct user_settings {
  std::string name;
  user_update update;
  bool asks_password = false, wants_token = false, yes = false;
  token_wish token;
  std::optional<milliseconds> expires;
  std::string url_host; ///< empty: the token is printed alone
};
using user_settings_ptr = std::shared_ptr<user_settings>;

std::string ask_new_password(const std::string& name) {
  auto password = read_password("New password of " + name + " (15 characters at least)");
  if (::isatty(STDIN_FILENO) == 1 && read_password("Once more") != password)
    throw client_error{{ec::bad_argument, "The two differ; nothing was changed."}};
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
    c.err.note(grants_sentence(made.user) + "Its token is shown this once; " +
               (url.empty() ? "--secret-file and WAYBILL_SECRET_FILE name a file with it."
                            : "waybill::client takes all of this, and so does WAYBILL_URL."));
  if (!c.json_wanted && !url.empty() && url.find("?ca=") == std::string::npos)
    c.err.note("The URL names no CA: over TLS, clients trust their machine's CAs, or WAYBILL_CA.");
  answer(c, object, (url.empty() ? made.token : url) + "\n");
}

/// The part of a URL behind the token; empty: no URL is wanted.
std::string url_tail_of(client& depot, const std::string& host) {
  if (host.empty())
    return {};
  if (places_of(host).empty())
    throw usage_error{"--url wants HOST or HOST:PORT, by which clients reach the node."};
  const auto authority = depot.list_users().authority;
  return "@" + host + (authority.empty() ? "" : "?ca=" + authority);
}

status change_user(context& c, user_settings s, user_change::kind how) {
  if (s.wants_token || !s.url_host.empty()) {
    if (s.expires == milliseconds{0})
      throw usage_error{"--expires: a token that has ended at once is of no use."};
    s.token.lasts = s.expires.value_or(milliseconds{0});
    s.update.token = s.token;
  } else if (s.expires || !s.token.from.empty()) {
    throw usage_error{"--expires and --from are about a token: add --token."};
  }
  client depot = c.connect();
  const auto url_tail = url_tail_of(depot, s.url_host);
  if (s.asks_password)
    s.update.password = ask_new_password(s.name);
  const auto made = how == user_change::kind::add ? depot.add_user(s.name, s.update)
                                                  : depot.set_user(s.name, s.update);
  tell_changed(c, made, url_tail);
  const auto& who = made.user;
  if (who.name != anonymous && !who.has_password && !who.is_local && who.tokens.empty() &&
      who.certificates.empty())
    c.err.note("It has no way to log in now: `waybill user token " + s.name + "` gives it one.");
  return status::done;
}

status remove_user(context& c, const user_settings& s) {
  client depot = c.connect();
  std::uint64_t open = 0;
  for (const auto& each : visits_of(c, depot, user_called(depot.list_users(), s.name)))
    open += each.visit.open;
  if (!s.yes && !confirmed_by_user("User " + s.name + " will be gone with its tokens, and " +
                                   counted(open, "connection") + " will end."))
    throw client_error{{ec::not_allowed, "Nothing was removed."}};
  answer(c, admin::remove_user(depot, s.name, open),
         "User " + s.name + " is removed; it had " + counted(open, "connection") + ".\n");
  return status::done;
}

// ---- Options

/// An option that may be repeated, with one value each time.
template <class Take>
CLI::Option* add_each(CLI::App& command, const std::string& name, const std::string& about,
                      Take take) {
  return command
      .add_option_function<std::vector<std::string>>(
          name,
          [take](const std::vector<std::string>& all) {
            for (const auto& each : all)
              take(each);
          },
          about)
      ->allow_extra_args(false);
}

void add_grant(CLI::App& command, const std::string& option, const std::string& about,
               std::vector<std::string>& to) {
  const auto verb = option.substr(option.rfind('-') + 1);
  add_each(command, option, about, [&to, option, verb](const std::string& over) {
    if (const auto known = parse_grant(verb + " " + over); !known)
      throw CLI::ValidationError{option, known.error().detail};
    to.push_back(verb + " " + over);
  })->type_name(verb == "consume" ? "TOPIC/GROUP" : "TOPIC");
}

void take_limit(user_update& to, const std::string& text) {
  const auto equals = std::min(text.find('='), text.size());
  const auto name = text.substr(0, equals), value = text.substr(std::min(equals + 1, text.size()));
  if (!set_limit(to, name, value))
    throw CLI::ValidationError{"--limit",
                               "wants connections=N, partitions=N, publish-bytes=SIZE or "
                               "deliver-bytes=SIZE, not `" +
                                   printable(text, 80) + "`"};
}

void add_token_options(CLI::App& command, user_settings& s) {
  add_duration(command, "--expires", s.expires, "The token ends after so long (never)");
  add_each(command, "--from", "The token holds in this network alone, such as 10.0.0.0/8",
           [&s](const std::string& network) { s.token.from.push_back(network); })
      ->type_name("NETWORK");
  command.add_option("--url", s.url_host, "Print a URL with a token and the CA, for this host")
      ->type_name("HOST");
}

void add_granting_options(CLI::App& command, user_settings& s) {
  auto& u = s.update;
  add_grant(command, "--publish", "It may publish to these; * stands for any letters", u.grant);
  add_grant(command, "--consume", "It may consume as these groups, and browse", u.grant);
  add_grant(command, "--look", "It may audit and trace these, without bodies", u.grant);
  add_grant(command, "--manage", "It may make, change and delete these and their groups", u.grant);
  command.add_flag_callback(
      "--administer", [&u] { u.grant.emplace_back("administer"); }, "It may do everything");
  command.add_flag("--password", s.asks_password, "It logs in by a password, which is asked for");
  command.add_flag_callback(
      "--local", [&u] { u.is_local = true; },
      "The system user of that name is this user, on a node's machine");
  add_each(command, "--certificate",
           "It logs in by a certificate with this DNS name, e-mail address or URI",
           [&u](const std::string& name) { u.certify.push_back(name); })
      ->type_name("NAME");
  add_each(command, "--limit",
           "connections, partitions, or publish-bytes and deliver-bytes a second; 0: none; "
           "default: as each node has it",
           [&u](const std::string& text) { take_limit(u, text); })
      ->type_name("WHAT=N");
}

void add_withdrawing_options(CLI::App& command, user_update& u) {
  for (const std::string verb : {"publish", "consume", "look", "manage"})
    add_grant(command, "--no-" + verb, "Take this grant away", u.withdraw);
  command.add_flag_callback(
      "--no-administer", [&u] { u.withdraw.emplace_back("administer"); }, "Take this grant away");
  command.add_flag_callback(
      "--no-password", [&u] { u.password = ""; }, "It has no password any more");
  command.add_flag_callback(
      "--no-local", [&u] { u.is_local = false; }, "The system user needs a secret again");
  add_each(command, "--no-certificate", "This certificate is not this user any more",
           [&u](const std::string& name) { u.uncertify.push_back(name); })
      ->type_name("NAME");
}

struct user_command {
  const char *name, *about, *footer;
};

/// @param prepare sets the command's own values, before the command runs
CLI::App& add_changing(
    CLI::App& all, context& c, const user_settings_ptr& s, const user_command& what,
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

void add_user_commands(CLI::App& app, context& c) {
  auto& all = *app.add_subcommand("user", "Who may come, and what they may do");
  all.require_subcommand(1);
  all.footer(
      "The node's own system user needs no name, and may do everything; so may root over the "
      "service's socket.\nExample: waybill user add shop --publish 'orders*' --token");
  const auto s = std::make_shared<user_settings>();
  constexpr const char* ends_all =
      "All connections that it has now end: for a secret that was stolen";

  auto& add = add_changing(
      all, c, s,
      {"add", "Make a user",
       "Programs get a token, people a password. A token is printed once.\n"
       "Examples: waybill user add shop --publish 'orders*' --consume 'mails/*' --token\n"
       "          waybill user add anna --administer --password"});
  add_granting_options(add, *s);
  add.add_flag("--token", s->wants_token, "It logs in by a token, which is printed");
  add_token_options(add, *s);

  auto& set = add_changing(
      all, c, s,
      {"set", "Give a user more, or take something away",
       "What stands on a grant that is taken away ends within a second.\n"
       "Example: waybill user set shop --publish 'returns*' --limit publish-bytes=10MiB"});
  add_granting_options(set, *s);
  add_withdrawing_options(set, s->update);
  set.add_flag("--end-connections", s->update.end_connections, ends_all);

  auto& token = add_changing(all, c, s,
                             {"token", "Give a user a further token",
                              "Roll it out, see with `waybill user show` that the old one is not "
                              "used any more, and revoke "
                              "that.\nExample: waybill user token shop --name ci --expires 90d"},
                             [](user_settings& to) { to.wants_token = true; });
  token.add_option("--name", s->token.name, "By which it is shown and revoked")
      ->type_name("NAME")
      ->check(name_of_something());
  add_token_options(token, *s);

  add_changing(
      all, c, s,
      {"revoke", "End a token, and its connections", "Example: waybill user revoke shop ci"})
      .add_option("TOKEN", s->update.revoke, "Its name, as waybill user show has it")
      ->required()
      ->check(name_of_something());
  add_changing(
      all, c, s,
      {"password", "Give a user another password; asks",
       "In a script it is the first line of standard input. Tokens of `waybill login` stay "
       "until they end or are revoked.\nExample: waybill user password anna"},
      [](user_settings& to) { to.asks_password = true; })
      .add_flag("--end-connections", s->update.end_connections, ends_all);
  add_changing(all, c, s,
               {"remove", "Remove a user, and end its connections; asks",
                "Example: waybill user remove anonymous"})
      .add_flag("-y,--yes", s->yes, "Do not ask");
  add_user_views(all, c);
}

} // namespace waybill::cli
