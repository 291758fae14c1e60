// The whole of `waybill` as the argument parser sees it: the global options, and every command. The
// manual pages and the shells' completion are written from the same tables.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/advice.hpp"
#include "apps/waybill/common/group_names.hpp"
#include "apps/waybill/common/help.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/queue_names.hpp"
#include "apps/waybill/common/text.hpp"

#include <algorithm>
#include <span>

namespace waybill::cli {

namespace {

constexpr const char* summary =
    "Waybill: publish, consume and manage messages that are never lost.";
constexpr const char* explanation =
    R"(A DURATION is a number with a unit: 500ms, 30s, 5m, 2h, 1d. A number without a unit means seconds. A
SIZE is a number of bytes, with an optional unit: 500000, 64KiB, 1.5GB.

Short options mean the same in every command: -s servers, -g group, -k key, -p partitions, -n
maximum count, -f follow, -y skip confirmation.

Exit status: 0 success; 1 failure (audit: the books do not balance, or were not all audited; verify:
a receipt is not in the log); 2 usage error; 3 some messages were given up, failed, left out or
left undecided; 4 alarms are active, or outbox status has found a problem.
Example: waybill topic create orders --partitions 4)";

void add_access_options(command_spec& app, client_options& to) {
  app.add_option("--user", to.user, "User name; not needed with a token or a certificate")
      ->type_name("NAME")
      ->envname("WAYBILL_USER");
  app.add_option("--secret-file", to.secret_file,
                 "File that contains your token or password on one line")
      ->type_name("FILE")
      ->envname("WAYBILL_SECRET_FILE");
  app.add_option("--ca", to.ca_file, "CA certificate for verifying the nodes")
      ->type_name("FILE")
      ->envname("WAYBILL_CA");
  auto* own = app.add_option("--tls-certificate", to.certificate_file,
                             "Log in with this client certificate")
                  ->type_name("FILE");
  app.add_option("--tls-key", to.key_file,
                 "The certificate's private key, if it is in a separate file")
      ->type_name("FILE")
      ->needs(own);
  auto* always = app.add_flag_callback(
      "--tls", [&to] { to.tls = tls_use::always; }, "Use TLS even for a node on this machine");
  app.add_flag_callback(
         "--plain", [&to] { to.tls = tls_use::never; },
         "Do not use TLS; only for a trusted private network")
      ->excludes(always);
}

void add_global_options(command_spec& app, context& c) {
  app.parser().set_version_flag("-V,--version", "waybill " WAYBILL_VERSION,
                                "Print the version and exit");
  app.add_option("-s,--server", c.servers,
                 "Nodes to connect to: comma-separated HOST:PORT (default port 7411), or a Unix "
                 "socket as unix:/PATH or /PATH. Defaults to WAYBILL_URL, then to the cluster you "
                 "are logged in to, then to 127.0.0.1:7411")
      ->type_name("HOST")
      ->envname("WAYBILL_SERVERS");
  add_access_options(app, c.as.given);
  add_duration(
      app, "--timeout", c.timeout,
      "Timeout for connecting and for each response (30s; 2s if nothing listens on this machine)");
  app.add_flag("--json", c.json_wanted,
               "Print JSON: one object per result, or one per line for a stream. Errors go to "
               "standard error as {\"error\":{\"code\",\"detail\",\"retry\"}}");
}

/// @throws usage_error when there is no such command
const CLI::App& find_command(const CLI::App& app, const std::vector<std::string>& words) {
  const auto* found = &app;
  for (const auto& word : words) {
    const auto next =
        found->get_subcommands([&word](const CLI::App* each) { return each->get_name() == word; });
    if (next.empty())
      throw usage_error{"`" + printable(word, 80) + "` is not a command of `" + full_name(*found) +
                        "`."};
    found = next.front();
  }
  return *found;
}

void add_help_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand("help", "Show the help for a command");
  auto words = std::make_shared<std::vector<std::string>>();
  command->add_option("COMMAND", *words, "The command; omit it to list all commands");
  command->footer("Example: waybill help topic create");
  command->callback([&app, &c, words] {
    c.run = [&app, words] {
      print(help_of(find_command(app.parser(), *words)));
      return status::done;
    };
  });
}

status run_command(context& c, const CLI::App& app) {
  try {
    if (c.named_topic)
      *c.named_topic = topic_meant(c, *c.named_topic);
    if (c.named_topic && c.named_group)
      *c.named_group = group_meant(c, *c.named_topic, *c.named_group);
    return c.run();
  } catch (const client_error& e) {
    const auto meant = what_was_meant(c, app, e.code());
    report_error(c, to_string(e.code()),
                 meant.empty() ? e.what() : sentence(e.what()) + " " + meant,
                 retry_can_help(e.code()));
    return e.code() == ec::bad_name ? status::usage : status::failed;
  } catch (const usage_error& e) {
    report_error(c, "usage", usage_text(app, e.what()), false);
    return status::usage;
  } catch (const output_error& e) {
    report_error(c, "output_failed", e.what(), false);
    return status::failed;
  } catch (const std::exception& e) {
    report_error(c, "internal", e.what(), false);
    return status::failed;
  }
}

bool json_in(int argc, char** argv) {
  return std::any_of(argv + 1, argv + argc,
                     [](const char* a) { return std::string_view{a} == "--json"; });
}

/// An unset variable of a shell gives `--name=`. The parser would turn a flag on, and give any
/// other option the next word.
void refuse_missing_values(std::span<char* const> words) {
  for (const std::string_view word : words) {
    if (word == "--")
      return;
    if (word.starts_with("--") && word.find('=') == word.size() - 1)
      throw option_error{printable(word, 80), "the value is missing"};
  }
}

} // namespace

std::unique_ptr<command_spec> all_commands(context& c) {
  auto program = std::make_unique<command_spec>("waybill", summary);
  auto& app = *program;
  app.parser().formatter(std::make_shared<help_layout>()); // all commands inherit this layout
  app.footer(explanation);
  app.parser().fallthrough(); // --server and --json may stand anywhere
  app.require_subcommand(1);
  add_global_options(app, c);
  const auto task = [&app, &c](const std::string& title,
                               std::initializer_list<void (*)(command_spec&, context&)> adders) {
    for (const auto add : adders)
      add(app, c);
    for (auto* const each : app.parser().get_subcommands([](const CLI::App*) { return true; }))
      if (each->get_group() == app.parser().get_group())
        each->group("Commands " + title);
  };
  task("to send and receive",
       {add_publish_command, add_consume_command, add_browse_command, add_transaction_commands});
  task("to define topics, groups and queues",
       {add_topic_commands, add_group_commands, add_amqp_commands, add_definition_commands});
  task("to watch and repair",
       {add_alarms_command, add_connection_commands, add_dlq_commands, add_trash_commands});
  task("to prove that nothing is missing",
       {add_audit_command, add_verify_command, add_trace_command, add_lost_command});
  task("to move and back up messages", {add_export_command, add_import_command, add_copy_command,
                                        add_backup_commands, add_restore_command});
  task("to work with a database", {add_relay_command, add_outbox_commands, add_inbox_commands});
  task("to control access", {add_user_commands, add_login_commands, add_certs_commands});
  task("to run a cluster",
       {add_cluster_commands, add_node_commands, add_partition_commands, add_rebalance_command});
  task("to measure and get help", {add_bench_commands, add_help_command});
  return program;
}

status run_command_line(context& c, int argc, char** argv) {
  const auto program = all_commands(c);
  auto& app = program->parser();
  try {
    app.parse(argc, argv);
    refuse_missing_values({argv + 1, argv + argc});
  } catch (const CLI::Success& e) { // --help, --version
    app.exit(e);
    return status::done;
  } catch (const std::runtime_error& e) { // of the parser, or an `option_error`
    c.json_wanted = json_in(argc, argv);
    report_error(c, "usage", parse_error_text(app, e.what()), false);
    return status::usage;
  }
  if (c.json_wanted)
    c.err.set_style(console::style::json);
  return run_command(c, app);
}

} // namespace waybill::cli
