// Who a client is, once its login has been checked.
#pragma once

#include "actors/rules/access/logins.hpp"

namespace waybill::frontend {

/// The outcome of a login, and where it came from.
struct client_login {
  identity who;
  std::string address; ///< in digits; empty: a Unix socket
  bool has_tls = false;
};

} // namespace waybill::frontend
