// A stored message's priority, whichever protocol has published it.
#pragma once

#include "storage/model/records_codec.hpp"

#include <cstdint>

namespace waybill {

/// The AMQP property `priority`, or else the header `priority`; at most `priority_max`.
/// 0: there is neither, or the header is not a whole number.
[[nodiscard]] std::uint32_t priority_of(const message_view& message);

} // namespace waybill
