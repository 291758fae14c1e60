// The AMQP connections of all nodes that respond, and their channels.
#include "actors/figures/client_lists.hpp"
#include "net/admin/clients.hpp"
#include "net/api/management/rows.hpp"
#include "net/frontend/request_dispatcher.hpp"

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

/// A monitor sees all connections, and others their own. None: a node has too many to list.
std::optional<std::vector<amqp_client>> find_amqp_clients(const request& asked) {
  const bool monitors = allows(asked.by.grants(), need{need::kind::oversee});
  const bool administers = allows(asked.by.grants(), need{});
  // This tells the node which others there are.
  static_cast<void>(value_of(asked.node.requests->cluster_metrics(known_nodes_age_max)));
  const auto parts =
      value_of(asked.node.requests->ask_nodes({.topic = {},
                                               .group = {},
                                               .about = group_wish::subject::connections,
                                               .wants_channels = true}));
  std::vector<amqp_client> all;
  for (const auto& [node, part] : parts) {
    if (!part || !part->knows_closing) // an older release does not tell what is AMQP's
      continue;
    if (part->is_truncated)
      return std::nullopt;
    for (const auto& each : part->connections) {
      const bool is_own = each.user == asked.by.who().user;
      if (each.amqp && (monitors || is_own) &&
          asked.vhost.value_or(each.amqp->vhost) == each.amqp->vhost)
        all.push_back({node, each, administers || is_own});
    }
  }
  return all;
}

std::vector<amqp_client> amqp_clients(const request& asked) {
  if (asked.vhost)
    static_cast<void>(asked.definitions());
  auto all = find_amqp_clients(asked);
  if (!all) // monitors count the rows
    throw problem{{ec::limit_reached,
                   "a node has more than 20,000 AMQP connections or 100,000 channels: use "
                   "/metrics, or `waybill connection list --match`"}};
  return *std::move(all);
}

amqp_client named_client(const request& asked) {
  for (auto& each : amqp_clients(asked))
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
    return connection_json(named_client(asked));
  auto rows = json::array();
  for (const auto& each : amqp_clients(asked))
    rows.push_back(connection_json(each));
  return rows;
}

reply get_channels(const request& asked) {
  auto rows = json::array();
  for (const auto& each : amqp_clients(asked))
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
  add_channel_rows(rows, named_client(asked));
  return rows;
}

reply delete_connection(const request& asked) {
  asked.by.require(need{});
  const auto client = named_client(asked);
  admin::close_connection(asked.cluster(), {client.node, client.info.id, asked.given_reason});
  return {json(), 204};
}

json connection_totals(const request& asked) {
  const auto all = find_amqp_clients(asked);
  if (!all)
    return json::object();
  std::uint64_t channels = 0;
  for (const auto& each : *all)
    channels += each.amqp().channel_count;
  return {{"connections", all->size()}, {"channels", channels}};
}

} // namespace waybill::api::management
