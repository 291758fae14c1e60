// What sessions refuse of a filter, before they ask a leader.
#pragma once

#include "actors/rules/filter/expression.hpp"

#include <optional>
#include <string_view>

namespace waybill {

/// Why the text is no filter; none: it is one, or is empty.
[[nodiscard]] inline std::optional<failure> bad_filter(std::string_view text) {
  if (text.empty())
    return std::nullopt;
  const auto parsed = filter_expression::parse(text);
  return parsed ? std::nullopt : std::optional{parsed.error()};
}

} // namespace waybill
