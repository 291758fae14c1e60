// Sums the edge counts over the nodes, and writes them as JSON.
#include "net/admin/edges.hpp"

#include <algorithm>

namespace waybill::admin {

WAYBILL_TABLE(uncounted_node, "", "", {WAYBILL_JSON(node, "node"), WAYBILL_JSON(why, "why")});

WAYBILL_TABLE(
    edge_summary, "Edges",
    "Messages that the nodes have confirmed, stored and dropped, since each node started",
    {
        WAYBILL_JSON(missing, "missing", "Confirmed, and neither stored nor dropped by rule"),
        WAYBILL_JSON(dropped, "dropped", "Messages by reason, counted once for each group")
            .one_of(model::drop_reasons),
        WAYBILL_JSON(nodes, "nodes"),
        WAYBILL_JSON(not_counted, "not_counted"),
        WAYBILL_JSON(restored, "restored", "Those of `dropped` that have come back from the trash")
            .one_of(model::drop_reasons),
        WAYBILL_JSON(still_dropped, "still_dropped", "The others").one_of(model::drop_reasons),
    });

std::uint64_t missing_at_edges(const std::vector<node_edges>& nodes) {
  std::uint64_t missing = 0;
  for (const auto& each : nodes)
    missing += each.counts ? each.counts->missing() : 0;
  return missing;
}

edge_summary summary_of(const std::vector<node_edges>& nodes) {
  edge_summary sum{missing_at_edges(nodes), {}, {}, {}};
  for (const auto reason : drop_reason_names)
    sum.dropped.emplace_back(reason, 0);
  sum.restored = sum.still_dropped = sum.dropped;
  for (const auto& each : nodes) {
    if (!each.counts) {
      sum.not_counted.push_back({each.node, each.why_unknown});
      continue;
    }
    for (std::size_t i = 0; i < sum.dropped.size(); ++i) {
      sum.dropped[i].second += each.counts->dropped[i];
      sum.restored[i].second += each.counts->restored[i];
    }
    sum.nodes.push_back(model::report_of(each));
  }
  for (std::size_t i = 0; i < sum.dropped.size(); ++i) {
    // The node that dropped them may have been restarted, or be silent.
    sum.restored[i].second = std::min(sum.restored[i].second, sum.dropped[i].second);
    sum.still_dropped[i].second = sum.dropped[i].second - sum.restored[i].second;
  }
  return sum;
}

} // namespace waybill::admin
