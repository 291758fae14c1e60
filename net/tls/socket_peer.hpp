// The peer of a socket, as far as the kernel knows it. Source: sock_diag(7), unix(7).
#pragma once

#include <optional>
#include <string>

#include <sys/types.h>

namespace waybill::tls {

struct socket_peer {
  std::string address; ///< in digits; empty: a Unix socket, or the peer has gone
  bool is_unix = false;
  bool is_here = false; ///< nothing of the connection leaves this machine
};
[[nodiscard]] socket_peer peer_of(int socket);

/// The system user that owns the other end. None: that end is on another machine or closed, or the
/// kernel does not tell.
[[nodiscard]] std::optional<uid_t> system_user_at(int socket);
/// Empty: the user has no name.
[[nodiscard]] std::string name_of_system_user(uid_t user);

} // namespace waybill::tls
