// The messages of a request to publish.
#pragma once

#include "net/api/call.hpp"

namespace waybill::api {

struct request_messages {
  std::vector<outgoing_message> all{};
  std::vector<transaction_name> transactions{}; ///< one for each message; empty: none is prepared
};

/// One at least, each within the node's limits. @throws problem, client_error
[[nodiscard]] request_messages messages_in(const call& c);
/// Equal for equal messages and transactions, however their request was written. It is kept in
/// logs, so it must never change.
[[nodiscard]] std::uint64_t request_digest(const request_messages& messages);

/// A request's W3C trace context, as headers of a message; empty: it has none.
using trace_context = std::vector<std::pair<std::string_view, std::string_view>>;
/// Refers to the request.
[[nodiscard]] trace_context trace_context_of(const http::request& what);

/// The serialised batch of the messages at these places. A message without a trace context of its
/// own gets `trace`, unless that would break a limit: tracing never makes a publish fail.
[[nodiscard]] std::string batch_at(const request_messages& messages,
                                   const std::vector<std::size_t>& places,
                                   const trace_context& trace, const net_limits& limits);

} // namespace waybill::api
