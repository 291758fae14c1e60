// `waybill rebalance`: replicas and leaders evenly over the nodes.
#include "actors/rules/replication/spread.hpp"
#include "apps/waybill/placement.hpp"
#include "apps/waybill/text.hpp"

namespace waybill::cli {

namespace {

struct rebalance_settings {
  std::optional<milliseconds> within;
  bool dry = false;
};

/// Includes partitions where only the leader is wrong, or where a replica is on its way.
std::vector<partition_move> planned_moves(client& depot) {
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

status show_plan(context& c, client& depot) {
  json moves = json::array();
  std::string text;
  for (const auto& each : planned_moves(depot)) {
    moves.push_back(
        {{"topic", each.topic}, {"partition", each.partition}, {"replicas", each.nodes}});
    text += partition_text(each.topic, each.partition) + " to " + joined(each.nodes, ", ") + "\n";
  }
  const bool is_even = moves.empty();
  answer(c, {{"moves", std::move(moves)}}, is_even ? "Everything is where it should be.\n" : text);
  return status::done;
}

status rebalance(context& c, const rebalance_settings& s) {
  client depot = c.connect();
  if (s.dry)
    return show_plan(c, depot);
  const auto moved = carry_out_all(
      c, depot, [&] { return planned_moves(depot); }, s.within);
  answer(c, {{"partitions", moved}},
         moved == 0 ? "Everything is where it should be.\n"
                    : counted(moved, "partition") + " moved; leaders and replicas are even.\n");
  return status::done;
}

} // namespace

void add_rebalance_command(CLI::App& app, context& c) {
  auto* command = app.add_subcommand("rebalance", "Spread leaders and replicas evenly over nodes");
  auto s = std::make_shared<rebalance_settings>();
  command->add_flag("--dry-run", s->dry, "Only say what would move");
  add_within(*command, s->within);
  command->footer(
      "After a node has come, for instance. Partitions that have fewer replicas than were asked "
      "for get the\nothers, where there are nodes for them. Replicas go to nodes with fewer, and "
      "to racks that have none of\ntheir partition; leaders go to their preferred nodes, which "
      "they do by themselves after a while.\nClients go on meanwhile.\n"
      "Example: waybill rebalance --dry-run");
  command->callback([s, &c] { c.run = [s, &c] { return rebalance(c, *s); }; });
}

} // namespace waybill::cli
