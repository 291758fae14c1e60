// The edge counts in the output of `waybill audit`.
#pragma once

#include "storage/model/edge_counts.hpp"

#include <string>
#include <vector>

namespace waybill::cli {

/// A table of the gateways that have had messages, and one of the drops. Empty if there are none.
[[nodiscard]] std::string edge_tables(const std::vector<node_edges>& nodes);
/// A line for each gateway that misses messages, and for each node that gave no counts.
[[nodiscard]] std::string edge_faults(const std::vector<node_edges>& nodes);

} // namespace waybill::cli
