// Writes a connection's Cap'n Proto messages with few system calls. Each write costs a pass through
// the network's layers and wakes the peer. So the small messages of one turn are written together,
// and one that nobody waits for goes with the next.
#pragma once

#include "net/loop_event.hpp"

#include <kj/async-io.h>
#include <kj/timer.h>

#include <cstdint>
#include <list>
#include <string>

namespace waybill {

struct transport_socket {
  kj::AsyncIoStream& stream;
  /// Takes the same bytes as `stream`, without a promise; -1: none does, as under TLS.
  int descriptor = -1;
};

/// Keeps the order and the bytes of messages. Its users bound the backlog. Loop thread only.
class message_output {
public:
  using segments = kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>>;
  enum class urgency : std::uint8_t { awaited, may_wait };

  static constexpr auto held_duration_max = 10 * kj::MILLISECONDS;
  /// So many that may wait are written at once: half of the deliveries that a node leaves
  /// unanswered, so that it never stops for held answers.
  static constexpr unsigned unhurried_max = 4;
  static constexpr std::size_t held_bytes_max = 16u << 10;

  class listener {
  public:
    /// The socket has taken the whole backlog.
    virtual void drained() = 0;
    /// Nothing more is written.
    virtual void failed(kj::Exception why) = 0;

  protected:
    ~listener() = default;
  };

  /// All three outlive this.
  message_output(transport_socket socket, kj::Timer& timer, listener& owner);

  /// Does not use `message` after it returns.
  void write(segments message, urgency how);
  /// Hands the held messages to the socket, and discards all later ones.
  void close();
  /// Whether bytes wait for the socket.
  [[nodiscard]] bool has_backlog() const { return !backlog_.empty(); }

private:
  /// @param more follows the held bytes
  void flush(segments more);
  /// @returns how many bytes the socket has taken
  [[nodiscard]] std::size_t send_now(segments more);
  void add_to_backlog(std::string bytes);
  void write_backlog();
  void backlog_written();

  const transport_socket socket_;
  kj::Timer& timer_;
  listener& owner_;
  std::string held_;
  unsigned unhurried_ = 0;         ///< held messages that may wait
  std::list<std::string> backlog_; ///< the first is being written
  bool is_closed_ = false;
  loop_event turn_ends_;
  promise_event<void> overdue_, writing_;
};

} // namespace waybill
