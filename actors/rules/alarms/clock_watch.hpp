// Notices that the wall clock has moved otherwise than the monotonic one. Pure.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"

#include <optional>
#include <utility>

namespace waybill {

class clock_watch {
public:
  static constexpr milliseconds jump_min{5'000};

  /// @returns the jump since the last look, negative if backwards; none: there was none
  std::optional<milliseconds> look(const moment& now) {
    const auto origin = now.wall - now.steady;
    const auto jump = origin - std::exchange(origin_, origin).value_or(origin);
    return std::chrono::abs(jump) < jump_min ? std::nullopt : std::optional{jump};
  }

private:
  std::optional<wall_time> origin_; ///< of the monotonic clock
};

} // namespace waybill
