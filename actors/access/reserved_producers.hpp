// The producer names under which a node's gateways publish.
#pragma once

#include "actors/rules/amqp/names.hpp"
#include "actors/rules/delivery/redriven_batch.hpp"
#include "config/limits.hpp"
#include "storage/model/error.hpp"
#include "storage/model/request_names.hpp"

namespace waybill {

/// Why no client may choose this name; none: it may.
[[nodiscard]] inline std::optional<failure> reserved_producer(std::string_view name) {
  if (name.starts_with(amqp::producer_prefix))
    return failure{ec::not_allowed, "names that begin with " + std::string{amqp::producer_prefix} +
                                        " are reserved for AMQP publishers: choose another"};
  if (is_request_producer(name))
    return failure{ec::not_allowed, "the name " + std::string{name} +
                                        " is reserved for HTTP publishers: choose another"};
  if (is_kafka_producer(name))
    return failure{ec::not_allowed, "the name " + std::string{name} +
                                        " is reserved for Kafka producers: choose another"};
  return std::nullopt;
}

/// The AMQP gateway holds its clients to the limits of size, and then adds headers of its own: a
/// dead letter gets `x-death`, and a message to a topic has its headers twice. They need room.
[[nodiscard]] inline net_limits limits_of_producer(const limits& all, std::string_view name) {
  auto own = all.net;
  if (name.starts_with(amqp::producer_prefix)) {
    own.message_bytes_max += all.amqp.frame_max + death_headers_bytes_max;
    own.batch_bytes_max += all.amqp.frame_max + death_headers_bytes_max;
  }
  return own;
}

} // namespace waybill
