// The calls about connections and the members of Kafka's groups. Each node knows only its own.
#include "actors/admin/client_views.hpp"
#include "actors/admin/exchange.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/figures/figures_desk.hpp"
#include "actors/figures/kafka_metrics.hpp"

namespace waybill {

namespace {

constexpr milliseconds known_nodes_age_max{500};

void ask_all_nodes(const admin_exchange& exchange, group_wish request,
                   std::function<void(const group_parts&)> then) {
  const auto metrics =
      find_role<figures_desk_actor>(exchange.session().self->system(), role::figures_desk);
  const group_wish_ptr shared = std::make_shared<const group_wish>(std::move(request));
  // The first request tells the actor which nodes there are.
  exchange.await<picture_ptr>(
      exchange.request(metrics, atom::list_v, known_nodes_age_max),
      [exchange, metrics, shared, then = std::move(then)](const picture_ptr&) {
        exchange.await<group_parts>(exchange.request(metrics, atom::find_v, shared), then);
      });
}

failure unknown_node(const std::string& name) {
  return {ec::not_found, "there is no node \"" + name + "\"; `waybill node list` shows them"};
}

group_wish about_connections() {
  return {.topic = {}, .group = {}, .about = group_wish::subject::connections};
}

call_terms terms(const model::list_connections_request& /*request*/,
                 const admin_caller& /*caller*/) {
  return {.needs = {need{}}, .is_listing = true};
}
void serve(const model::list_connections_request& request,
           const admin_reply<model::connection_listing>& reply) {
  auto asked = about_connections();
  asked.pattern = request.pattern;
  ask_all_nodes(reply, std::move(asked), [&request, reply](const group_parts& parts) {
    if (!request.node.empty() && !parts.contains(request.node))
      return reply.refuse(unknown_node(request.node));
    model::connection_listing all;
    for (const auto& [node, part] : parts) {
      if (!request.node.empty() && node != request.node)
        continue;
      if (!part) {
        all.missing.push_back(node);
        continue;
      }
      all.is_truncated = all.is_truncated || part->is_truncated;
      for (const auto& each : part->connections)
        all.connections.push_back(listed_on(node, each));
    }
    reply.send(std::move(all));
  });
}

call_terms terms(const model::close_connection_request& request, const admin_caller& /*caller*/) {
  if (request.reason.size() > model::close_reason_bytes_max)
    return {.refusal = too_many("bytes of the reason", model::close_reason_bytes_max)};
  if (!is_valid_name(request.node))
    return {.refusal = failure{ec::bad_name, "this is not the name of a node"}};
  return {{need{}}, "connection close " + request.node + " " + std::to_string(request.id)};
}
void serve(const model::close_connection_request& request, const plain_reply& reply) {
  auto asked = about_connections();
  asked.close = {request.node, request.id,
                 request.reason.empty() ? "closed by an operator" : request.reason};
  ask_all_nodes(reply, std::move(asked), [&request, reply](const group_parts& parts) {
    const auto found = parts.find(request.node);
    if (found == parts.end())
      return reply.refuse(unknown_node(request.node));
    const auto node = "node " + request.node,
               connection = "connection " + std::to_string(request.id);
    const auto& part = found->second;
    if (!part)
      reply.fail({ec::timed_out, node + " does not respond"});
    else if (part->connections.empty())
      reply.refuse({ec::not_found,
                    node + " has no " + connection + "; `waybill connection list` shows them"});
    else if (!part->connections.front().can_close)
      reply.refuse({ec::bad_argument, connection + " is an HTTP request, which ends by itself"});
    else
      reply.send({});
  });
}

call_terms terms(const model::list_group_members_request& request, const admin_caller& /*caller*/) {
  return {{{need::kind::see_group, request.topic, request.group}}};
}
void serve(const model::list_group_members_request& request,
           const admin_reply<model::group_membership>& reply) {
  if (!is_valid_name(request.topic) || !is_valid_name(request.group)) // empty names would list all
    return reply.refuse({ec::bad_name, "these are not the names of a topic and a group"});
  group_wish asked{.topic = {},
                   .group = request.group,
                   .about = group_wish::subject::consumers,
                   .topic_name = request.topic};
  ask_all_nodes(reply, std::move(asked), [reply](const group_parts& parts) {
    const bool administers = reply.caller().may(need{});
    model::group_membership found;
    for (const auto& [node, part] : parts) {
      // After a change of coordinator, two nodes may list the members for a moment.
      if (!part || !found.members.empty())
        continue;
      for (const auto& each : part->consumers)
        if (!each.group_state.empty()) {
          const auto& client = each.connection;
          found.state = each.group_state;
          found.members.push_back({each.member_id, client.client, administers ? client.user : "",
                                   administers ? client.address : "", each.partitions});
        }
    }
    reply.send(std::move(found));
  });
}

call_terms terms(const model::list_kafka_ids_request& request, const admin_caller& /*caller*/) {
  if (request.groups.size() > model::kafka_ids_max)
    return {.refusal = too_many("groups", model::kafka_ids_max)};
  return {{{need::kind::know, request.topic}}};
}
void serve(const model::list_kafka_ids_request& request,
           const admin_reply<model::kafka_id_listing>& reply) {
  const auto& known = reply.node().figures->kafka->group_ids;
  model::kafka_id_listing found;
  for (const auto& group : request.groups)
    found.ids.push_back(reply.caller().may({need::kind::see_group, request.topic, group})
                            ? known.find(group).value_or("")
                            : "");
  reply.send(std::move(found));
}

} // namespace

std::span<const call_row> client_rows() {
  static constexpr std::array rows{
      row<model::list_connections_request, terms, serve>,
      row<model::close_connection_request, terms, serve>,
      row<model::list_group_members_request, terms, serve>,
      row<model::list_kafka_ids_request, terms, serve>,
  };
  return rows;
}

} // namespace waybill
