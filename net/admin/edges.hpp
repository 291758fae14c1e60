// The edge counts of all nodes, summed up and as JSON: for the audit and for the console.
#pragma once

#include "net/admin/operation.hpp"

namespace waybill::admin {

/// Confirmed messages that were neither stored nor dropped by rule, on the nodes that gave counts.
[[nodiscard]] std::uint64_t missing_at_edges(const std::vector<node_edges>& nodes);

struct uncounted_node {
  std::string node, why;
};
struct edge_summary {
  std::uint64_t missing = 0;
  std::vector<std::pair<std::string, std::uint64_t>> dropped;
  std::vector<model::edge_report> nodes;
  std::vector<uncounted_node> not_counted;
  /// In the order of `dropped`, which they add up to.
  std::vector<std::pair<std::string, std::uint64_t>> restored{}, still_dropped{};
};
WAYBILL_HAS_TABLE(edge_summary);
[[nodiscard]] edge_summary summary_of(const std::vector<node_edges>& nodes);

} // namespace waybill::admin
