// The metrics of one topic's partitions as one text: the answer of `/metrics/partitions`. They have
// their own page because a topic may have thousands of partitions.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/metrics_text.hpp"

#include <string>
#include <string_view>

namespace waybill {

/// Covers the partitions that this node leads; without any, the page has only the metrics' names.
/// Reads only the board.
[[nodiscard]] std::string partitions_page(const figures_board& board, std::string_view topic,
                                          text_form form);

} // namespace waybill
