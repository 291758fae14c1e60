// The life of a message as `waybill trace` tells it.
#pragma once

#include "apps/waybill/json.hpp"
#include "net/client/client.hpp"

#include <string>
#include <string_view>

namespace waybill::cli {

/// A heading, a line for each step, the groups' present standing, and a note on what is not
/// recorded. A step's line has its time and its distance from the first step.
[[nodiscard]] std::string trace_text(std::string_view topic, std::uint32_t partition,
                                     const message_trace& story);
[[nodiscard]] json trace_json(std::string_view topic, std::uint32_t partition,
                              const message_trace& story);
/// A group's standing with a message, worded to follow "it": `is settled`.
[[nodiscard]] std::string standing_text(const group_standing& g);
/// `+3 ms`, `+1.034 s`, `+2 m 05 s`, `+3 h 20 m`, `+12 d 07 h`.
[[nodiscard]] std::string elapsed(milliseconds since);

} // namespace waybill::cli
