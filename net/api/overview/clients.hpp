// The connections and consumers of all nodes. Source: docs/console.md.
#pragma once

#include "net/api/endpoint.hpp"

namespace waybill::api {

/// Needs `administer`, like a user's logins.
[[nodiscard]] reply list_connections(call& c);
/// Those of the groups that the caller may see. Only an administrator gets users and addresses.
[[nodiscard]] reply list_consumers(call& c);

} // namespace waybill::api
