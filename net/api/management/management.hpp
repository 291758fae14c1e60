// The part of RabbitMQ's management API that programs call, below /api. RabbitMQ defines its paths
// and its JSON, so it has no rows in the OpenAPI document. Source: docs/moving-from-rabbitmq.md.
#pragma once

#include "net/api/principal.hpp"
#include "net/http/exchange.hpp"

namespace waybill::api::management {

[[nodiscard]] inline bool has_path(std::string_view path) { return path.starts_with("/api/"); }

/// Blocks for a bounded time. @throws problem, client_error
[[nodiscard]] http::answer serve(const node_parts& node, const http::request& what, principal& by);

/// Rewrites a problem as RabbitMQ's `error` and `reason`, with its status. Other answers stay.
[[nodiscard]] http::answer in_rabbitmq_form(http::answer made);

} // namespace waybill::api::management
