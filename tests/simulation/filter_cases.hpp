// The headers and filters that histories use. Each filter comes with its verdicts written by hand,
// so that the witness does not depend on the product's parser.
#pragma once

#include "storage/model/filter_verdict.hpp"
#include "storage/model/records_codec.hpp"
#include "world.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace waybill::simulation {

/// What filters read of a message.
struct filter_input {
  char tag = 0; ///< 0: the message has none
  std::optional<int> amount{};
  bool has_bad_amount = false; ///< the header is there, and is not a number
};

struct filter_case {
  std::string_view text; ///< empty: no filter
  filter_outcome (*expected)(const filter_input&);
};

enum class bad_headers : std::uint8_t { none, some };

/// Adds the headers `tag` and `amount`, each to most messages.
void draw_headers(world& chance, bad_headers bad, message_view& into);
[[nodiscard]] filter_input filter_input_of(const message_view& message);
/// The result may be empty: no filter.
[[nodiscard]] std::string draw_filter(world& chance);
/// @throws broken if `draw_filter` never gives this text
[[nodiscard]] const filter_case& filter_case_of(std::string_view text);

} // namespace waybill::simulation
