// The keys `amqp.*` and `kafka.*` that are no limits.
#include "config/option_kinds.hpp"

namespace waybill::option_kinds {

void add_amqp(std::vector<option>& to) {
  to.push_back(optional_listen(
      "amqp.listen", "Address for AMQP 0-9-1 clients, usually on port 5672; empty disables it.",
      [](auto& in) -> auto& { return in.amqp.listen; }));
  to.push_back(advertise(
      "amqp.advertise",
      "The address that the log gives for amqp.listen; empty: as for http.advertise.",
      [](auto& in) -> auto& { return in.amqp.advertise; }));
  to.push_back(optional_listen(
      "amqp.tls-listen", "Address for AMQP over TLS only, usually on port 5671; empty disables it.",
      [](auto& in) -> auto& { return in.amqp.tls_listen; }));
  to.push_back(advertise(
      "amqp.tls-advertise", "The same for amqp.tls-listen.",
      [](auto& in) -> auto& { return in.amqp.tls_advertise; }));
  to.push_back(placing(
      "amqp.product", "a string of 1 to 128 bytes",
      "The product name reported to AMQP clients, for programs that require RabbitMQ.",
      [](auto& in) -> auto& { return in.amqp.product; },
      [](const std::string& text) { return !text.empty() && text.size() <= 128; }));
  to.push_back(toggle(
      "amqp.nack-counts",
      "Whether basic.nack with requeue counts an attempt, as basic.reject does.",
      [](auto& in) -> auto& { return in.amqp.nack_counts; }));
  to.push_back(toggle(
      "amqp.keep-expired",
      "Whether expired and rejected messages are kept as dead letters in a queue without a "
      "dead-letter exchange.",
      [](auto& in) -> auto& { return in.amqp.keep_expired; }));
  to.push_back(toggle(
      "amqp.exclusive-in-memory",
      "Whether direct reply-to and exclusive queues without dead letters use only this node's "
      "memory.",
      [](auto& in) -> auto& { return in.amqp.exclusive_in_memory; }));
}

void add_kafka(std::vector<option>& to) {
  to.push_back(optional_listen(
      "kafka.listen", "Address for Kafka clients, usually on port 9092; empty disables it.",
      [](auto& in) -> auto& { return in.kafka.listen; }));
  to.push_back(advertise(
      "kafka.advertise",
      "Where Kafka clients are told to connect; empty: as for http.advertise, or on a single node "
      "the address that was dialled.",
      [](auto& in) -> auto& { return in.kafka.advertise; }));
  to.push_back(toggle(
      "kafka.auto-create",
      "Whether a topic is created when a Kafka client that may manage it first uses it.",
      [](auto& in) -> auto& { return in.kafka.auto_create; }));
}

} // namespace waybill::option_kinds
