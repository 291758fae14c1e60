// The operations on messages (openapi/messages.json). Each blocks, on any thread, and throws
// `problem`. Source: docs/http.md.
#pragma once

#include "net/api/endpoint.hpp"
#include "net/api/messages/usage.hpp"

#include <atomic>

namespace waybill::api {

/// What all requests share.
struct message_desk {
  api::usage usage;
  std::atomic<bool> is_stopping{false};
  std::atomic<std::uint32_t> turn{0}; ///< of partitions, for messages that may go to any
};

[[nodiscard]] reply publish_messages(message_desk& desk, const call& c);
[[nodiscard]] reply take_messages(message_desk& desk, const call& c);
/// @param kind `ack`, `nack`, `extend` or `give_back`
[[nodiscard]] reply settle_leases(message_desk& desk, const call& c, settle_kind kind);

/// What a client holds of a delivery. The borrower is a random number that the partition's leader
/// knows for this one answer of `take`.
struct lease_name {
  std::uint32_t partition = 0;
  message_offset offset;
  consumer_id borrower;
};
/// `PARTITION.OFFSET.BORROWER`
[[nodiscard]] std::string lease_text(const lease_name& what);
/// The span of a lease or of a delay. @throws problem: it is beyond `delivery.lease-max`
[[nodiscard]] std::optional<milliseconds> lease_span(const call& c, std::string_view name);

} // namespace waybill::api
