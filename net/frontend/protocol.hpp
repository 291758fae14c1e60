// A protocol of one's own, in a node of one's own (`node_options::protocols`). The node listens,
// and does TLS, logins, grants, quotas, limits and the access log. The protocol parses and formats.
// Source: docs/extending.md.
#pragma once

#include "storage/model/error.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace waybill {

struct protocol_message {
  std::string key{}; ///< chooses the partition; empty: partitions take turns
  std::vector<std::pair<std::string, std::string>> headers{};
  std::string body{};
};

struct protocol_delivery {
  std::uint64_t tag = 0; ///< names it in `ack` and `nack`; counts from 1 on each connection
  std::uint32_t attempt = 1;
  protocol_message message;
};

/// One client's connection, and the broker as its user sees it. It belongs to one thread, which it
/// shares with other connections: use it only from its handler and callbacks, and never block.
/// A callback is called later, and not at all once the connection has ended.
class protocol_connection {
public:
  using callback = std::function<void(const result<void>&)>;

  /// Queues bytes for the client. While too many wait, nothing is read or delivered.
  virtual void write(std::string_view bytes) = 0;
  /// Ends the connection when its pending calls are answered and its bytes are written. Unsettled
  /// messages go back to their groups. If the client disconnects instead, they count an attempt.
  virtual void close() = 0;

  /// With a password or a token; with neither, by certificate or as a local system user. No input
  /// is handled meanwhile. All other calls fail with `not_allowed` until this has succeeded, and
  /// the connection ends if that takes longer than `net.login-timeout`.
  virtual void log_in(std::string user, std::string_view secret, callback then) = 0;
  /// Success is a confirm: the message is committed. After `timed_out` it may or may not be.
  /// Messages to one partition keep their order; answers for different ones need not.
  virtual void publish(std::string topic, protocol_message message, callback then) = 0;

  struct consumer {
    std::string topic, group;
    std::uint32_t prefetch = 100; ///< unsettled messages at the most
    /// Each is leased for the group's lease duration, and delivered again if it is not settled.
    std::function<void(const protocol_delivery&)> on_message{};
    /// The node has ended the subscription, for example because its grant was revoked.
    std::function<void(const failure&)> on_end{};
  };
  virtual void subscribe(consumer request, callback then) = 0;
  /// Success means committed. @errors `lease_lost`: the tag is unknown, or its lease has ended
  virtual void ack(std::uint64_t tag, callback then) = 0;
  /// Counts a failed attempt. @errors as `ack`
  virtual void nack(std::uint64_t tag, std::string reason, callback then) = 0;

protected:
  ~protocol_connection() = default;
};

/// Handles the first request in a connection's unread input.
/// @returns the bytes that it has consumed; 0: the request is incomplete. The connection ends if a
/// request is longer than `net.batch-bytes-max`, or than 16 KiB before the login.
using protocol_handler = std::function<std::size_t(std::string_view input)>;

struct protocol_definition {
  std::string name;   ///< in lists of connections, and in errors
  std::string listen; ///< HOST:PORT; port 0: any free one
  /// Is called for each new connection, on several threads at once. The connection outlives its
  /// handler. An exception from a handler or a callback ends that connection.
  std::function<protocol_handler(protocol_connection&)> accept;
};

} // namespace waybill
