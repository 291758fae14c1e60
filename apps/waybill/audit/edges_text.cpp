// Lays out the edge counts as tables, and words their faults.
#include "apps/waybill/audit/edges_text.hpp"

#include "apps/waybill/common/table.hpp"
#include "apps/waybill/common/text.hpp"
#include "net/admin/edges.hpp"

namespace waybill::cli {

namespace {

/// The rare terms go into words, since a column for each would not fit a terminal.
std::string other_edge_terms(const gateway_counts& g) {
  std::string text;
  for (const auto& [count, what] : {std::pair{g.fanout, "fanout"},
                                    {g.unconfirmed, "unconfirmed"},
                                    {g.unroutable, "unroutable"},
                                    {g.returned, "returned"},
                                    {g.queue_deleted, "queue deleted"},
                                    {g.missing(), "MISSING"}})
    if (count > 0)
      text += (text.empty() ? "" : ", ") + grouped(count) + " " + what;
  return text.empty() ? "-" : text;
}

} // namespace

std::string edge_tables(const std::vector<node_edges>& nodes) {
  table gateways{{{"NODE"},
                  {"PROTOCOL"},
                  {"CONFIRMED", align::right},
                  {"STORED", align::right},
                  {"BALANCES"},
                  {"OTHER"}}};
  for (const auto& each : nodes) {
    if (!each.counts)
      continue;
    const auto node = printable(each.node, 200);
    for (std::size_t i = 0; i < edge_protocol_names.size(); ++i)
      if (const auto& g = each.counts->gateways[i]; g != gateway_counts{})
        gateways.add({node, std::string{edge_protocol_names[i]}, grouped(g.confirmed),
                      grouped(g.stored), g.missing() == 0 ? "yes" : "NO", other_edge_terms(g)});
  }
  // One node may restore what another has dropped, so only the sums mean something.
  const auto sum = summary_of(nodes);
  table drops{{{"DROPPED AS"}, {"MESSAGES", align::right}, {"RESTORED", align::right}}};
  for (std::size_t i = 0; i < sum.dropped.size(); ++i)
    if (const auto& [reason, count] = sum.dropped[i]; count > 0)
      drops.add({reason, grouped(sum.still_dropped[i].second), grouped(sum.restored[i].second)});
  std::string text;
  for (const auto* each : {&gateways, &drops})
    if (!each->empty())
      text += each->text() + "\n";
  return text.empty() ? text : "All topics, since each node started:\n" + text;
}

std::string edge_faults(const std::vector<node_edges>& nodes) {
  std::string text;
  for (const auto& each : nodes) {
    const auto node = printable(each.node, 200);
    if (!each.counts) {
      text += "Could not compare what node " + node +
              " confirmed with what was stored: " + printable(each.why_unknown, 200) + ".\n";
      continue;
    }
    for (std::size_t i = 0; i < edge_protocol_names.size(); ++i)
      if (const auto missing = each.counts->gateways[i].missing(); missing > 0)
        text += "Fault in the " + std::string{edge_protocol_names[i]} + " gateway of node " + node +
                ": " + counted(missing, "message") + " confirmed and not stored, since " +
                iso_time(each.counts->since) + ".\n";
  }
  return text;
}

} // namespace waybill::cli
