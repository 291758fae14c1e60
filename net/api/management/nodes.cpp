// Nodes and health checks. A check that fails answers 503, as RabbitMQ's do.
#include "net/admin/text.hpp"
#include "net/admin/when.hpp"
#include "net/api/management/handlers.hpp"
#include "net/api/overview/rows.hpp"
#include "tls/keys.hpp"

#include <charconv>

namespace waybill::api::management {

namespace {

constexpr milliseconds nodes_age_max{500};
constexpr std::string_view erlang_prefix = "rabbit@";

picture_ptr metrics_for(const request& asked) {
  return value_of(asked.node.requests->cluster_metrics(nodes_age_max));
}

bool has_alarm(const pictured_node& node, std::string_view name) {
  return !node.late.is_stale && std::ranges::count(node.news->raised, name, &alarm_copy::name) > 0;
}

/// The coordinator knows that it runs, and the answering node has no link to it.
bool is_cut_off(const pictured_node& node) {
  return !node.node.reachable && !node.node.record.clients.empty();
}

json node_json(const request& asked, const cluster_picture& all, const pictured_node& node) {
  auto cut_off = json::array();
  if (is_cut_off(node))
    cut_off.push_back(asked.node.name);
  for (const auto& each : all.nodes)
    if (node.node.name == asked.node.name && is_cut_off(each))
      cut_off.push_back(each.node.name);
  json row{{"name", node.node.name},
           {"type", "disc"},
           {"running", !node.late.is_stale},
           {"partitions", std::move(cut_off)}};
  if (node.late.is_stale)
    return row;
  const auto& facts = node.news->facts;
  row["mem_alarm"] = has_alarm(node, "memory-full");
  row["disk_free_alarm"] = has_alarm(node, "disk-full");
  if (facts.usage)
    row.update(
        json{{"mem_used", facts.usage->memory_bytes}, {"sockets_used", facts.usage->connections}});
  if (facts.memory_bytes_max > 0)
    row["mem_limit"] = facts.memory_bytes_max;
  if (facts.disk)
    row.update(json{{"disk_free", facts.disk->free_bytes},
                    {"disk_free_limit", facts.disk->free_min_bytes}});
  return row;
}

reply passed() { return json::object({{"status", "ok"}}); }

reply failed(const std::string& reason, const json& more) {
  json answer{{"status", "failed"}, {"reason", reason}};
  answer.update(more);
  return {std::move(answer), 503};
}

/// @param only empty: all nodes
reply check_resources(const request& asked, const std::string& only) {
  auto alarms = json::array();
  const auto all = metrics_for(asked);
  for (const auto& each : all->nodes)
    for (const auto& [name, resource] :
         {std::pair{"memory-full", "memory"}, std::pair{"disk-full", "disk"}})
      if ((only.empty() || each.node.name == only) && has_alarm(each, name))
        alarms.push_back(json{{"node", each.node.name}, {"resource", resource}});
  return alarms.empty() ? passed()
                        : failed("publishers are blocked by a resource alarm",
                                 json::object({{"alarms", alarms}}));
}

std::uint32_t number_in(const std::string& text) {
  std::uint32_t number = 0;
  const auto* const end = text.data() + text.size();
  if (const auto read = std::from_chars(text.data(), end, number);
      read.ec != std::errc{} || read.ptr != end || number > UINT16_MAX)
    throw bad_argument("`" + http::shown(text) + "` is not a number from 0 to 65535");
  return number;
}

} // namespace

reply get_nodes(const request& asked) {
  asked.by.require({need::kind::oversee});
  const auto all = metrics_for(asked);
  auto rows = json::array();
  for (const auto& each : all->nodes)
    if (!asked.name || *asked.name == each.node.name ||
        *asked.name == std::string{erlang_prefix} + each.node.name)
      rows.push_back(node_json(asked, *all, each));
  if (asked.name && rows.empty())
    throw problem{{ec::not_found,
                   "there is no node '" + http::shown(*asked.name) + "'; /api/nodes lists them"}};
  return asked.name ? rows.front() : rows;
}

json listeners_of(const node_parts& node) {
  auto rows = json::array();
  for (const auto& [protocol, port] : node.listeners)
    rows.push_back(json{{"node", node.name}, {"protocol", protocol}, {"port", port}});
  return rows;
}

reply check_alarms(const request& asked) { return check_resources(asked, {}); }
reply check_local_alarms(const request& asked) { return check_resources(asked, asked.node.name); }

reply check_quorum(const request& asked) {
  const auto verdict = judge_stop(asked.node.name, metrics_for(asked)->facts_for_stops());
  if (verdict.can_stop || !asked.node.is_clustered)
    return passed();
  const bool may_know_topics = allows(asked.by.grants(), need{need::kind::oversee});
  return failed(may_know_topics ? verdict.text : "partitions would stop without this node",
                json::object());
}

reply check_port(const request& asked) {
  const auto port = number_in(*asked.name);
  auto ports = json::array();
  for (const auto& [protocol, each] : asked.node.listeners) {
    if (each == port)
      return json{{"status", "ok"}, {"port", port}};
    ports.push_back(each);
  }
  return failed("No active listener", {{"missing", port}, {"ports", ports}});
}

reply check_protocol(const request& asked) {
  const auto& given = *asked.name;
  static const std::map<std::string, std::string> aliases{
      {"amqp091", "amqp"},   {"amqp0-9-1", "amqp"},  {"amqp0.9.1", "amqp"},
      {"amqps", "amqp/ssl"}, {"management", "http"}, {"ui", "http"}};
  auto wanted = given;
  std::ranges::transform(wanted, wanted.begin(), [](unsigned char c) { return std::tolower(c); });
  if (const auto alias = aliases.find(wanted); alias != aliases.end())
    wanted = alias->second;
  auto protocols = json::array();
  for (const auto& [each, port] : asked.node.listeners) {
    if (each == wanted)
      return json{{"status", "ok"}, {"protocol", given}};
    protocols.push_back(each);
  }
  return failed("No active listener", {{"missing", given}, {"protocols", protocols}});
}

reply check_certificates(const request& asked) {
  asked.by.require({need::kind::oversee});
  static constexpr std::pair<std::string_view, int> units[]{
      {"days", 1}, {"weeks", 7}, {"months", 30}, {"years", 365}};
  const auto* const unit =
      std::ranges::find(units, *asked.unit, &std::pair<std::string_view, int>::first);
  if (unit == std::end(units))
    throw bad_argument("the unit must be days, weeks, months or years");
  const auto until =
      admin::this_moment() + std::chrono::days{std::int64_t{unit->second} * number_in(*asked.name)};
  auto expiring = json::array();
  const auto keys = asked.node.keys->now();
  for (const auto& each : keys->needed)
    if (each.facts.ends <= until)
      expiring.push_back(json{{"node", asked.node.name},
                              {"certfile", each.file},
                              {"certfile_expires_on", iso_time(each.facts.ends)}});
  return expiring.empty() ? passed()
                          : failed("Certificates expiring", json::object({{"expired", expiring}}));
}

} // namespace waybill::api::management
