// When acknowledgements may wait for later ones of their consumer. Each call to a leader costs a
// log entry, so a client with many queues otherwise pays more for its acks than for its messages.
// Source: docs/amqp.md.
#pragma once

#include <chrono>
#include <cstdint>

namespace waybill::amqp {

/// Messages and their bytes.
struct message_load {
  std::uint64_t messages = 0, bytes = 0;
};

/// One for each event loop.
class ack_pacer {
public:
  using time = std::chrono::milliseconds;
  static constexpr time interval{100};
  /// Of an interval that follows a quiet one. They go at once, so light traffic never waits.
  static constexpr std::uint32_t immediate_calls = 64;
  /// Of one consumer. A crash redelivers them.
  static constexpr std::uint64_t waiting_messages_max = 64;

  /// Whether a leader that counts `held` against `credit` still delivers at full speed.
  [[nodiscard]] static bool leaves_room(message_load held, message_load credit) {
    return held.messages <= credit.messages / 2 && held.bytes <= credit.bytes / 2;
  }

  /// Counts a call that could wait. @returns whether it does, for `time_left`
  [[nodiscard]] bool defers(time now) {
    if (now >= ends_at_) {
      was_busy_ = calls_ > immediate_calls && now < ends_at_ + interval;
      ends_at_ = now + interval;
      calls_ = 0;
    }
    return ++calls_ > immediate_calls || was_busy_;
  }
  [[nodiscard]] time time_left(time now) const { return ends_at_ - now; }

private:
  time ends_at_ = time::min();
  std::uint64_t calls_ = 0;
  bool was_busy_ = false;
};

} // namespace waybill::amqp
