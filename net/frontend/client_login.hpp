// Who a client is, once its login has been checked.
#pragma once

#include "actors/rules/access/logins.hpp"

namespace waybill::frontend {

/// The outcome of a login, and where it came from.
struct client_login {
  identity who;
  std::string address; ///< in digits; empty: a Unix socket
  bool has_tls = false;
  std::uint16_t port = 0; ///< the client's; 0: it has none
};

} // namespace waybill::frontend
