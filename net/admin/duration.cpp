// Parses and prints spans of time.
#include "net/admin/duration.hpp"

#include "config/amounts.hpp"

namespace waybill::admin {

std::optional<milliseconds> parse_duration(std::string_view text) {
  const auto span = parse_span(text);
  if (span.how != amount_is::fine || span.value > duration_max)
    return std::nullopt;
  return std::chrono::floor<milliseconds>(span.value + std::chrono::microseconds{500});
}

std::string to_string(milliseconds span) {
  constexpr std::chrono::days day{1};
  const auto rest = span % day;
  if (span < day || (span < 2 * day && rest != milliseconds{0}))
    return told_span(span);
  return std::to_string(span / day) + "d" + (rest == milliseconds{0} ? "" : told_span(rest));
}

} // namespace waybill::admin
