// Pauses, and the JSON of places and times.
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

json position_json(const log_position& at) { return json_of(at); }

json time_json(wall_time at) { return at == wall_time{} ? json(nullptr) : json(iso_time(at)); }

} // namespace waybill::admin
