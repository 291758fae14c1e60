// Parses, words and checks the times that options give.
#include "net/admin/when.hpp"

#include "net/admin/duration.hpp"

namespace waybill::admin {

wall_time this_moment() {
  return std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now());
}

std::optional<when> parse_when(std::string_view text) {
  if (!time_like_number(text).empty())
    return std::nullopt;
  if (const auto span = parse_duration(text))
    return when{*span};
  if (const auto at = parse_time(text))
    return when{*at};
  return std::nullopt;
}

std::string when_wanted(std::string_view text) {
  const std::string given{text.substr(0, 80)};
  const auto meant = time_like_number(text);
  if (meant.empty())
    return "must be a duration such as 10m or 1h30m, or a time such as 2026-01-31 08:00 (local) or "
           "2026-01-31T08:00Z, not `" +
           given + "`";
  return "reads a plain number as seconds, but `" + given + "` looks like a time: write " + meant +
         (parse_duration(text) ? ", or " + given + "s for that many seconds" : "");
}

std::string told_when(const when& what, wall_time now) {
  if (const auto* const span = std::get_if<milliseconds>(&what))
    return to_string(*span) +
           " after the node receives them (if received now: " + told_time(now + *span) + ")";
  return told_time(std::get<wall_time>(what));
}

bool is_over(const when& what, wall_time now) {
  const auto* const at = std::get_if<wall_time>(&what);
  return at && *at <= now;
}

std::optional<std::string> objection_to(const std::optional<when>& deliver_at,
                                        const std::optional<when>& expires, wall_time now) {
  const auto moment = [now](const when& each) {
    const auto* const span = std::get_if<milliseconds>(&each);
    return span ? now + *span : std::get<wall_time>(each);
  };
  if (!expires)
    return std::nullopt;
  const auto end = moment(*expires);
  if (end <= now)
    return "--expires is " + told_time(end) +
           ", which is in the past: the messages would become dead letters immediately.";
  if (!deliver_at || moment(*deliver_at) < end)
    return std::nullopt;
  return "The messages would expire at " + told_time(end) +
         ", before they are due at --deliver-at, " + told_time(moment(*deliver_at)) +
         ", so they could never be delivered. A duration in --expires starts now: make it longer, "
         "or give an absolute time.";
}

} // namespace waybill::admin
