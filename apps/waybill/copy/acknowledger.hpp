// The source's consumer of a copy: it acknowledges the messages that the target has confirmed, and
// holds the others meanwhile.
#pragma once

#include "apps/waybill/copy/job.hpp"

#include <chrono>
#include <map>
#include <optional>
#include <span>
#include <vector>

namespace waybill::cli::copying {

/// One thread at a time.
class acknowledger {
public:
  /// Subscribes, which makes the group if it is new. @throws client_error
  explicit acknowledger(const job& j);

  /// Waits briefly for messages, and acknowledges those before their partition's mark.
  /// @param marks by partition
  /// @returns the lowest offset that was acknowledged in each partition
  /// @throws client_error
  std::map<std::uint32_t, message_offset> step(std::span<const copied_mark> marks);
  /// Commits the acks, and gives the other messages back.
  void close();

private:
  using clock = std::chrono::steady_clock;
  void subscribe();
  void receive(std::span<const copied_mark> marks);

  const job& job_;
  std::optional<consumer> consumer_;
  std::map<std::uint32_t, std::map<message_offset, message>> held_; ///< by partition
  clock::time_point moved_at_ = clock::now();
  std::optional<std::uint64_t> paused_at_; ///< the sum of the marks when the consumer was closed
};

} // namespace waybill::cli::copying
