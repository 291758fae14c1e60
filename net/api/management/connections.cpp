// The AMQP connections of all nodes that respond, and their channels.
#include "net/admin/clients.hpp"
#include "net/api/management/rows.hpp"
#include "net/frontend/request_dispatcher.hpp"

#include <charconv>
#include <cmath>

namespace waybill::api::management {

namespace {

constexpr milliseconds known_nodes_age_max{500};

struct amqp_client {
  std::string node;
  connection_info info;
  bool shows_identity = false; ///< its user, address and name

  [[nodiscard]] const amqp_connection_info& amqp() const { return *info.amqp; }
  [[nodiscard]] std::string name() const { return std::to_string(info.id) + "@" + node; }
};

/// The answers of all nodes that respond. Monitors count the rows, so a list
/// that lacks some is an error.
result<group_parts> ask_responding_nodes(const request& asked, connection_detail detail,
                                         const std::string& user) {
  const auto known = value_of(asked.node.requests->cluster_metrics(known_nodes_age_max));
  auto parts = value_of(asked.node.requests->ask_nodes({.topic = {},
                                                        .group = {},
                                                        .about = group_wish::subject::connections,
                                                        .pattern = user,
                                                        .detail = detail}));
  for (const auto& each : known->nodes)
    if (const auto found = parts.find(each.node.name);
        found != parts.end() && !found->second && !each.late.is_stale)
      return failure{ec::overloaded, "node " + each.node.name +
                                         " has not listed its connections in time; try again"};
  std::erase_if(parts, [](const auto& each) { return !each.second; });
  if (std::ranges::any_of(parts, [](const auto& each) { return each.second->is_truncated; }))
    return failure{ec::limit_reached,
                   "a node has more than 20,000 AMQP connections or 100,000 channels: use "
                   "/metrics, or `waybill connection list --match`"};
  return parts;
}

/// A monitor sees all connections, and others their own.
std::vector<amqp_client> amqp_clients(const request& asked, connection_detail detail) {
  if (asked.vhost)
    static_cast<void>(asked.definitions());
  const auto& user = asked.by.who().user;
  const bool monitors = allows(asked.by.grants(), need{need::kind::oversee});
  const bool administers = allows(asked.by.grants(), need{});
  std::vector<amqp_client> all;
  for (const auto& [node, part] :
       value_of(ask_responding_nodes(asked, detail, monitors ? "" : user)))
    for (const auto& each : part->connections)
      if (each.amqp && (monitors || each.user == user) &&
          asked.vhost.value_or(each.amqp->vhost) == each.amqp->vhost)
        all.push_back({node, each, administers || each.user == user});
  return all;
}

amqp_client named_client(const request& asked, connection_detail detail) {
  for (auto& each : amqp_clients(asked, detail))
    if (each.name() == *asked.name)
      return std::move(each);
  throw no_such("connection", *asked.name);
}

json peer_json(const amqp_client& client) {
  json row = json::object({{"name", client.name()}});
  if (client.shows_identity)
    row.update(json{{"peer_host", client.info.address}, {"peer_port", client.info.port}});
  return row;
}

json connection_json(const amqp_client& client) {
  const auto& info = client.info;
  auto row = peer_json(client);
  row.update(json{{"node", client.node},
                  {"vhost", client.amqp().vhost},
                  {"state", client.amqp().is_blocked ? "blocked" : "running"},
                  {"type", "network"},
                  {"protocol", "AMQP 0-9-1"},
                  {"ssl", info.has_tls},
                  {"channels", client.amqp().channel_count},
                  {"connected_at", info.opened.time_since_epoch().count()}});
  const auto rate = [](double bytes) { return json::object({{"rate", std::round(bytes)}}); };
  if (info.traffic)
    row.update(json{{"recv_oct", info.traffic->received_bytes},
                    {"recv_oct_details", rate(info.traffic->receive_rate)},
                    {"send_oct", info.traffic->sent_bytes},
                    {"send_oct_details", rate(info.traffic->send_rate)}});
  if (!client.shows_identity)
    return row;
  row["user"] = info.user;
  row["client_properties"]["product"] = info.client.substr(info.client.find(' ') + 1);
  if (const auto& name = client.amqp().name; !name.empty()) {
    row["user_provided_name"] = name;
    row["client_properties"]["connection_name"] = name;
  }
  return row;
}

void add_channel_rows(json& rows, const amqp_client& client) {
  for (const auto& each : client.amqp().channels) {
    json row{{"name", client.name() + " (" + std::to_string(each.number) + ")"},
             {"number", each.number},
             {"node", client.node},
             {"vhost", client.amqp().vhost},
             {"state", client.amqp().is_blocked ? "flow" : "running"},
             {"connection_details", peer_json(client)},
             {"consumer_count", each.consumers},
             {"messages_unacknowledged", each.unacked},
             {"prefetch_count", each.prefetch},
             {"global_prefetch_count", each.shared_prefetch},
             {"confirm", each.confirms},
             {"transactional", each.is_transactional}};
    if (client.shows_identity)
      row["user"] = client.info.user;
    rows.push_back(std::move(row));
  }
}

} // namespace

reply get_connections(const request& asked) {
  if (asked.name)
    return connection_json(named_client(asked, connection_detail::amqp));
  auto rows = json::array();
  for (const auto& each : amqp_clients(asked, connection_detail::amqp))
    rows.push_back(connection_json(each));
  return rows;
}

reply get_channels(const request& asked) {
  auto rows = json::array();
  for (const auto& each : amqp_clients(asked, connection_detail::amqp_channels))
    if (!asked.name || asked.name->starts_with(each.name() + " "))
      add_channel_rows(rows, each);
  if (!asked.name)
    return rows;
  for (const auto& each : rows)
    if (each.at("name") == *asked.name)
      return each;
  throw no_such("channel", *asked.name);
}

reply get_connection_channels(const request& asked) {
  auto rows = json::array();
  add_channel_rows(rows, named_client(asked, connection_detail::amqp_channels));
  return rows;
}

reply delete_connection(const request& asked) {
  asked.by.require(need{});
  const std::string_view name = *asked.name;
  const auto at = std::min(name.find('@'), name.size());
  const auto node = name.substr(std::min(at + 1, name.size()));
  std::uint64_t id = 0;
  const auto read = std::from_chars(name.data(), name.data() + at, id);
  if (read.ec != std::errc{} || read.ptr != name.data() + at || !is_valid_name(node))
    throw no_such("connection", *asked.name);
  admin::close_connection(asked.cluster(), {std::string{node}, id, asked.given_reason});
  return {json(), 204};
}

json connection_totals(const request& asked) {
  if (!allows(asked.by.grants(), need{need::kind::oversee}))
    return json::object();
  const auto parts = ask_responding_nodes(asked, connection_detail::amqp_totals, "");
  if (!parts)
    return json::object();
  std::uint64_t connections = 0, channels = 0;
  for (const auto& [node, part] : *parts) {
    connections += part->amqp_connections;
    channels += part->amqp_channels;
  }
  return {{"connections", connections}, {"channels", channels}};
}

} // namespace waybill::api::management
