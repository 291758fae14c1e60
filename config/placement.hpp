// Where an extension serves, as the configuration writes it: `orders=checker, billing.*=auditor`.
// Pure.
#pragma once

#include "storage/model/error.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// One extension and the topics or groups that it serves.
struct placement {
  std::string pattern; ///< a topic, or `TOPIC/GROUP`; `*` stands for any letters
  std::string extension;
  friend bool operator==(const placement&, const placement&) = default;
};

/// What a pattern names.
enum class placed_at : std::uint8_t { topic, group };

/// Parses `PATTERN=NAME` pairs with commas between. Blanks around each part are allowed; an empty
/// text gives no placements.
/// @errors `bad_argument`: names the wrong piece, and says how to write one
[[nodiscard]] result<std::vector<placement>> parse_placements(std::string_view text, placed_at at);
/// Names with commas between. @errors `bad_argument`
[[nodiscard]] result<std::vector<std::string>> parse_names(std::string_view text);
/// Whether the pattern stands for this name.
[[nodiscard]] bool matches(std::string_view pattern, std::string_view name) noexcept;

} // namespace waybill
