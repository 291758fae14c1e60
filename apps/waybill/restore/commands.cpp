// The options of `waybill restore`.
#include "apps/waybill/restore/commands.hpp"

#include "config/amounts.hpp"

namespace waybill::cli {

namespace {

constexpr const char* restore_explanation =
    R"(Example:
  waybill restore /backup/waybill --into /var/lib/waybill
  waybill restore /backup/waybill --into spare --topic orders --until '2027-01-31 14:02'
  waybill restore --from-cluster main-1,main-2 --into /var/lib/waybill --follow

Writes a node's data directory, with messages, acks, attempts, dead letters, producers' numbers,
users and AMQP definitions. Receipts stay valid. Run it as the user that the node runs as. Then start
a single node on the directory, or a cluster with an empty coordinator.root followed by `waybill
cluster adopt`. A node refuses the directory until it is complete.

From an archive, the directory must be empty; an interrupted restore starts over. A TIME without a
zone is this machine's local time, and a DURATION means that long ago.

With --from-cluster it is a standby, which needs the grant `backup`, and resumes where it stopped.
With --follow it runs until Ctrl-C, and retries through outages. Without, it ends when it has exactly
what the source has: use that for a planned switch, after stopping the clients.

Use --set for the source's producers.* settings if they are above the defaults, and for storage.*.
Exit status: 0 the directory is complete, or --follow was stopped; 1 otherwise.)";

/// A limit that is a count, a size or a duration, as a node's configuration has it.
void set_limit(limits& bounds, const std::string& assignment) {
  const auto equals = assignment.find('=');
  const auto* const key = find_limit(assignment.substr(0, equals));
  if (!key || equals == std::string::npos)
    throw usage_error{"--set takes one of a node's limits, such as producers.age-max=30d, not `" +
                      printable(assignment, 80) + "`."};
  const auto text = assignment.substr(equals + 1);
  std::optional<limit_value> value;
  if (const auto size = parse_size(text);
      size.how == amount_is::fine && std::holds_alternative<std::uint64_t>(key->low))
    value = size.value;
  if (const auto span = parse_span(text);
      span.how == amount_is::fine && std::holds_alternative<milliseconds>(key->low))
    value = std::chrono::duration_cast<milliseconds>(span.value);
  if (!value || !key->in_range(*value))
    throw usage_error{std::string{key->key} + " must be between " + to_string(key->low) + " and " +
                      to_string(key->high) + ", not `" + printable(text, 80) + "`."};
  key->write(bounds, *value);
}

struct restore_arguments {
  restoring::restore_options options;
  std::optional<when> until;
  std::vector<std::string> settings;
};

status run_restore(context& c, restore_arguments given) {
  auto& options = given.options;
  if (options.archive.empty() == options.cluster.empty())
    throw usage_error{"Name either an archive, or a cluster with --from-cluster."};
  if (options.into.empty())
    throw usage_error{"--into needs the name of a directory."};
  for (const auto& each : given.settings)
    set_limit(options.bounds, each);
  if (given.until)
    options.until = std::holds_alternative<wall_time>(*given.until)
                        ? std::get<wall_time>(*given.until)
                        : this_moment() - std::get<milliseconds>(*given.until);
  return options.archive.empty() ? restoring::run_standby(c, options)
                                 : restoring::restore_archive(c, options);
}

} // namespace

void add_restore_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand(
      "restore", "Write a data directory from a backup, or keep one as a cluster's standby");
  auto s = std::make_shared<restore_arguments>();
  auto& options = s->options;
  command->add_option("ARCHIVE", options.archive,
                      "The directory of `waybill backup run`, or one base in it");
  command->add_option("--into", options.into, "The data directory to write")
      ->type_name("DIR")
      ->required();
  auto* cluster =
      command->add_option("--from-cluster", options.cluster, "Be a standby of these nodes")
          ->type_name("HOST");
  add_when(*command, "--until", s->until, "Restore the state as of this time")->excludes(cluster);
  command->add_option("--topic", options.topics, "Restore only this topic, even a deleted one")
      ->type_name("TOPIC")
      ->check(name_of_something())
      ->excludes(cluster);
  command
      ->add_flag("--partial", options.is_partial,
                 "Restore what there is if the backup is incomplete, or a file is faulty")
      ->excludes(cluster);
  auto* follow =
      command->add_flag("-f,--follow", options.follows, "Keep following the cluster until Ctrl-C")
          ->needs(cluster);
  command
      ->add_option("--name", options.name,
                   "The standby's name in the source's metrics (host and directory)")
      ->check(name_of_something())
      ->needs(follow);
  add_duration(*command, "--late-after", options.late_after,
               "The lag at which the source raises an alarm (1m)")
      ->needs(follow);
  command->add_option("--set", s->settings, "A limit, as in a node's configuration")
      ->type_name("KEY=VALUE");
  command->footer(restore_explanation);
  command->callback([s, &c] { c.run = [s, &c] { return run_restore(c, *s); }; });
}

} // namespace waybill::cli
