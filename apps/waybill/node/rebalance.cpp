// `waybill rebalance`: replicas and leaders evenly over the nodes.
#include "apps/waybill/common/text.hpp"
#include "apps/waybill/node/partition_moves.hpp"
#include "net/admin/placement.hpp"
#include "net/admin/requests.hpp"

namespace waybill::cli {

namespace {

status show_plan(context& c, client& depot) {
  const auto moves = planned_moves(depot);
  std::string text;
  for (const auto& each : moves)
    text += partition_text(each.topic, each.partition) + " to " + joined(each.nodes, ", ") + "\n";
  answer(c, plan_json(moves), moves.empty() ? "The cluster is already balanced.\n" : text);
  return status::done;
}

status rebalance(context& c, const rebalance_request& s) {
  client depot = c.connect();
  for (const auto& each : depot.list_nodes())
    if (each.membership == "draining")
      c.err.note("Node " + each.name + " is draining, and gets no replicas until `waybill node " +
                 "activate " + each.name + "`.");
  if (s.dry_run)
    return show_plan(c, depot);
  const auto done = admin::rebalance(depot, s.within, shown_moves{c}.hooks());
  const std::uint64_t moved = done["partitions"];
  answer(c, done,
         moved == 0 ? "The cluster is already balanced.\n"
                    : counted(moved, "partition") + " moved; leaders and replicas are balanced.\n");
  return status::done;
}

} // namespace

void add_rebalance_command(command_spec& app, context& c) {
  auto* command = app.add_subcommand("rebalance", "Spread leaders and replicas evenly over nodes");
  auto s = std::make_shared<rebalance_request>();
  add_arguments(*command, rebalance_arguments(*s));
  command->footer(
      "Use this after adding a node, for example. Partitions with fewer replicas than configured "
      "get the missing ones, if there are enough nodes. Replicas move to nodes that have fewer, "
      "and to racks that have no replica of their partition. Leadership moves to the preferred "
      "nodes, which also happens automatically after a while. Clients keep working meanwhile.\n"
      "Example: waybill rebalance --dry-run");
  command->callback([s, &c] { c.run = [s, &c] { return rebalance(c, *s); }; });
}

} // namespace waybill::cli
