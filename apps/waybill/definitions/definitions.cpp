// `waybill definitions export` and `waybill apply`.
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "net/admin/definitions/apply.hpp"
#include "net/admin/definitions/document.hpp"
#include "net/admin/definitions/rabbitmq.hpp"

namespace waybill::cli {

namespace {

constexpr std::size_t unlisted_shown_max = 50;

struct apply_options {
  std::string file;
  std::string vhost;
  bool dry_run = false, yes = false, from_rabbitmq = false;
};

status print_definitions(context& c) {
  client cluster = c.connect();
  json all;
  {
    const progress shown{c.err, [] { return std::string{"Reading the definitions"}; }};
    all = export_definitions(cluster);
  }
  answer(c, all, all.dump(2) + "\n");
  return status::done;
}

std::string change_line(const planned_change& change) {
  return change_text(change) + (change.can_drop_messages ? " [can drop messages]\n" : "\n");
}

std::string plan_summary(const definitions_plan& plan, const apply_options& options) {
  const auto& unlisted = plan.unlisted;
  std::string text = plan.changes.empty()
                         ? "No changes: the cluster matches the file.\n"
                         : counted(plan.changes.size(), "change") +
                               (options.dry_run ? " would be made.\n" : " made.\n");
  if (!unlisted.empty())
    text += "\nNot in the file, and kept:\n";
  for (std::size_t i = 0; i < std::min(unlisted.size(), unlisted_shown_max); ++i)
    text += "  " + unlisted[i].kind + " " + printable(unlisted[i].name, 200) + "\n";
  if (unlisted.size() > unlisted_shown_max)
    text +=
        "  and " + grouped(unlisted.size() - unlisted_shown_max) + " more, which --json lists\n";
  return text;
}

std::string skipped_summary(const std::vector<skipped_object>& all) {
  std::string text = all.empty() ? "" : "\nNot taken from RabbitMQ:\n";
  for (const auto& each : all)
    text += "  " + skipped_text(each) + "\n";
  return text;
}

rabbitmq_import read_file_to_apply(const apply_options& options) {
  if (!options.from_rabbitmq)
    return {read_definitions(options.file), {}};
  rabbitmq_import file;
  parse_file(options.file, [&](std::string_view bytes) {
    expect_rabbitmq_export(bytes);
    file = parse_rabbitmq_definitions(bytes, options.vhost.empty() ? std::nullopt
                                                                   : std::optional{options.vhost});
  });
  return file;
}

status apply_file(context& c, const apply_options& options) {
  const auto [wanted, skipped] = read_file_to_apply(options);
  client cluster = c.connect();
  const auto plan = make_plan(cluster, wanted, plan_scope::everything);
  check_conflicts(plan);
  const auto show = [&c](const planned_change& change) {
    if (!c.json_wanted)
      print(change_line(change));
  };
  if (options.dry_run) {
    for (const auto& each : plan.changes)
      show(each);
  } else {
    if (!options.yes)
      check_harmless(plan, "To continue, add --yes.");
    apply_plan(cluster, plan, show);
  }
  auto report = plan_json(plan, options.dry_run ? plan_state::shown : plan_state::applied);
  if (options.from_rabbitmq)
    report["skipped"] = skipped_json(skipped);
  answer(c, report, plan_summary(plan, options) + skipped_summary(skipped));
  return options.dry_run && !plan.changes.empty() ? status::failed : status::done;
}

} // namespace

void add_definition_commands(command_spec& app, context& c) {
  auto* group = app.add_subcommand("definitions", "Export topics, groups, users and AMQP routes");
  group->require_subcommand(1);
  group->footer("Example: waybill definitions export > waybill.json");
  auto* to_file = group->add_subcommand("export", "Print the definitions, for `waybill apply`");
  to_file->footer(
      "Prints the topics, groups and users, and AMQP's exchanges, queues and bindings, as JSON. "
      "Messages, passwords, tokens, the user anonymous and temporary queues are left out. Only an "
      "administrator gets all users.\n"
      "Example: waybill definitions export > waybill.json");
  to_file->callback([&c] { c.run = [&c] { return print_definitions(c); }; });

  auto options = std::make_shared<apply_options>();
  auto* command = app.add_subcommand("apply", "Create and change what a file of definitions lists");
  command->add_option("FILE", options->file, "As from `waybill definitions export`; - for stdin")
      ->required();
  command->add_flag("--dry-run", options->dry_run, "Show the differences, and change nothing");
  command->add_flag("-y,--yes", options->yes, "Allow changes that can drop messages");
  auto* from_rabbitmq =
      command->add_flag("--from-rabbitmq", options->from_rabbitmq,
                        "FILE has RabbitMQ's definitions; lists what cannot be taken");
  command->add_option("--vhost", options->vhost, "Where RabbitMQ's export of one virtual host goes")
      ->needs(from_rabbitmq);
  command->footer(
      "Nothing is ever deleted: what the cluster has beyond the file is listed. The whole file is "
      "checked before the first change. If the command fails midway, run it again. "
      "docs/definitions.md describes the file.\n\n"
      "Exit status: 0 the cluster matches the file; 1 failure, or --dry-run has found "
      "differences.\n"
      "Example: waybill apply waybill.json --dry-run");
  command->callback([options, &c] { c.run = [options, &c] { return apply_file(c, *options); }; });
}

} // namespace waybill::cli
