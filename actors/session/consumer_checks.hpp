// What a consumer session refuses before it asks a leader, and what its client cannot read. Each
// check answers why; none: the call is fine.
#pragma once

#include "actors/messages.hpp"
#include "config/limits.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/compression.hpp"

namespace waybill {

[[nodiscard]] inline std::optional<failure> bad_credit(std::uint32_t messages, std::uint64_t bytes,
                                                       const delivery_limits& limits) {
  if (messages < 1 || bytes < 1)
    return failure{ec::bad_argument,
                   "a consumer's credit (prefetch) must be at least 1 message and 1 byte"};
  if (messages > limits.credit_messages_max || bytes > limits.credit_bytes_max)
    return failure{ec::limit_reached, "a consumer's credit (prefetch) must be at most " +
                                          std::to_string(limits.credit_messages_max) +
                                          " messages (delivery.credit-messages-max) and " +
                                          std::to_string(limits.credit_bytes_max) +
                                          " bytes (delivery.credit-bytes-max)"};
  return std::nullopt;
}

[[nodiscard]] inline std::optional<failure> bad_subscription(const subscribe_call& what,
                                                             const delivery_limits& limits) {
  constexpr std::size_t consumer_name_bytes_max = 256;
  for (const auto& each : {what.topic, what.group})
    if (!is_valid_name(each))
      return failure{ec::bad_name, "\"" + each +
                                       "\" is not a valid name: use 1 to 128 characters of a-z A-Z "
                                       "0-9 . _ -, not beginning with a dot"};
  if (what.consumer.size() > consumer_name_bytes_max)
    return failure{ec::bad_name, "a consumer name must have at most 256 bytes"};
  if (what.is_paused && what.is_sole)
    return failure{ec::bad_argument,
                   "a consumer on request cannot be exclusive: set one of the two"};
  return bad_credit(what.credit_messages, what.credit_bytes, limits);
}

[[nodiscard]] inline std::optional<failure> bad_settlement(const settle_request& request,
                                                           const delivery_limits& limits) {
  for (const auto& range : request.ranges)
    if (range.end <= range.first)
      return failure{ec::bad_argument, "a range of offsets is empty"};
  if (request.span && *request.span > limits.lease_max)
    return failure{ec::bad_argument, "a lease or delay cannot be longer than " +
                                         to_string(limit_value{limits.lease_max}) +
                                         " (delivery.lease-max): ask for less"};
  return std::nullopt;
}

[[nodiscard]] inline failure beyond_partitions(const std::string& topic, std::size_t partitions,
                                               std::uint32_t asked) {
  return {ec::unknown_partition, "topic \"" + topic + "\" has partitions 0 to " +
                                     std::to_string(partitions - 1) + ", not " +
                                     std::to_string(asked)};
}

/// Without credit, and not exclusive.
[[nodiscard]] inline join_request join_request_of(const subscribe_call& what,
                                                  consumer_id consumer) {
  constexpr milliseconds broadcast_expires = std::chrono::hours{1};
  const auto& settings = what.settings;
  const bool uses_default = settings.is_broadcast && settings.expires == milliseconds{0};
  return {.group = what.group,
          .consumer = consumer,
          .name = what.consumer,
          .filter = settings.filter,
          .expires = uses_default ? broadcast_expires : settings.expires,
          .starts_at_end = settings.is_broadcast,
          .priority = settings.priority};
}

[[nodiscard]] inline failure not_created(const subscribe_call& what, std::uint32_t partition) {
  return {ec::timed_out, partition_text(what.topic, partition) + " has not confirmed the group \"" +
                             what.group +
                             "\": check that enough of its replicas are in sync, and try again"};
}

/// For a client without zstd. A batch goes out whole only if at least half of it is wanted. So the
/// credit bounds its bytes, as it does for a plain batch.
inline void make_plain(chunk& c) {
  auto plain = plain_batch(c.batch);
  WAYBILL_ASSERT(plain); // checked on arrival, and by its hash when it was read
  c.batch = *std::move(plain);
}

} // namespace waybill
