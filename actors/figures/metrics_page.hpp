// All metrics of a node as one text: the answer of `/metrics`. docs/monitoring.md lists them, and a
// test compares the two.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/metrics_text.hpp"
#include "actors/figures/topic_sums.hpp"
#include "actors/process_figures.hpp"
#include "config/limits.hpp"

#include <string>

namespace waybill {

/// The facts for the page that are not on the board.
struct metrics_frame {
  limits bounds;
  std::string version;
  process_figures used;
  std::size_t bytes = 64u << 10; ///< the text's expected size
  extent_source extents{};       ///< empty: the store is not open
};

/// Topics have their own series while this node has at most `http.metrics-topics-max` of them.
/// Beyond that all topics are summed up. Reads no disk, and asks no actor.
[[nodiscard]] std::string metrics_page(const figures_board& board, const metrics_frame& frame,
                                       text_form form);

} // namespace waybill
