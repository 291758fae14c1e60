// The metrics of one topic's partitions as one text: what `/metrics/partitions` answers. They are
// apart from a node's, for a topic may have thousands of partitions.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/metrics_text.hpp"

#include <string>
#include <string_view>

namespace waybill {

/// Of the partitions that this node leads; without any it has the metrics' names alone. Reads the
/// board alone.
[[nodiscard]] std::string partitions_page(const figures_board& board, std::string_view topic,
                                          text_form form);

} // namespace waybill
