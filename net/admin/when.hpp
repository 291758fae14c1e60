// The time for something: a point in time (config/moments.hpp), or a span from now on.
#pragma once

#include "config/moments.hpp"
#include "storage/model/types.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace waybill::admin {

using waybill::parse_time;

/// By this machine's clock.
[[nodiscard]] wall_time this_moment();

/// A time, or a span whose beginning the receiver knows.
using when = std::variant<wall_time, std::chrono::milliseconds>;

/// A span (see duration.hpp) or a time. Nothing for a number that is more likely a date than a
/// count of seconds, as `20270131`.
[[nodiscard]] std::optional<when> parse_when(std::string_view text);
/// Says what to write instead, as the end of a sentence that begins with the option's name.
/// @pre `parse_when` returns nothing for `text`
[[nodiscard]] std::string when_wanted(std::string_view text);
/// How the time was understood: `8h after the node has taken them (taken now:
/// 2026-01-31T20:00:00.000Z)`.
[[nodiscard]] std::string told_when(const when& what, wall_time now);
/// Whether `what` is a point in time that has passed.
[[nodiscard]] bool is_over(const when& what, wall_time now);
/// Why messages with these times would never reach anybody; none: they may. One sentence, with the
/// times as they were understood.
[[nodiscard]] std::optional<std::string> objection_to(const std::optional<when>& deliver_at,
                                                      const std::optional<when>& expires,
                                                      wall_time now);

} // namespace waybill::admin
