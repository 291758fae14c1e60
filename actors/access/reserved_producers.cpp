// Each gateway has a name, or a prefix.
#include "actors/access/reserved_producers.hpp"

#include "actors/rules/delivery/redriven_batch.hpp"
#include "storage/amqp/names.hpp"
#include "storage/model/request_names.hpp"

namespace waybill {

std::optional<failure> reserved_producer(std::string_view name) {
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

net_limits limits_of_producer(const limits& all, std::string_view name) {
  auto own = all.net;
  if (name.starts_with(amqp::producer_prefix)) {
    own.message_bytes_max += all.amqp.frame_max + death_headers_bytes_max;
    own.batch_bytes_max += all.amqp.frame_max + death_headers_bytes_max;
  }
  return own;
}

} // namespace waybill
