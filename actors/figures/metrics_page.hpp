// All metrics of a node as one text: what `/metrics` answers. The table of them is
// docs/monitoring.md; a test holds the two against each other.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/metrics_text.hpp"
#include "actors/process_figures.hpp"
#include "config/limits.hpp"

#include <string>

namespace waybill {

/// What is not on the board.
struct metrics_frame {
  limits bounds;
  std::string version;
  process_figures used;
  std::size_t bytes = 64u << 10; ///< of the text, about
};

/// Topics have series of their own as long as there are at most `http.metrics-topics-max` of them
/// here; beyond that all of them are summed up. Reads the board alone.
[[nodiscard]] std::string metrics_page(const figures_board& board, const metrics_frame& frame,
                                       text_form form);

} // namespace waybill
