// The operations on messages. Each is an `endpoint::start`: it parses a request, passes it to the
// frontend, and formats the outcome. Source: docs/http.md.
#pragma once

#include "net/api/endpoint.hpp"
#include "net/frontend/request_dispatcher.hpp"

#include <atomic>

namespace waybill::api {

inline constexpr std::size_t leases_max = 1'000; ///< of one request

/// Bounds the requests of one kind that are in progress. Any thread.
class request_limit {
public:
  /// @param key the setting that has `most`; a constant
  request_limit(std::uint64_t most, const char* key) : most_{most}, key_{key} {}
  /// Counts a request until the result is called. @throws problem `overloaded`
  [[nodiscard]] responder admit(responder respond);

private:
  const std::uint64_t most_;
  const char* const key_;
  std::atomic<std::uint64_t> count_{0};
};

void publish_messages(request_limit& limit, const call& c, responder respond);
void take_messages(request_limit& limit, const call& c, responder respond);
/// @param kind `ack`, `nack`, `extend` or `give_back`
void settle_leases(request_limit& limit, const call& c, settle_kind kind, responder respond);
void run_transaction(request_limit& limit, const call& c, responder respond);

/// `PARTITION.OFFSET.BORROWER`. The borrower is a random number that the partition's leader knows
/// for one answer of `take`.
[[nodiscard]] std::string lease_text(const frontend::detached_lease& what);
/// Its inverse. @throws problem
[[nodiscard]] frontend::detached_lease read_lease(std::string_view text);
/// The span of a lease or of a delay. @throws problem: it is beyond `delivery.lease-max`
[[nodiscard]] std::optional<milliseconds> lease_span(const call& c, std::string_view name);

} // namespace waybill::api
