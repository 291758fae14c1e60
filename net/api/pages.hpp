// The console's files, compiled into the node.
#pragma once

#include "net/http/exchange.hpp"

namespace waybill::api {

/// Answers a request outside of /v1. The files hold no data, so nobody logs in for them. Does not
/// wait.
[[nodiscard]] http::answer page_for(const http::request& what);

} // namespace waybill::api
