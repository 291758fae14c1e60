// Lists exchanges, queues and bindings.
#include "apps/waybill/amqp/commands.hpp"

namespace waybill::cli {

namespace {

constexpr std::size_t amqp_text_characters_max = 1'024;

status show_exchanges(context& c, const amqp_selection& only) {
  auto cluster = c.connect();
  const auto all = list_exchanges(cluster, only);
  table t{{{"EXCHANGE"}, {"TYPE"}, {"BINDINGS", align::right}, {"UNROUTABLE", align::right}}};
  for (const auto& each : all)
    t.add({amqp_name_text(each.name.empty() ? "(default)" : each.name, each.vhost),
           amqp_text(each.type), grouped(each.bindings), grouped(each.unroutable)});
  return print_views(
      c, all,
      t.empty()
          ? "There are no exchanges.\n"
          : t.text() + "\nUNROUTABLE counts only the node that answered, since it started.\n");
}

std::string declared_as(const amqp_queue_info& queue) {
  std::vector<std::string> words;
  if (queue.exclusive)
    words.emplace_back("exclusive");
  if (queue.auto_delete)
    words.emplace_back("auto-delete");
  if (!queue.arguments.empty())
    words.push_back(amqp_text(queue.arguments));
  if (!queue.policy.empty())
    words.push_back("policy " + amqp_text(queue.policy));
  return words.empty() ? "-" : joined(words, ", ");
}

status show_queues(context& c, const amqp_selection& only) {
  auto cluster = c.connect();
  const auto all = list_queues(cluster, only);
  table t{{{"QUEUE"},
           {"TOPIC", align::left, overlong::stays_whole},
           {"BINDINGS", align::right},
           {"ARGUMENTS"}}};
  for (const auto& each : all)
    t.add({amqp_name_text(each.name, each.vhost), amqp_text(each.topic), grouped(each.bindings),
           declared_as(each)});
  return print_views(c, all, t.empty() ? "There are no queues.\n" : t.text());
}

status show_bindings(context& c, const amqp_selection& only) {
  auto cluster = c.connect();
  const auto all = list_bindings(cluster, only);
  table t{{{"SOURCE"}, {"ROUTING KEY"}, {"DESTINATION"}, {"TYPE"}, {"ARGUMENTS"}}};
  for (const auto& each : all)
    t.add({amqp_name_text(each.source, each.vhost),
           each.routing_key.empty() ? "(empty)" : amqp_text(each.routing_key),
           amqp_text(each.destination), each.destination_type, amqp_table_text(each.arguments)});
  return print_views(c, all, t.empty() ? "There are no bindings.\n" : t.text());
}

} // namespace

std::string amqp_text(std::string_view bytes) { return printable(bytes, amqp_text_characters_max); }

std::string amqp_name_text(const std::string& name, const std::string& vhost) {
  return amqp_text(name) + (vhost == "/" ? "" : " in " + amqp_text(vhost));
}

std::string amqp_table_text(const raw_json& table) {
  if (table.value.is_null())
    return "(not UTF-8)";
  std::vector<std::string> words;
  for (const auto& each : table.value.items())
    words.push_back(
        each.key() + "=" +
        (each.value().is_string() ? each.value().get<std::string>() : each.value().dump()));
  return words.empty() ? "-" : amqp_text(joined(words, " "));
}

void add_amqp_list_commands(command_spec& amqp, context& c) {
  auto& exchanges = *amqp.add_subcommand(
      "exchanges", "List exchanges with their type, bindings and unroutable messages");
  add_arguments(exchanges, amqp_list_arguments(run_with_options(exchanges, c, show_exchanges)));
  exchanges.footer("UNROUTABLE counts the messages that this node has dropped since it started "
                   "because they matched no queue and were not mandatory.\n"
                   "Example: waybill amqp exchanges --json");

  auto& queues =
      *amqp.add_subcommand("queues", "List queues with their topic, bindings and arguments");
  add_arguments(queues, amqp_list_arguments(run_with_options(queues, c, show_queues)));
  queues.footer("A queue's messages are stored in its topic, for the group `queue`. `waybill "
                "group list` shows the lag.\n"
                "Example: waybill amqp queues --json");

  auto& bindings = *amqp.add_subcommand("bindings", "List bindings with their keys and arguments");
  add_arguments(bindings, list_bindings_arguments(run_with_options(bindings, c, show_bindings)));
  bindings.footer("The default exchange reaches every queue by its name, without a binding.\n"
                  "Example: waybill amqp bindings --source events");
}

} // namespace waybill::cli
