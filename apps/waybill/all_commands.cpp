// The whole of `waybill` as the argument parser sees it: the global options, and every command. The
// manual pages and the shells' completion are written from the same tables.
#include "apps/waybill/command.hpp"
#include "apps/waybill/help.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/text.hpp"

namespace waybill::cli {

namespace {

constexpr const char* explanation =
    R"(A span of time is a number and its unit: 500ms, 30s, 5m, 2h, 1d; without a unit it is seconds.

A letter means the same in every command: -s the nodes, -g a group, -k a key, -p partitions, -n how many at
the most, -f go on with what comes, -y do not ask.

Exit status: 0 everything asked for was done; 1 failure (audit: the books do not balance, or were not all
audited; verify: a receipt is not in the log); 2 wrong usage; 3 publish gave up on messages, or copy
missed some; 4 alarms stand (alarms).
Example: waybill topic create orders --partitions 4)";

void add_access_options(CLI::App& app, client_options& to) {
  app.add_option("--user", to.user, "Who you are; not needed with a token or a certificate")
      ->type_name("NAME")
      ->envname("WAYBILL_USER");
  app.add_option("--secret-file", to.secret_file, "Has your token or password, in one line")
      ->type_name("FILE")
      ->envname("WAYBILL_SECRET_FILE");
  app.add_option("--ca", to.ca_file, "The CA of the nodes' certificates")
      ->type_name("FILE")
      ->envname("WAYBILL_CA");
  auto* own = app.add_option("--tls-certificate", to.certificate_file, "Log in by this certificate")
                  ->type_name("FILE");
  app.add_option("--tls-key", to.key_file, "Its key, if that is in another file")
      ->type_name("FILE")
      ->needs(own);
  auto* always = app.add_flag_callback(
      "--tls", [&to] { to.tls = tls_use::always; }, "Use TLS, also on this machine");
  app.add_flag_callback(
         "--plain", [&to] { to.tls = tls_use::never; }, "No TLS: for a network that is yours alone")
      ->excludes(always);
}

void add_global_options(CLI::App& app, context& c) {
  app.set_version_flag("-V,--version", "waybill " WAYBILL_VERSION, "Print the version and end");
  app.add_option(
         "-s,--server", c.servers,
         "Where the nodes are: HOST:PORT, several with commas between; without a port it is "
         "7411. Or a node's socket, as unix:/PATH or /PATH. Else WAYBILL_URL, where you have "
         "logged in, or this machine's node "
         "(127.0.0.1:7411)")
      ->type_name("HOST")
      ->envname("WAYBILL_SERVERS");
  add_access_options(app, c.as.given);
  add_duration(app, "--timeout", c.timeout,
               "How long to look for a node and to wait for an answer (30s, but 2s where nothing "
               "listens on this machine)");
  app.add_flag("--json", c.json_wanted,
               "JSON instead of text: one object for an answer, one a line for a stream; errors on "
               "standard error as {\"error\":{\"code\",\"detail\",\"retry\"}}");
}

/// @throws usage_error when there is no such command
const CLI::App& find_command(const CLI::App& app, const std::vector<std::string>& words) {
  const auto* found = &app;
  for (const auto& word : words) {
    const auto next =
        found->get_subcommands([&word](const CLI::App* each) { return each->get_name() == word; });
    if (next.empty())
      throw usage_error{"`" + printable(word, 80) + "` is no command of `" + full_name(*found) +
                        "`."};
    found = next.front();
  }
  return *found;
}

void add_help_command(CLI::App& app, context& c) {
  auto* command = app.add_subcommand("help", "What a command does, and its options");
  auto words = std::make_shared<std::vector<std::string>>();
  command->add_option("COMMAND", *words, "The command; nothing: all of them");
  command->footer("Example: waybill help topic create");
  command->callback([&app, &c, words] {
    c.run = [&app, words] {
      print(help_of(find_command(app, *words)));
      return status::done;
    };
  });
}

} // namespace

void add_all_commands(CLI::App& app, context& c) {
  app.formatter(std::make_shared<help_layout>()); // all commands inherit this layout
  app.footer(explanation);
  app.fallthrough(); // --server and --json may stand anywhere
  app.require_subcommand(1);
  add_global_options(app, c);
  add_topic_commands(app, c);
  add_publish_command(app, c);
  add_consume_command(app, c);
  add_browse_command(app, c);
  add_export_command(app, c);
  add_import_command(app, c);
  add_copy_command(app, c);
  add_group_commands(app, c);
  add_dlq_commands(app, c);
  add_relay_command(app, c);
  add_outbox_commands(app, c);
  add_inbox_commands(app, c);
  add_amqp_commands(app, c);
  add_audit_command(app, c);
  add_verify_command(app, c);
  add_lost_command(app, c);
  add_trace_command(app, c);
  add_alarms_command(app, c);
  add_bench_commands(app, c);
  add_user_commands(app, c);
  add_login_commands(app, c);
  add_certs_commands(app, c);
  add_node_commands(app, c);
  add_partition_commands(app, c);
  add_rebalance_command(app, c);
  add_cluster_commands(app, c);
  add_help_command(app, c);
}

} // namespace waybill::cli
