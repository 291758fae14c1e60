// The edge counts of all nodes, summed up and as JSON: for the audit and for the console.
#pragma once

#include "net/admin/operation.hpp"

namespace waybill::admin {

/// Confirmed messages that were neither stored nor dropped by rule, on the nodes that gave counts.
[[nodiscard]] std::uint64_t missing_at_edges(const std::vector<node_edges>& nodes);
[[nodiscard]] json edges_json(const std::vector<node_edges>& nodes);

} // namespace waybill::admin
