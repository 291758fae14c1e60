// `waybill amqp`: the exchanges and queues that AMQP clients have declared.
#include "apps/waybill/amqp/vhosts.hpp"
#include "apps/waybill/command.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/cluster.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

constexpr std::size_t amqp_name_characters_max = 255; ///< AMQP has no longer name
constexpr std::size_t amqp_arguments_characters_max = 1'000;

std::string vhost_suffix(const std::string& vhost) {
  return vhost == "/" ? "" : " in " + printable(vhost, amqp_name_characters_max);
}

status list_exchanges(context& c) {
  auto all = c.connect().describe_amqp().exchanges;
  std::ranges::sort(all, {}, [](const auto& each) { return std::tie(each.vhost, each.name); });
  table t{{{"EXCHANGE"}, {"TYPE"}, {"BINDINGS", align::right}, {"UNROUTABLE", align::right}}};
  std::string lines;
  for (const auto& each : all) {
    lines += json_line(exchange_json(each));
    t.add({(each.name.empty() ? "(default)" : printable(each.name, amqp_name_characters_max)) +
               vhost_suffix(each.vhost),
           printable(each.type, amqp_name_characters_max), grouped(each.bindings),
           grouped(each.unroutable)});
  }
  print(c.json_wanted ? lines
        : t.empty()
            ? "There are no exchanges.\n"
            : t.text() + "\nUNROUTABLE counts only the node that answered, since it started.\n");
  return status::done;
}

std::string declared_as(const amqp_queue_info& queue) {
  std::vector<std::string> words;
  if (queue.exclusive)
    words.emplace_back("exclusive");
  if (queue.auto_delete)
    words.emplace_back("auto-delete");
  if (!queue.arguments.empty())
    words.push_back(printable(queue.arguments, amqp_arguments_characters_max));
  if (!queue.policy.empty())
    words.push_back("policy " + printable(queue.policy, amqp_name_characters_max));
  return words.empty() ? "-" : joined(words, ", ");
}

status list_queues(context& c) {
  auto all = c.connect().describe_amqp().queues;
  std::ranges::sort(all, {}, [](const auto& each) { return std::tie(each.vhost, each.name); });
  table t{{{"QUEUE"},
           {"TOPIC", align::left, overlong::stays_whole},
           {"BINDINGS", align::right},
           {"ARGUMENTS"}}};
  std::string lines;
  for (const auto& each : all) {
    lines += json_line(queue_json(each));
    t.add({printable(each.name, amqp_name_characters_max) + vhost_suffix(each.vhost),
           printable(each.topic, amqp_name_characters_max), grouped(each.bindings),
           declared_as(each)});
  }
  print(c.json_wanted ? lines : t.empty() ? "There are no queues.\n" : t.text());
  return status::done;
}

} // namespace

void add_amqp_commands(command_spec& app, context& c) {
  auto& all = *app.add_subcommand(
      "amqp", "Manage virtual hosts and policies, and list exchanges and queues");
  all.require_subcommand(1);
  all.footer("Example: waybill amqp queues");

  auto* exchanges = all.add_subcommand(
      "exchanges", "List exchanges with their type, bindings and unroutable messages");
  exchanges->footer("UNROUTABLE counts the messages that this node has dropped since it started "
                    "because they matched no queue and were not mandatory.\n"
                    "Example: waybill amqp exchanges --json");
  exchanges->callback([&c] { c.run = [&c] { return list_exchanges(c); }; });

  auto* queues =
      all.add_subcommand("queues", "List queues with their topic, bindings and arguments");
  queues->footer("A queue's messages are stored in its topic, for the group `queue`. `waybill "
                 "group list` shows the lag.\n"
                 "Example: waybill amqp queues --json");
  queues->callback([&c] { c.run = [&c] { return list_queues(c); }; });
  add_vhost_commands(all, c);
  add_policy_commands(all, c);
}

} // namespace waybill::cli
