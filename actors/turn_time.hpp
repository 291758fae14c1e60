// The time of an actor's turn, for metrics that need more than the milliseconds of `now_of`.
#pragma once

#include <chrono>

namespace waybill {

/// What the last `now_of` on this thread has read.
inline thread_local constinit std::chrono::steady_clock::time_point turn_time{};

} // namespace waybill
