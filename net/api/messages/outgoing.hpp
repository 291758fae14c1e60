// The messages of a request to publish.
#pragma once

#include "net/api/call.hpp"
#include "net/frontend/requests.hpp"

namespace waybill::api {

inline constexpr std::uint64_t receipt_bytes = 100; ///< about, in an answer

struct request_messages {
  std::vector<outgoing_message> all{};
  std::vector<transaction_name> transactions{}; ///< one for each message; empty: none is prepared
};

/// Moves those of the fields that `record` has into an object of their own.
[[nodiscard]] json extract_fields(json& record, std::initializer_list<const char*> names);
/// One at least, each within the node's limits. @throws problem, client_error
[[nodiscard]] request_messages messages_in(const call& c);
/// Likewise, of a JSON list, which may be empty.
[[nodiscard]] request_messages messages_in(const call& c, json records);
/// Of the header Idempotency-Key and the user. @throws problem
[[nodiscard]] hash128 scoped_key(const call& c);
/// Equal for equal messages and transactions, however their request was written. It is kept in
/// logs, so it must never change.
[[nodiscard]] std::uint64_t request_digest(const request_messages& messages);

/// A request's W3C trace context, as headers of a message; empty: it has none.
using trace_context = std::vector<std::pair<std::string_view, std::string_view>>;
/// Refers to the request.
[[nodiscard]] trace_context trace_context_of(const http::request& what);
/// Judges by all messages, so that the partitions' batches together are bounded too.
[[nodiscard]] bool has_room_for(const trace_context& trace, const request_messages& messages,
                                const net_limits& limits);

/// The serialised batch of the messages at these places. A message without a trace context of its
/// own gets `trace`, unless that would break a limit: tracing never makes a publish fail.
[[nodiscard]] std::string batch_at(const request_messages& messages,
                                   const std::vector<std::size_t>& places,
                                   const trace_context& trace, const net_limits& limits);

struct parsed_messages {
  std::string topic;
  request_messages content;
  trace_context trace;
  net_limits limits;
};

/// As `request_to_publish::split`.
[[nodiscard]] result<std::vector<frontend::request_batch>>
split_messages(const parsed_messages& messages, frontend::request_placement placement);

} // namespace waybill::api
