// When something is to be: a point in time (config/moments.hpp), or a span, from now on.
#pragma once

#include "config/moments.hpp"
#include "storage/model/types.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

namespace waybill::cli {

using waybill::parse_time;

/// By this machine's clock.
[[nodiscard]] wall_time this_moment();

/// A time, or a span whose beginning the one who gets it knows.
using when = std::variant<wall_time, std::chrono::milliseconds>;

/// A span (see duration.hpp) or a time. Nothing for a number that is most likely a date, as
/// `20270131`, and not so many seconds.
[[nodiscard]] std::optional<when> parse_when(std::string_view text);
/// The end of a sentence that begins with who wants it: what to write. @pre `parse_when` has
/// nothing
[[nodiscard]] std::string when_wanted(std::string_view text);
/// As it was understood: `8h after the node has taken them (taken now: 2026-01-31T20:00:00.000Z)`.
[[nodiscard]] std::string told_when(const when& what, wall_time now);
/// Whether it is a time, and that has passed.
[[nodiscard]] bool is_over(const when& what, wall_time now);
/// Why messages with these would never reach anybody; none: they may. One sentence, with the times
/// as they were understood.
[[nodiscard]] std::optional<std::string> objection_to(const std::optional<when>& deliver_at,
                                                      const std::optional<when>& expires,
                                                      wall_time now);

} // namespace waybill::cli
