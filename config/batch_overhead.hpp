// The room that a batch needs around its one largest message.
#pragma once

#include <cstdint>

namespace waybill {

inline constexpr std::uint64_t batch_overhead = 4u << 10; ///< bytes

} // namespace waybill
