// What a filter says of a message, and the filter that selects tags. The language is in
// actors/rules/filter. Source: docs/filters.md.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// The header that holds a message's tag.
inline constexpr std::string_view tag_header = "tag";

enum class filter_outcome : std::uint8_t {
  matches,
  filtered,
  invalid ///< a header cannot be evaluated: the message becomes a dead letter
};

struct filter_verdict {
  filter_outcome outcome = filter_outcome::matches;
  std::string reason{}; ///< for `invalid`: names the header
};

/// The expression that matches any of the tags. Without tags it is empty: no filter.
[[nodiscard]] inline std::string tag_filter(const std::vector<std::string>& tags) {
  std::string text;
  for (const auto& tag : tags) {
    text += text.empty() ? "TAGS IN ('" : ", '";
    for (const char c : tag)
      text.append(c == '\'' ? 2 : 1, c);
    text += '\'';
  }
  return text.empty() ? text : text + ')';
}

} // namespace waybill
