// The delays between the attempts at something that keeps failing.
#pragma once

#include <algorithm>
#include <chrono>

namespace waybill {

/// Each delay is twice the one before, within these bounds.
struct backoff {
  std::chrono::milliseconds first, longest;

  /// @param delay the last one; 0: there was none
  [[nodiscard]] constexpr std::chrono::milliseconds after(std::chrono::milliseconds delay) const {
    return std::min(std::max(2 * delay, first), longest);
  }
};

} // namespace waybill
