// `waybill node`: list, drain.
#include "actors/rules/replication/spread.hpp"
#include "apps/waybill/backlog.hpp"
#include "apps/waybill/output.hpp"
#include "apps/waybill/placement.hpp"
#include "apps/waybill/table.hpp"
#include "apps/waybill/text.hpp"

#include <algorithm>

namespace waybill::cli {

namespace {

struct node_settings {
  std::string node;
  bool fewer = false;
  std::optional<milliseconds> within;
};

status list_nodes(context& c) {
  client depot = c.connect();
  const auto nodes = loads_of(depot.list_nodes(), depot.list_topics());
  table t{{{"NODE"},
           {"CLIENTS"},
           {"RACK"},
           {"AGE", align::right},
           {"LEADERS", align::right},
           {"REPLICAS", align::right},
           {"STATE"}}};
  std::string lines;
  for (const auto& each : nodes) {
    lines += json_line(node_json(each));
    const auto& n = each.node;
    t.add({n.name, n.clients.empty() ? "-" : n.clients, n.rack.empty() ? "-" : n.rack,
           age_text(n.started), grouped(each.leaders), grouped(each.replicas), each.state()});
  }
  print(c.json_wanted ? lines : t.text());
  return status::done;
}

/// Nothing is moved unless everything can be moved.
void check(const std::string& topic, const partition_info& before, const replica_nodes& after,
           const node_settings& s) {
  if (after.size() == before.replicas.size())
    return;
  const auto least = std::max(before.min_in_sync, 1u);
  const auto why = partition_text(topic, before.number) +
                   " has a replica on every live node already, so that none can take the place of "
                   "the one on node " +
                   s.node + ": start another node first";
  if (after.size() < least)
    throw client_error{{ec::limit_reached, why + "; with " + counted(after.size(), "replica") +
                                               " nothing of it would be confirmed (it takes " +
                                               std::to_string(least) + ")"}};
  if (!s.fewer)
    throw client_error{{ec::limit_reached, why + ", or have it do with one replica fewer "
                                                 "(--fewer-replicas)"}};
}

/// The partitions that must go elsewhere, with their targets. Moves under way are included.
std::vector<partition_move> moves_off(client& depot, const node_settings& s) {
  const auto nodes = depot.list_nodes();
  const auto placed = placed_partitions(depot.list_topics());
  const auto after = spread_without(s.node, roomy(nodes), placed.replicas());
  bool is_known = std::ranges::find(nodes, s.node, &node_info::name) != nodes.end();
  std::vector<partition_move> moves;
  for (std::size_t i = 0; i < after.size(); ++i) {
    const auto& [topic, before] = placed.partitions[i];
    if (!contains(before.replicas, s.node) && !contains(before.in_sync, s.node) &&
        before.leader != s.node)
      continue;
    is_known = true;
    check(topic, before, after[i], s);
    moves.push_back({topic, before.number, after[i]});
  }
  if (!is_known)
    throw client_error{{ec::not_found, "The cluster has no node \"" + s.node +
                                           "\"; `waybill node list` shows its nodes."}};
  return moves;
}

status drain(context& c, const node_settings& s) {
  client depot = c.connect();
  const auto moved = carry_out_all(
      c, depot, [&] { return moves_off(depot, s); }, s.within);
  answer(c, {{"node", s.node}, {"partitions", moved}},
         "Node " + s.node + " has no replicas any more (" + counted(moved, "partition") +
             " went elsewhere): stop it for good.\n");
  return status::done;
}

void add_standing(CLI::App& command, context& c, node_standing how) {
  auto node = std::make_shared<std::string>();
  command.add_option("NODE", *node, "The node's name")->required()->check(name_of_something());
  command.callback([node, &c, how] {
    c.run = [node, &c, how] {
      c.connect().set_node_standing(*node, how);
      const bool is_banned = how == node_standing::banned;
      answer(c, {{"node", *node}, {"banned", is_banned}},
             "Node " + *node + (is_banned ? " is banned.\n" : " is not banned.\n"));
      return status::done;
    };
  });
}

} // namespace

void add_node_commands(CLI::App& app, context& c) {
  auto& all = *app.add_subcommand("node", "The nodes of a cluster; empty one before it goes");
  all.require_subcommand(1);
  all.footer("Example: waybill node list");
  auto s = std::make_shared<node_settings>();

  auto* every =
      all.add_subcommand("list", "Nodes: address, rack, how long they run, what they have");
  every->footer(
      "A node that is not in the cluster now is shown as long as it should have replicas.\n"
      "Example: waybill node list --json");
  every->callback([&c] { c.run = [&c] { return list_nodes(c); }; });

  auto* empty = all.add_subcommand("drain", "Move all that a node has to the others");
  empty->add_option("NODE", s->node, "The node's name")->required();
  empty->add_flag("--fewer-replicas", s->fewer,
                  "Where every other node has a replica already, do with one fewer, until a "
                  "rebalance finds a node for it");
  add_within(*empty, s->within);
  empty->footer("Its leaders hand over, its replicas go to other nodes, and clients go on "
                "meanwhile. Stop the node\nwhen the command returns: a topic that is made later "
                "may get replicas on it again.\n"
                "Example: waybill node drain 3");
  empty->callback([s, &c] { c.run = [s, &c] { return drain(c, *s); }; });

  add_standing(*all.add_subcommand("ban", "Shut a node out whose key is in the wrong hands")
                    ->footer("No node keeps or makes a link with it. Whoever has its folder has "
                             "ZooKeeper's secret too: see docs/security.md.\n"
                             "Example: waybill node ban depot-3"),
               c, node_standing::banned);
  add_standing(*all.add_subcommand("unban", "Let a node in again that was banned")
                    ->footer("Example: waybill node unban depot-3"),
               c, node_standing::welcome);
}

} // namespace waybill::cli
