// The peer of a socket, as far as the kernel knows it. Source: sock_diag(7), unix(7).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include <sys/types.h>

namespace waybill::tls {

struct socket_peer {
  std::string address; ///< in digits; empty: a Unix socket, or the peer has gone
  bool is_unix = false;
  bool is_here = false; ///< nothing of the connection leaves this machine
  /// The other end is here, but may be a container's port forwarder. Rootless runtimes dial a
  /// published port from inside the user namespace, as its root, from its own address.
  bool may_be_forwarder = false;
  std::uint16_t port = 0;
};
[[nodiscard]] socket_peer peer_of(int socket);

/// The bytes that a connection has received, and those that its peer has acknowledged. The kernel
/// counts them anyway, so they cost nothing for a message. None: it is not a TCP socket.
[[nodiscard]] std::optional<std::pair<std::uint64_t, std::uint64_t>> traffic_of(int socket);

/// The system user that owns the other end. None: that end is on another machine, is closed or may
/// be a forwarder, or the kernel does not tell. An end that has only stopped writing is not closed.
[[nodiscard]] std::optional<uid_t> system_user_at(int socket);
/// Empty: the user has no name.
[[nodiscard]] std::string name_of_system_user(uid_t user);

} // namespace waybill::tls
