// `waybill backup`: its options and help, and the commands `list` and `forget`.
#include "apps/waybill/backup/backup_run.hpp"
#include "apps/waybill/backup/backup_verify.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "net/admin/cluster.hpp"
#include "net/client/ask.hpp"
#include "net/model/backups.hpp"

namespace waybill::cli {

namespace {

constexpr const char* backup_run_explanation =
    R"(Examples:
  waybill backup run /backup/waybill
  waybill backup run /backup/waybill --follow --keep 4
  waybill backup run /backup/waybill --after-each \
    'rclone copyto "$WAYBILL_BACKUP_FILE" "s3:backups/$WAYBILL_BACKUP_PATH"'

Copies messages, acknowledgements, dead letters, producers' numbers, users and AMQP definitions from
a running cluster. The first run writes a base, which is a full backup; later runs add what is new.
An interrupted run is continued by the next one. Needs the grant `backup`.

The command of --after-each gets the file in WAYBILL_BACKUP_FILE, the directory in
WAYBILL_BACKUP_DIR, and the file's path below it in WAYBILL_BACKUP_PATH. Its output goes to
standard error. If it fails, it is run again later, and the backup does not count until it succeeds.

Exit status: 0 the backup has every message that was confirmed when the command started, or
--follow was stopped; 1 otherwise, such as when a partition has no leader for --timeout.)";

constexpr const char* backup_verify_explanation =
    R"(Examples:
  waybill backup verify /backup/waybill
  waybill backup verify /backup/waybill --receipts receipts.txt --quiet

Needs no cluster. Reads every file, follows each partition's chain of hashes, and audits its newest
state. Names each file that is missing, cut short, swapped or damaged. Verdicts for receipts:
  in-backup      exactly this message is in the backup
  settled        every group had settled it, or retention had removed it, before
                 the backup could read it; or it was compacted, and the backup
                 has the last message of its key
  not-in-backup  it is newer than the backup, or belongs to another cluster
  different      another entry is at its position
  no-receipt     the text is not a complete receipt

Exit status: 0 no file has a fault, a base is complete, and every receipt is in-backup or settled; 1
otherwise.)";

void add_backup_run(command_spec& all, context& c) {
  auto* command = all.add_subcommand("run", "Back up a running cluster into a directory");
  auto options = std::make_shared<backup_options>();
  command
      ->add_option("DIR", options->directory,
                   "The backup's directory; created if its parent exists")
      ->required();
  auto* follow = command->add_flag("-f,--follow", options->follow, "Keep running until stopped");
  add_duration(*command, "--every", options->every, "Write a file this often (10s)")->needs(follow);
  command->add_option("--after-each", options->after_each, "Shell command to run for each new file")
      ->type_name("COMMAND");
  add_duration(*command, "--after-each-timeout", options->after_each_timeout,
               "Kill that command after this long (1h)");
  add_duration(*command, "--base-every", options->base_every,
               "Start a new base when the current one is this old (7d)");
  command->add_flag("--new-base", options->new_base, "Start a new base now");
  command->add_option("--keep", options->keep, "Keep this many complete bases (default: all)")
      ->check(whole_number(1, 1'000'000));
  command
      ->add_option("--name", options->name,
                   "Name in `backup list`, metrics and alarms (default: the host and DIR)")
      ->check(name_of_something());
  add_duration(*command, "--late-after", options->late_after,
               "Raise backup-late if the backup gets older than this (26h; 5m with --follow; 0: "
               "never)");
  command->footer(backup_run_explanation);
  command->callback([options, &c] {
    c.run = [options, &c] {
      if (options->every && *options->every < milliseconds{100})
        throw usage_error{"--every must be at least 100ms."};
      if (options->base_every && *options->base_every < std::chrono::seconds{1})
        throw usage_error{"--base-every must be at least 1s; --new-base starts one base now."};
      return run_backup(c, *options);
    };
  });
}

void add_backup_verify(command_spec& all, context& c) {
  auto* command = all.add_subcommand("verify", "Check a backup, and look up receipts in it");
  auto options = std::make_shared<backup_verify_options>();
  command->add_option("DIR", options->directory, "The backup's directory, or one base in it")
      ->required();
  command
      ->add_option("--receipts", options->receipts,
                   "File with one receipt per line; - for standard input")
      ->type_name("FILE");
  command->add_flag("--quiet", options->quiet, "Of the receipts, print only those that fail");
  command->footer(backup_verify_explanation);
  command->callback(
      [options, &c] { c.run = [options, &c] { return verify_backup(c, *options); }; });
}

status show_backups(context& c) {
  client cluster = c.connect();
  const auto all = list_backups(cluster);
  json objects = json::array();
  table rows{{{"NAME", align::left, overlong::stays_whole},
              {"KIND"},
              {"COMPLETE UP TO", align::left, overlong::stays_whole},
              {"STATE"}}};
  for (const auto& each : all) {
    objects.push_back(backup_json(each));
    rows.add({each.name, each.is_standby ? "standby" : "backup", iso_time(each.reached),
              each.is_late                  ? "late"
              : each.reached == wall_time{} ? "incomplete"
                                            : "ok"});
  }
  answer(c, {{"backups", objects}},
         all.empty() ? "No backup or standby has reported to this cluster.\n" : rows.text());
  return status::done;
}

} // namespace

void add_backup_commands(command_spec& app, context& c) {
  auto* all = app.add_subcommand("backup", "Back up a running cluster, and verify backups");
  all->require_subcommand(1);
  all->footer("Example: waybill backup run /backup/waybill");
  add_backup_run(*all, c);
  add_backup_verify(*all, c);

  auto* list = all->add_subcommand("list", "List the backups and standbys that the cluster knows");
  list->footer("Example: waybill backup list");
  list->callback([&c] { c.run = [&c] { return show_backups(c); }; });

  auto* forget = all->add_subcommand("forget", "Remove a retired backup or standby from the list");
  auto name = std::make_shared<std::string>();
  forget->add_option("NAME", *name, "As `backup list` shows it")->required();
  forget->footer("Ends its alarms and metrics. Its files are not touched.\n"
                 "Example: waybill backup forget nightly");
  forget->callback([name, &c] {
    c.run = [name, &c] {
      client cluster = c.connect();
      ask(cluster, model::note_backup_request{{.name = *name, .forget = true}});
      answer(c, {{"name", *name}, {"forgotten", true}}, "Forgot " + *name + ".\n");
      return status::done;
    };
  });
}

} // namespace waybill::cli
