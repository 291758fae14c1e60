// Works out from the lists of nodes and topics which replicas lie where.
#include "net/admin/placement.hpp"

#include "net/admin/text.hpp"
#include "net/client/ask.hpp"

#include <algorithm>
#include <map>

namespace waybill::admin {

namespace {

constexpr int removal_tries_max = 5;
constexpr milliseconds removal_retry_interval{200};

/// Nothing is moved unless everything can be moved.
void check_drained(const std::string& topic, const partition_info& before,
                   const replica_nodes& after, const drain_wish& s) {
  if (after.size() == before.replicas.size())
    return;
  const auto least = std::max(before.min_in_sync, 1u);
  const auto why =
      partition_text(topic, before.number) +
      " already has a replica on every live node, so no node can take over the one on node " +
      s.node + ": start another node first";
  if (after.size() < least)
    throw client_error{{ec::limit_reached, why + "; with " + counted(after.size(), "replica") +
                                               " it could not confirm messages (it needs " +
                                               std::to_string(least) + ")"}};
  if (!s.fewer)
    throw client_error{
        {ec::limit_reached, why + ", or run with one replica fewer (--fewer-replicas)"}};
}

/// Without a leader nothing can be copied, and the node may have what no other has.
void check_has_leader(const std::string& topic, const partition_info& p, const std::string& node) {
  const auto name = partition_text(topic, p.number);
  if (p.state == "leading" || !(contains(p.in_sync, node) || p.replicas.size() == 1))
    return;
  throw client_error{
      {ec::not_allowed, "Node " + node + " may have the last replica of " + name +
                            ", which has no leader: start the node. To give up its messages, "
                            "delete the topic or run `waybill partition force-leader` first."}};
}

void set_membership(admin_api& cluster, const std::string& node, const char* state) {
  ask(cluster, model::set_membership_request{node, state});
}

struct activated_node {
  std::string_view node, membership;
};
WAYBILL_TABLE(activated_node, "NodeActivated", "",
              {WAYBILL_JSON(node, "node"), WAYBILL_JSON(membership, "membership")});

struct rebalance_plan {
  std::vector<partition_move> moves;
};
WAYBILL_TABLE(rebalance_plan, "RebalancePlan", "", {WAYBILL_JSON(moves, "moves")});

struct moved_partitions {
  std::size_t partitions = 0;
};
WAYBILL_TABLE(moved_partitions, "Rebalanced", "", {WAYBILL_JSON(partitions, "partitions")});

struct drained_node {
  std::string_view node;
  std::size_t partitions = 0;
};
WAYBILL_TABLE(drained_node, "NodeDrained", "",
              {WAYBILL_JSON(node, "node"), WAYBILL_JSON(partitions, "partitions")});

} // namespace

std::string node_load::state() const {
  return node.clients.empty() && !node.reachable ? "away" : node.reachable ? "up" : "unreachable";
}

bool node_load::is_missed() const {
  return state() != "up" && (replicas + leaders > 0 || !node.is_leaving());
}

std::vector<node_load> loads_of(const std::vector<node_info>& nodes,
                                const std::vector<topic_info>& topics) {
  std::map<std::string, node_load> all;
  for (const auto& each : nodes)
    all[each.name].node = each;
  for (const auto& topic : topics)
    for (const auto& p : topic.partitions) {
      for (const auto& name : p.replicas)
        ++all[name].replicas;
      if (!p.leader.empty())
        ++all[p.leader].leaders;
    }
  std::vector<node_load> result;
  for (auto& [name, each] : all) {
    each.node.name = name;
    if (each.replicas > 0 || each.leaders > 0 || each.state() != "away" || each.node.is_leaving())
      result.push_back(std::move(each));
  }
  return result;
}

WAYBILL_TABLE(node_load, "", "",
              {
                  WAYBILL_JSON(node, "*").only("node"),
                  model::computed<&node_load::state>("state").one_of("up away unreachable"),
                  model::computed<&node_load::node>("*").only("clients nodes rack started"),
                  WAYBILL_JSON(leaders, "leaders"),
                  WAYBILL_JSON(replicas, "replicas"),
                  model::computed<&node_load::node>("*").except("node clients nodes rack started"),
              });

WAYBILL_TABLE(partition_move, "", "",
              {
                  WAYBILL_JSON(topic, "topic"),
                  WAYBILL_JSON(partition, "partition"),
                  WAYBILL_JSON(nodes, "replicas"),
              });

void add_placement_schemas(schema_set& to) {
  to.add<rebalance_plan, moved_partitions, drained_node, activated_node>();
}

json node_json(const node_load& load) { return json_of(load); }

std::vector<replica_nodes> placed::replicas() const {
  std::vector<replica_nodes> result;
  result.reserve(partitions.size());
  for (const auto& [topic, p] : partitions)
    result.push_back(p.replicas);
  return result;
}

placed placed_partitions(const std::vector<topic_info>& topics) {
  placed result;
  for (const auto& topic : topics)
    for (const auto& p : topic.partitions) {
      if (p.replicas.empty())
        throw client_error{{ec::partition_offline, "Cannot currently determine which nodes have " +
                                                       partition_text(topic.name, p.number) + ": " +
                                                       p.detail}};
      result.partitions.emplace_back(topic.name, p);
      result.wanted.push_back(std::max<std::size_t>(p.replicas.size(), topic.replicas));
    }
  return result;
}

std::vector<roomy_node> roomy(const std::vector<node_info>& nodes) {
  const auto live = live_nodes(nodes);
  std::vector<roomy_node> result;
  for (const auto& each : nodes)
    if (live.contains(each.name) && !each.is_leaving())
      result.push_back({.name = each.name, .rack = each.rack});
  return result;
}

std::vector<partition_move> planned_moves(admin_api& depot) {
  const auto nodes = depot.list_nodes();
  const auto placed = placed_partitions(depot.list_topics());
  const auto live = live_nodes(nodes);
  const auto after =
      spread_evenly(roomy(nodes), spread_to(placed.wanted, roomy(nodes), placed.replicas()));
  std::vector<partition_move> moves;
  for (std::size_t i = 0; i < after.size(); ++i) {
    const auto& [topic, before] = placed.partitions[i];
    partition_move move{topic, before.number, after[i]};
    if (move.nodes != before.replicas || !missing(move, before, live).empty())
      moves.push_back(std::move(move));
  }
  return moves;
}

json plan_json(const std::vector<partition_move>& moves) { return json_of(rebalance_plan{moves}); }

json rebalance(admin_api& depot, std::optional<milliseconds> within, const moving_hooks& hooks) {
  const auto plan = [&depot] { return planned_moves(depot); };
  return json_of(moved_partitions{carry_out_all(depot, plan, within, hooks)});
}

std::vector<partition_move> moves_off(admin_api& depot, const drain_wish& s) {
  const auto nodes = depot.list_nodes();
  const auto placed = placed_partitions(depot.list_topics_with_trash());
  const auto after = spread_without(s.node, roomy(nodes), placed.replicas());
  bool is_known = std::ranges::find(nodes, s.node, &node_info::name) != nodes.end();
  std::vector<partition_move> moves;
  for (std::size_t i = 0; i < after.size(); ++i) {
    const auto& [topic, before] = placed.partitions[i];
    if (!contains(before.replicas, s.node) && !contains(before.in_sync, s.node) &&
        before.leader != s.node)
      continue;
    is_known = true;
    check_drained(topic, before, after[i], s);
    moves.push_back({topic, before.number, after[i]});
  }
  if (!is_known)
    throw client_error{{ec::not_found, "The cluster has no node \"" + s.node +
                                           "\"; `waybill node list` shows its nodes."}};
  return moves;
}

json drain_node(admin_api& depot, const drain_wish& s, const moving_hooks& hooks) {
  const auto plan = [&] { return moves_off(depot, s); };
  static_cast<void>(plan()); // a drain that is refused changes nothing
  const auto nodes = depot.list_nodes();
  const auto found = std::ranges::find(nodes, s.node, &node_info::name);
  if (found == nodes.end() || !found->is_leaving())
    set_membership(depot, s.node, "draining");
  return json_of(drained_node{s.node, carry_out_all(depot, plan, s.within, hooks)});
}

json remove_node(admin_api& cluster, const drain_wish& s, const moving_hooks& hooks) {
  check_removable(cluster, s);
  const auto known = loads_of(cluster.list_nodes(), cluster.list_topics_with_trash());
  if (std::ranges::none_of(known, [&s](const auto& each) { return each.node.name == s.node; })) {
    set_membership(cluster, s.node, "removed"); // it may still count for majorities
    return json_of(drained_node{s.node, 0});
  }
  auto drained = drain_node(cluster, s, hooks);
  // A leader records the last change of its replicas a moment after it has made it.
  for (int tries = 1;; ++tries) {
    try {
      set_membership(cluster, s.node, "removed");
      return drained;
    } catch (const client_error& e) {
      if (e.code() != ec::not_allowed || tries == removal_tries_max || hooks.is_stopped())
        throw;
    }
    pause(removal_retry_interval, hooks.is_stopped);
    static_cast<void>(drain_node(cluster, s, hooks));
  }
}

void check_removable(admin_api& cluster, const drain_wish& s) {
  const auto nodes = cluster.list_nodes();
  const auto stays = [&s](const node_info& each) {
    return each.name != s.node && !each.is_leaving();
  };
  if (std::ranges::none_of(nodes, stays))
    throw client_error{
        {ec::not_allowed,
         "Node " + s.node + " cannot be removed: the cluster has no other active node."}};
  for (const auto& [topic, p] : placed_partitions(cluster.list_topics_with_trash()).partitions)
    if (contains(p.replicas, s.node) || contains(p.in_sync, s.node))
      check_has_leader(topic, p, s.node);
}

json activate_node(admin_api& cluster, const std::string& node) {
  const auto nodes = loads_of(cluster.list_nodes(), cluster.list_topics());
  if (std::ranges::none_of(nodes,
                           [&node](const node_load& each) { return each.node.name == node; }))
    throw client_error{{ec::not_found, "The cluster has no node \"" + node +
                                           "\". Start a removed node before you activate it."}};
  set_membership(cluster, node, "active");
  return json_of(activated_node{node, "active"});
}

} // namespace waybill::admin
