// Where the client of an accepted connection is, and the settings that decide it.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace waybill::tls {

struct origin_policy {
  /// Whether this address, in digits, may name its clients by the PROXY protocol. Any thread.
  std::function<bool(const std::string&)> is_balancer = [](const std::string&) { return false; };
  /// A balancer must send the header, or its clients could write their own. One on this machine
  /// need not, because local programs share its address.
  bool requires_header = true;
  /// False: only clients of the Unix socket are local.
  bool trusts_local_tcp = true;
};

struct client_origin {
  std::string address; ///< in digits; empty: a Unix socket, or the peer has gone
  bool is_unix = false;
  /// A process of this machine that speaks for itself. Only such a client has a system user.
  bool is_local = false;
  bool is_private = false; ///< its bytes cross no network, so it needs no TLS
  std::uint16_t port = 0;  ///< 0: it has none
};

} // namespace waybill::tls
