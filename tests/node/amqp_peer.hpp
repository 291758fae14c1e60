// An AMQP client that sends what a test tells it to, and reads only when it is told to.
#pragma once

#include "net/amqp/rules/methods.hpp"

#include <chrono>

namespace waybill::test {

inline const std::string amqp_anywhere = "--amqp.listen=127.0.0.1:0";

class amqp_peer {
public:
  struct heard {
    amqp::method_id what{}; ///< 0: nothing came in time, or the connection has ended
    std::string arguments{};
    /// Of a `close`.
    [[nodiscard]] unsigned code() const { return amqp::wire_reader{arguments}.u16(); }
  };

  /// Connects, and says nothing.
  explicit amqp_peer(std::uint16_t port);
  ~amqp_peer();
  amqp_peer(const amqp_peer&) = delete;
  amqp_peer& operator=(const amqp_peer&) = delete;
  /// The handshake, with the node's own limits and this heartbeat, and channel 1.
  amqp_peer& open(std::chrono::seconds heartbeat = {});

  /// Begins a method. It leaves with the next `send` or `next`.
  [[nodiscard]] amqp::frame_writer say(amqp::method_id which, amqp::channel_number channel = 1) {
    return {unsent_, channel, which};
  }
  /// @returns false: the node has not taken all of it within `patience`
  bool send(std::string_view bytes = {}, std::chrono::milliseconds patience = usual_patience);
  /// The next method. Content and heartbeats are passed over.
  heard next(std::chrono::milliseconds patience = usual_patience);
  /// Reads until the node closes the socket. @returns false: it has not
  [[nodiscard]] bool is_dropped();

  // These wait for their answers.
  heard declare_queue(std::string_view name);
  heard declare_exchange(std::string_view name);
  heard bind(std::string_view queue, std::string_view key);
  void select_confirms();
  void consume(std::string_view queue);
  /// It leaves like `say`. With an exchange, `queue` is the routing key.
  void publish(std::string_view queue, std::string_view body, std::string_view exchange = {});

  std::uint32_t frame_max = 0;
  std::uint16_t offered_heartbeat = 0;

private:
  static constexpr std::chrono::milliseconds usual_patience{20'000};
  [[nodiscard]] bool read_more(std::chrono::milliseconds patience);

  int socket_;
  bool has_ended_ = false;
  std::string unsent_, unread_;
};

} // namespace waybill::test
