// `waybill node`: list, drain, remove, activate, ban.
#include "actors/rules/replication/upgrade.hpp"
#include "apps/waybill/common/output.hpp"
#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/group/backlog.hpp"
#include "apps/waybill/node/node_can_stop.hpp"
#include "apps/waybill/node/partition_moves.hpp"
#include "config/wrap.hpp"
#include "net/admin/cluster.hpp"
#include "net/admin/placement.hpp"
#include "net/admin/requests.hpp"
#include "net/admin/upgrading.hpp"

namespace waybill::cli {

namespace {

/// Empty unless an upgrade is unfinished.
std::string upgrade_note(const std::vector<node_info>& nodes) {
  const auto version = admin::cluster_version_of(nodes);
  if (const auto why = admin::why_too_old(nodes))
    return "\n" + paragraph(sentence(why->detail));
  if (version == 0 || version >= upgrade_target(admin::running_versions(nodes)))
    return {};
  std::vector<std::string> changed;
  for (const auto& each : nodes)
    if (each.format > format_for_version(version))
      changed.push_back(each.name);
  return "\nThe cluster is not finalized (cluster version " + std::to_string(version) +
         ").\nWhen every node is upgraded, run `waybill cluster finalize`.\n" +
         (changed.empty() ? ""
                          : "These nodes cannot be downgraded: " + joined(changed, ", ") + ".\n");
}

status list_nodes(context& c) {
  client depot = c.connect();
  const auto listed = depot.list_nodes();
  const auto nodes = loads_of(listed, depot.list_topics());
  table t{{{"NODE"},
           {"CLIENTS"},
           {"RACK"},
           {"UPTIME", align::right},
           {"LEADERS", align::right},
           {"REPLICAS", align::right},
           {"RELEASE"},
           {"STATE"}}};
  std::string lines;
  for (const auto& each : nodes) {
    lines += json_line(node_json(each));
    const auto& n = each.node;
    t.add({n.name, n.clients.empty() ? "-" : n.clients, n.rack.empty() ? "-" : n.rack,
           age_text(n.started), grouped(each.leaders), grouped(each.replicas),
           n.release.empty() ? "-" : n.release, state_text(each)});
  }
  print(c.json_wanted ? lines : t.text() + upgrade_note(listed));
  return status::done;
}

status drain(context& c, const drain_wish& s) {
  client depot = c.connect();
  const auto done = drain_node(depot, s, shown_moves{c}.hooks());
  const std::uint64_t moved = done["partitions"];
  answer(c, done,
         "Node " + s.node + " has no replicas any more (" + counted(moved, "partition") +
             " moved), and gets no new ones. To retire it, run `waybill node remove " + s.node +
             "`.\n");
  return status::done;
}

status remove(context& c, const drain_wish& options) {
  client cluster = c.connect();
  const auto done = remove_node(cluster, options, shown_moves{c}.hooks());
  const std::uint64_t moved = done["partitions"];
  answer(c, done,
         "Node " + options.node + " is removed (" + counted(moved, "partition") +
             " moved): you can now shut it down permanently.\n");
  return status::done;
}

void add_retiring_commands(command_spec& all, context& c) {
  auto s = std::make_shared<drain_wish>();
  auto* empty = all.add_subcommand("drain", "Move all replicas of a node to other nodes");
  empty->add_option("NODE", s->node, "The node's name")->required();
  add_arguments(*empty, drain_arguments(*s));
  empty->footer("Leadership and replicas move to other nodes while clients keep working. The node "
                "gets no new replicas until `waybill node activate` cancels the drain.\n"
                "Example: waybill node drain 3");
  empty->callback([s, &c] { c.run = [s, &c] { return drain(c, *s); }; });

  auto* retire = all.add_subcommand("remove", "Drain a node, and then forget it");
  retire->add_option("NODE", s->node, "The node's name")->required();
  add_arguments(*retire, drain_arguments(*s));
  retire->footer("Works for a node that is down too. It is refused if the node may have the last "
                 "replica of a partition. Afterwards nothing waits for the node, and no alarm "
                 "names it. If the command is interrupted, run it again.\n"
                 "Example: waybill node remove 3");
  retire->callback([s, &c] { c.run = [s, &c] { return remove(c, *s); }; });

  auto* back = all.add_subcommand("activate", "Cancel the drain or the removal of a node");
  back->add_option("NODE", s->node, "The node's name")->required();
  back->footer("The node can get replicas again; `waybill rebalance` gives it its share. A removed "
               "node must be running.\n"
               "Example: waybill node activate 3");
  back->callback([s, &c] {
    c.run = [s, &c] {
      client cluster = c.connect();
      answer(c, activate_node(cluster, s->node),
             "Node " + s->node + " is active. `waybill rebalance` moves replicas to it.\n");
      return status::done;
    };
  });
}

void add_standing(command_spec& command, context& c, node_standing how) {
  auto node = std::make_shared<std::string>();
  command.add_option("NODE", *node, "The node's name")->required()->check(name_of_something());
  command.callback([node, &c, how] {
    c.run = [node, &c, how] {
      client depot = c.connect();
      answer(c, set_standing(depot, *node, how),
             "Node " + *node +
                 (how == node_standing::banned ? " is banned.\n" : " is not banned.\n"));
      return status::done;
    };
  });
}

} // namespace

void add_node_commands(command_spec& app, context& c) {
  auto& all = *app.add_subcommand("node", "List, drain, remove and ban the nodes of a cluster");
  all.require_subcommand(1);
  all.footer("Example: waybill node list");

  auto* every = all.add_subcommand(
      "list", "List nodes with their address, rack, uptime, leaders and replicas");
  every->footer("A node is down (`away` in JSON) if it has stopped, hangs, or is cut off from "
                "ZooKeeper. It is listed as long as it has replicas or is draining.\n"
                "Example: waybill node list --json");
  every->callback([&c] { c.run = [&c] { return list_nodes(c); }; });

  add_retiring_commands(all, c);
  add_can_stop_command(all, c);
  add_standing(*all.add_subcommand("ban", "Lock out a node whose key is compromised")
                    ->footer("All nodes close and refuse connections with it. Anyone who has its "
                             "TLS directory also has the ZooKeeper secret: see docs/security.md.\n"
                             "Example: waybill node ban depot-3"),
               c, node_standing::banned);
  add_standing(*all.add_subcommand("unban", "Allow a banned node to rejoin")
                    ->footer("Example: waybill node unban depot-3"),
               c, node_standing::welcome);
}

} // namespace waybill::cli
