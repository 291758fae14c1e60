// A filter's verdict as a text, so that a failed check shows it.
#pragma once

#include "actors/rules/filter/expression.hpp"

#include <string>

namespace waybill::test {

/// `matches`, `filtered`, the reason why the message is invalid, or why the filter is refused.
inline std::string verdict_text(std::string_view filter, const message_view& message) {
  const auto parsed = filter_expression::parse(filter);
  if (!parsed)
    return parsed.error().detail;
  const auto verdict = parsed->evaluate(message);
  if (verdict.outcome == filter_outcome::invalid)
    return verdict.reason;
  return verdict.outcome == filter_outcome::matches ? "matches" : "filtered";
}

} // namespace waybill::test
