// Gathers and prints what `waybill cluster status` shows.
#include "apps/waybill/cluster/status.hpp"

#include "apps/waybill/alarms/node_alarms.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/group/backlog.hpp"
#include "apps/waybill/node/partition_moves.hpp"
#include "config/wrap.hpp"
#include "net/admin/placement.hpp"

#include <algorithm>
#include <array>
#include <map>

namespace waybill::cli::cluster {

namespace {

constexpr std::size_t lines_max = 10; ///< of each list, so that all fits one screen

/// They are about one application's consumers or transactions, and the cluster works.
constexpr std::array<std::string_view, 10> consumer_alarms{
    "dead-letters-growing",  "group-stuck",   "group-held-back",   "group-expired",
    "consumer-silent",       "topic-growing", "queue-overflowing", "amqp-letters-waiting",
    "transaction-undecided", "inbox-holes"};

struct node_alarm {
  std::string node;
  alarm_info alarm;
};

struct findings {
  std::vector<node_load> nodes;
  std::size_t partitions = 0;
  /// Partitions with their topics' names. A waiting partition has a leader, but confirms nothing.
  std::vector<std::pair<std::string, partition_info>> offline, waiting, under_replicated;
  std::map<std::string, std::size_t> wanted; ///< replicas of each partition, by topic
  std::vector<node_alarm> alarms;
  std::vector<std::string> unheard;         ///< nodes that did not tell their alarms
  std::vector<std::string> unheard_reasons; ///< for each of those, its name and why

  [[nodiscard]] bool is_well() const {
    const auto is_harmless = [](const node_alarm& each) {
      return each.alarm.level == "notice" ||
             std::ranges::count(consumer_alarms, each.alarm.name) > 0;
    };
    return offline.empty() && waiting.empty() && under_replicated.empty() && unheard.empty() &&
           std::ranges::none_of(nodes, &node_load::is_missed) &&
           std::ranges::all_of(alarms, is_harmless);
  }
};

void add_alarms(const context& c, findings& found) {
  std::vector<node_info> nodes;
  for (const auto& each : found.nodes)
    nodes.push_back(each.node);
  for (auto& each : ask_for_alarms(nodes, c))
    if (!each.why.empty() && !each.node.is_leaving() &&
        (!each.node.clients.empty() || nodes.size() == 1)) {
      found.unheard.push_back(each.node.name);
      found.unheard_reasons.push_back(each.node.name + ": " + printable(each.why, 400));
    } else {
      for (auto& alarm : each.list.raised)
        found.alarms.push_back({each.node.name, std::move(alarm)});
    }
}

findings look(client& depot, const context& c) {
  findings found;
  const auto topics = depot.list_topics();
  found.nodes = loads_of(depot.list_nodes(), topics);
  for (const auto& topic : topics)
    for (const auto& p : topic.partitions) {
      ++found.partitions;
      auto& wanted = found.wanted[topic.name];
      wanted = std::max<std::size_t>({wanted, topic.replicas, p.replicas.size()});
      if (p.state != "leading")
        found.offline.emplace_back(topic.name, p);
      else if (p.waiting)
        found.waiting.emplace_back(topic.name, p);
      else if (p.in_sync.size() < std::max<std::size_t>(p.replicas.size(), topic.replicas))
        found.under_replicated.emplace_back(topic.name, p);
    }
  add_alarms(c, found);
  return found;
}

json partitions_json(const std::vector<std::pair<std::string, partition_info>>& partitions) {
  json list = json::array();
  for (const auto& [topic, p] : partitions)
    list.push_back({{"topic", topic},
                    {"partition", p.number},
                    {"leader", p.leader},
                    {"replicas", p.replicas},
                    {"in_sync", p.in_sync},
                    {"detail", p.detail}});
  return list;
}

json findings_json(const findings& found) {
  json nodes = json::array(), alarms = json::array();
  for (const auto& each : found.nodes)
    nodes.push_back(node_json(each));
  for (const auto& [node, alarm] : found.alarms)
    alarms.push_back({{"node", node},
                      {"alarm", alarm.name},
                      {"subject", alarm.subject},
                      {"level", alarm.level},
                      {"since", iso_time(alarm.since)},
                      {"detail", alarm.detail},
                      {"advice", alarm.advice}});
  return {{"well", found.is_well()},
          {"nodes", std::move(nodes)},
          {"partitions", found.partitions},
          {"waiting", partitions_json(found.waiting)},
          {"offline", partitions_json(found.offline)},
          {"under_replicated", partitions_json(found.under_replicated)},
          {"alarms", std::move(alarms)},
          {"unheard", found.unheard}};
}

/// A title with the count, and the first lines.
std::string section(const std::string& title, const std::vector<std::string>& lines) {
  if (lines.empty())
    return {};
  auto text = "\n" + title + ": " + grouped(lines.size()) + "\n";
  for (std::size_t i = 0; i < std::min(lines.size(), lines_max); ++i)
    text += "  " + wrapped(lines[i], 2, 4) + "\n";
  if (lines.size() > lines_max)
    text += "  and " + grouped(lines.size() - lines_max) + " more\n";
  return text;
}

std::string findings_text(const findings& found) {
  table nodes{{{"NODE"},
               {"STATE"},
               {"LEADERS", align::right},
               {"REPLICAS", align::right},
               {"CLIENTS"},
               {"UPTIME", align::right}}};
  for (const auto& each : found.nodes)
    nodes.add({each.node.name, state_text(each), grouped(each.leaders), grouped(each.replicas),
               each.node.clients.empty() ? "-" : each.node.clients, age_text(each.node.started)});
  std::vector<std::string> waiting, offline, small, alarms;
  for (const auto& [topic, p] : found.waiting)
    waiting.push_back(printable(p.detail, 400));
  for (const auto& [topic, p] : found.offline)
    offline.push_back(partition_text(topic, p.number) + ": " +
                      printable(p.detail.empty() ? p.state : p.detail, 400));
  for (const auto& [topic, p] : found.under_replicated)
    small.push_back(partition_text(topic, p.number) + ": " + std::to_string(p.in_sync.size()) +
                    " of " + std::to_string(found.wanted.at(topic)) + " replicas; they are on " +
                    joined(p.replicas, ", ") + ", in sync " + joined(p.in_sync, ", "));
  for (const auto& [node, alarm] : found.alarms)
    alarms.push_back("node " + node + ", " + alarm.level + ": " + alarm.name + " (" +
                     printable(subject_text(alarm.subject), 80) + ") " +
                     printable(alarm.detail, 200));
  return (found.is_well() ? "Healthy: " : "Unhealthy: ") + counted(found.nodes.size(), "node") +
         ", " + counted(found.partitions, "partition") + ".\n" +
         section("Partitions waiting for replicas", waiting) + "\n" + nodes.text() +
         section("Offline partitions", offline) + section("Under-replicated partitions", small) +
         section("Alarms", alarms) +
         section("Nodes that did not report their alarms", found.unheard_reasons);
}

status show(context& c) {
  client depot = c.connect();
  c.as.learn_from(depot);
  const auto found = look(depot, c);
  answer(c, findings_json(found), findings_text(found));
  return found.is_well() ? status::done : status::failed;
}

} // namespace

void add_status_command(command_spec& group, context& c) {
  auto* command = group.add_subcommand("status", "Show the health of a cluster");
  command->footer("Shows partitions waiting for replicas, the nodes and what they lead, offline "
                  "and under-replicated partitions, and the alarms of all reachable nodes. "
                  "Alarms about consumers are listed, but do not make the cluster unhealthy. "
                  "--server selects the cluster.\n"
                  "Exit status: 0 healthy; 1 unhealthy, or no node answers.\n"
                  "Example: waybill cluster status");
  command->callback([&c] { c.run = [&c] { return show(c); }; });
}

} // namespace waybill::cli::cluster
