// Pauses that end when a stop is asked for.
#include "net/admin/operation.hpp"

#include <algorithm>
#include <thread>

namespace waybill::admin {

void pause(std::chrono::steady_clock::duration span, const stop_check& is_stopped) {
  using clock = std::chrono::steady_clock;
  const auto due = clock::now() + span;
  for (auto left = span; left > clock::duration{} && !is_stopped(); left = due - clock::now())
    std::this_thread::sleep_for(std::min<clock::duration>(left, milliseconds{50}));
}

} // namespace waybill::admin
