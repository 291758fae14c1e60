// The life of a message as `waybill trace` tells it.
#pragma once

#include "apps/waybill/common/text.hpp"
#include "net/admin/tracing.hpp"

#include <string>
#include <string_view>

namespace waybill::cli {

/// A heading, a line for each step, the groups' present standing, and a note on what is not
/// recorded. A step's line has its time and its distance from the first step.
[[nodiscard]] std::string trace_text(std::string_view topic, std::uint32_t partition,
                                     const message_trace& story);

} // namespace waybill::cli
