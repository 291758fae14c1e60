// Which messages may share a batch. A batch stays on the disk until all of its messages are
// settled, so one message that waits for tomorrow would keep all the others there too. Whoever
// forms batches ends one where the next message does not fit, which keeps the order.
#pragma once

#include "storage/model/types.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

namespace waybill {

/// How long a message with these times waits from now on; zero: it is not delayed.
[[nodiscard]] inline std::chrono::milliseconds
wait_of(const std::optional<wall_time>& deliver_at,
        const std::optional<std::chrono::milliseconds>& delay) {
  using std::chrono::milliseconds;
  if (!deliver_at)
    return std::max(delay.value_or(milliseconds{0}), milliseconds{0});
  const auto now = std::chrono::time_point_cast<milliseconds>(std::chrono::system_clock::now());
  return *deliver_at > now ? *deliver_at - now : milliseconds{0};
}

/// The waits of the messages in a batch that is being filled.
class batch_waits {
public:
  using duration = std::chrono::milliseconds;

  /// Delayed messages never join others. They join each other unless one waits far longer: exact
  /// classes would cut messages with random delays into batches of one or two.
  [[nodiscard]] constexpr bool admits(duration wait) const {
    if (longest_ < shortest_)
      return true; // the batch is empty
    const auto shortest = std::min(shortest_, wait), longest = std::max(longest_, wait);
    if (shortest == duration{0})
      return longest == duration{0};
    return longest <= always_alike || longest / ratio_max <= shortest;
  }
  constexpr void add(duration wait) {
    shortest_ = std::min(shortest_, wait);
    longest_ = std::max(longest_, wait);
  }

private:
  static constexpr duration always_alike = std::chrono::minutes{1};
  static constexpr int ratio_max = 16;

  duration shortest_ = duration::max(), longest_{0};
};

} // namespace waybill
