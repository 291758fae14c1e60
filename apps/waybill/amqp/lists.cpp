// Lists exchanges, queues and bindings.
#include "apps/waybill/amqp/commands.hpp"
#include "net/admin/amqp_queues.hpp"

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

std::vector<counted_amqp_queue> counted_if_possible(context& c, client& cluster,
                                                    const std::vector<amqp_queue_info>& queues) {
  try {
    return count_queues(cluster, queues);
  } catch (const client_error& e) {
    c.err.note("The counts are not known: " + sentence(e.what()));
  }
  std::vector<counted_amqp_queue> all;
  all.reserve(queues.size());
  for (const auto& each : queues)
    all.push_back({each});
  return all;
}

status show_queues(context& c, const amqp_selection& only) {
  auto cluster = c.connect();
  const auto all = counted_if_possible(c, cluster, list_queues(cluster, only));
  table t{{{"QUEUE"},
           {"READY", align::right},
           {"UNACKED", align::right},
           {"CONSUMERS", align::right},
           {"DEAD", align::right, overlong::goes_on, true},
           {"BINDINGS", align::right},
           {"ARGUMENTS"}}};
  for (const auto& each : all) {
    const auto count = [&each](std::uint64_t amqp_queue_counts::*which) {
      return each.counts ? grouped((*each.counts).*which) : "-";
    };
    t.add({amqp_name_text(each.queue.name, each.queue.vhost), count(&amqp_queue_counts::ready),
           count(&amqp_queue_counts::unacked), count(&amqp_queue_counts::consumers),
           count(&amqp_queue_counts::dead), grouped(each.queue.bindings), declared_as(each.queue)});
  }
  return print_views(c, all, t.empty() ? "There are no queues.\n" : t.text());
}

std::string policies_text(const std::vector<amqp_policy_view>& policies) {
  if (policies.empty())
    return "No policy matches its name and type.\n";
  table t{{{"POLICY"}, {"PATTERN"}, {"PRIORITY", align::right}, {"APPLIES"}, {"DEFINITION"}}};
  for (const auto& each : policies)
    t.add({amqp_text(each.policy), amqp_text(each.pattern), std::to_string(each.priority),
           &each == policies.data() ? "yes" : "no", amqp_table_text(each.definition)});
  return t.text() + (policies.size() > 1 ? "Of the policies that match, the highest priority "
                                           "applies, and then the first name.\n"
                                         : "");
}

struct queue_choice {
  std::string name, vhost = "/";
};

status show_queue(context& c, const queue_choice& which) {
  auto cluster = c.connect();
  const auto details = describe_queue(cluster, which.name, which.vhost);
  table bindings{{{"FROM EXCHANGE"}, {"ROUTING KEY"}, {"ARGUMENTS"}}};
  bindings.add({"(default)", amqp_text(which.name), "-"});
  for (const auto& each : details.bindings)
    bindings.add({amqp_text(each.source),
                  each.routing_key.empty() ? "(empty)" : amqp_text(each.routing_key),
                  amqp_table_text(each.arguments)});
  table settings{{{"SETTING"}, {"VALUE"}, {"FROM"}}};
  for (const auto& each : details.settings)
    settings.add({amqp_text(each.name), amqp_text(each.value), each.source});
  answer(c, json_of(details),
         "Queue " + amqp_name_text(which.name, which.vhost) + ": " + amqp_text(details.type) +
             (details.durable ? ", durable" : ", transient") +
             "\nFeatures: " + declared_as(details.queue) +
             (details.queue.exclusive ? "" : "\nTopic: " + amqp_text(details.queue.topic)) +
             "\n\n" + bindings.text() + "\n" +
             (settings.empty() ? ""
                               : settings.text() + "`waybill group set` overrides these; `waybill "
                                                   "group describe` shows the result.\n\n") +
             policies_text(details.policies));
  return status::done;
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
      *amqp.add_subcommand("queues", "List queues with their counts, bindings and arguments");
  add_arguments(queues, amqp_list_arguments(run_with_options(queues, c, show_queues)));
  queues.footer("A stream, a queue in memory and a queue without a leader have no counts.\n"
                "Example: waybill amqp queues --json");

  auto& queue = *amqp.add_subcommand(
      "describe", "Show a queue's bindings and settings, and which policy applies");
  auto& which = run_with_options(queue, c, show_queue);
  queue.add_option("QUEUE", which.name, "The queue's name")->required();
  queue.add_option("--vhost", which.vhost, "Its virtual host")
      ->type_name("VHOST")
      ->capture_default_str();
  queue.footer(
      "`waybill topic purge QUEUE` purges it.\nExample: waybill amqp describe mail:welcome");

  auto& bindings = *amqp.add_subcommand("bindings", "List bindings with their keys and arguments");
  add_arguments(bindings, list_bindings_arguments(run_with_options(bindings, c, show_bindings)));
  bindings.footer("The default exchange reaches every queue by its name, without a binding.\n"
                  "Example: waybill amqp bindings --source events");
}

} // namespace waybill::cli
