// How often a child may fail before its parent fails in its turn, as in OTP. Pure.
#pragma once

#include "config/limits.hpp"
#include "storage/model/backoff.hpp"

#include <deque>

namespace waybill {

class restart_intensity {
public:
  explicit restart_intensity(const supervision_limits& limits) : limits_{limits} {}
  /// A child failed at `now` (any origin, never falling). @returns whether it may be started again
  [[nodiscard]] bool may_restart(milliseconds now) {
    failures_.push_back(now);
    while (failures_.front() + limits_.restarts_within < now)
      failures_.pop_front();
    return failures_.size() <= limits_.restarts_max;
  }
  /// How long to wait before the next start: the first at once, then longer each time.
  [[nodiscard]] milliseconds delay() const {
    constexpr backoff delays{milliseconds{50}, milliseconds{3'200}};
    milliseconds next{0};
    for (std::size_t i = 1; i < failures_.size(); ++i)
      next = delays.after(next);
    return next;
  }

private:
  supervision_limits limits_;
  std::deque<milliseconds> failures_;
};

} // namespace waybill
