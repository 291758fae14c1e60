// `waybill login` and `logout`: a password once, and a token for the day.
#include "actors/rules/access/users.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/text.hpp"
#include "tls/authority.hpp"

namespace waybill::cli {

namespace {

constexpr std::size_t token_id_begins = 3, token_id_letters = 8;

status log_in(context& c, const std::string& servers) {
  auto& given = c.as.given;
  if (given.user.empty())
    throw usage_error{"Specify a user with --user NAME."};
  if (given.secret.empty() && given.secret_file.empty())
    given.secret = read_password("Password of " + given.user);
  if (!servers.empty())
    c.servers = servers;
  const auto ends = this_moment() + login_duration;
  client depot = c.connect();
  const auto cluster = depot.cluster();
  const auto name = std::string{command_login_prefix} + tls::random_text(login_name_letters);
  const auto made = depot.set_user(given.user, {.token = token_wish{name, login_duration}});
  keep_login({c.servers, given.user, made.token,
              given.ca_file.empty() ? "" : std::filesystem::absolute(given.ca_file).string(), ends,
              c.as.fingerprint(), cluster});
  std::vector<std::string> addresses;
  for (const auto& each : cluster.nodes)
    addresses.push_back(each.address);
  answer(c,
         {{"user", given.user},
          {"servers", c.servers},
          {"nodes", addresses},
          {"ends", iso_time(ends)}},
         "Logged in as " + given.user + " until " + iso_time(ends) + ".\nCommands go to " +
             c.servers + " until `waybill logout`.\n" +
             (addresses.size() < 2
                  ? ""
                  : "If it does not answer, they try " + joined(addresses, ", ") + ".\n"));
  return status::done;
}

status log_out(context& c) {
  const auto kept = read_login();
  auto outcome = status::done;
  if (kept && kept->ends > this_moment())
    try {
      c.servers = kept->servers;
      c.as.knows(kept->cluster);
      c.timeout = c.timeout.value_or(milliseconds{5'000});
      c.connect().set_user(kept->user,
                           {.revoke = kept->token.substr(token_id_begins, token_id_letters)});
    } catch (const client_error& e) {
      if (e.code() != ec::not_allowed) { // `not_allowed`: the token is void already
        report_error(c, to_string(e.code()),
                     "The token was removed here, but stays valid until " + iso_time(kept->ends) +
                         ": " + e.what(),
                     false);
        outcome = status::failed;
      }
    }
  std::filesystem::remove(login_file());
  answer(c, {{"logged_out", kept.has_value()}},
         kept ? "Logged out of " + kept->servers + ".\n" : "You were not logged in.\n");
  return outcome;
}

} // namespace

void add_login_commands(command_spec& app, context& c) {
  auto servers = std::make_shared<std::string>();
  auto* in = app.add_subcommand("login", "Log in with a password, for 12 hours");
  in->add_option("HOST", *servers, "Comma-separated HOST:PORT");
  in->footer("Prompts for the password; in a script, it is read from the first line of standard "
             "input. A token is saved in ~/.config/waybill. Commands without --server then use "
             "this node, or another node of its cluster if it does not answer.\n"
             "Example: waybill login depot-1:7411 --user anna --ca certs/ca.crt");
  in->callback([servers, &c] { c.run = [servers, &c] { return log_in(c, *servers); }; });

  auto* out = app.add_subcommand("logout", "Revoke and remove the token of `waybill login`");
  out->footer("Example: waybill logout");
  out->callback([&c] { c.run = [&c] { return log_out(c); }; });
}

} // namespace waybill::cli
