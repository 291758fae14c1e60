// The part of the page of limits that bounds clients: connections, requests and their sizes.
#include "config/batch_overhead.hpp"
#include "config/limit_table.hpp"
#include "storage/model/compression.hpp"

namespace waybill::limit_table {

void add_net(keys& to) {
  constexpr auto g = &limits::net;
  using m = net_limits;
  to.push_back(count<g, &m::message_bytes_max>(
      "net.message-bytes-max", "bytes", {kib, 17 * mib},
      "Maximum size of one message, including key, headers and a body of at most 16 MiB; over AMQP "
      "only the body counts.",
      "The publish is refused with message_too_large.", answered));
  to.push_back(count<g, &m::batch_bytes_max>(
      "net.batch-bytes-max", "bytes", {kib + batch_overhead, batch_bytes_most},
      "Maximum size of one serialised batch, both as received and decompressed.",
      "The publish is refused with batch_too_large.", answered));
  to.push_back(count<g, &m::batch_messages_max>(
      "net.batch-messages-max", "messages", {1, 1'000'000}, "Maximum messages per batch.",
      "The publish is refused with limit_reached.", answered));
  to.push_back(count<g, &m::connections_max>(
      "net.connections-max", "connections", {1, 1'000'000},
      "Maximum concurrent client connections.",
      "Further connections are closed immediately; existing ones are unaffected.", near));
  to.push_back(
      count<g, &m::sessions_max>("net.sessions-max", "sessions", {1, 1'000'000},
                                 "Maximum open producers and subscriptions per connection.",
                                 "Opening another one is refused with limit_reached.", answered));
  to.push_back(count<g, &m::in_flight_max>(
      "net.in-flight-max", "batches", {1, 1'000'000}, "Maximum unconfirmed batches per producer.",
      "Further publishes are refused with overloaded and can be retried.", answered));
  to.push_back(count<g, &m::connection_bytes_max>(
      "net.connection-bytes-max", "bytes", {kib + batch_overhead, 64 * gib},
      "Maximum total size of the pending requests of one connection.",
      "The node stops reading from that connection until it has sent responses.", answered));
  to.push_back(span<g, &m::login_timeout>("net.login-timeout", milliseconds{100}, 10 * minute,
                                          "Timeout for a new connection to log in.",
                                          "The connection is closed; nothing was accepted from it.",
                                          answered));
}

void add_http(keys& to) {
  constexpr auto g = &limits::http;
  using m = http_limits;
  to.push_back(count<g, &m::connections_max>(
      "http.connections-max", "connections", {1, 100'000}, "Maximum concurrent HTTP connections.",
      "Further connections are closed immediately; existing ones are unaffected.", near));
  to.push_back(count<g, &m::metrics_topics_max>(
      "http.metrics-topics-max", "topics", {1, 1'000'000},
      "Maximum topics led by this node that get per-topic metrics.",
      "Per-topic metrics are turned off, and only totals are reported.", near));
  to.push_back(count<g, &m::waiting_max>(
      "http.waiting-max", "requests", {1, 10'000},
      "Maximum HTTP requests that wait for messages at the same time (long polling).",
      "Further requests are refused with overloaded and can be retried.", answered));
  to.push_back(span<g, &m::wait_max>("http.wait-max", milliseconds{1}, 10 * minute,
                                     "Maximum time that one HTTP request may wait for messages.",
                                     "A longer wait is refused with bad_argument.", answered));
  to.push_back(count<g, &m::series_bytes>(
      "http.series-bytes", "bytes", {0, 16 * gib},
      "Memory for the history of the console's charts.",
      "The least active groups have no history, and their pages say so.", none));
}

void add_amqp(keys& to) {
  constexpr auto g = &limits::amqp;
  using m = amqp_limits;
  to.push_back(count<g, &m::channels_max>(
      "amqp.channels-max", "channels", {1, 65'535}, "Maximum channels per connection.",
      "A channel with a higher number closes the connection with 530.", answered));
  to.push_back(count<g, &m::frame_max>(
      "amqp.frame-max", "bytes", {4 * kib, 16 * mib},
      "Maximum frame size that the node offers; a larger body is split into several frames.",
      "A larger frame closes the connection with 501.", answered));
  to.push_back(span<g, &m::heartbeat>(
      "amqp.heartbeat", milliseconds{0}, hour,
      "Heartbeat interval that the node offers, in whole seconds; the client may change it, and 0 "
      "disables it.",
      "A connection that is silent for twice the negotiated interval is closed.", none));
  to.push_back(count<g, &m::exchanges_max>("amqp.exchanges-max", "exchanges", {1, 1'000'000},
                                           "Maximum exchanges that clients may declare.",
                                           "Further exchanges are refused with 406.", near));
  to.push_back(count<g, &m::bindings_max>("amqp.bindings-max", "bindings", {1, 1'000'000},
                                          "Maximum number of bindings.",
                                          "Further bindings are refused with 406.", near));
  to.push_back(count<g, &m::exclusive_bytes_max>(
      "amqp.exclusive-bytes-max", "bytes", {64 * kib, 1'024 * gib},
      "Memory for the messages of this node's exclusive queues; a queue may hold as much as stays "
      "free.",
      "A publish gets basic.nack, or closes its channel with 406.", near));
  to.push_back(span<g, &m::confirm_timeout>(
      "amqp.confirm-timeout", milliseconds{100}, hour,
      "How long the node retries a publish or another operation while a queue is unavailable.",
      "A publish gets basic.nack; any other operation closes the connection with 320.", answered));
  to.push_back(span<g, &m::consumer_timeout>(
      "amqp.consumer-timeout", milliseconds{100}, 365 * day,
      "How long a client may hold a message without acknowledging it.",
      "The channel is closed with 406, and a failed attempt is counted for its unacked messages.",
      answered));
  to.push_back(span<g, &m::fail_for>(
      "amqp.fail-for", milliseconds{0}, 365 * day,
      "How long a message of a new queue without x-delivery-limit may keep failing; after 20 "
      "attempts it is retried once a second, and 0 disables that.",
      "The message becomes a dead letter.", none));
}

void add_kafka(keys& to) {
  constexpr auto g = &limits::kafka;
  using m = kafka_limits;
  constexpr auto century = 36'500 * day;
  to.push_back(count<g, &m::partitions>(
      "kafka.partitions", "partitions", {1, 10'000},
      "Partitions of a topic that a Kafka client creates without giving their number.",
      "Further members of a group get no partition of the topic.", none));
  to.push_back(span<g, &m::retain_age>("kafka.retain-age", milliseconds{0}, century,
                                       "Maximum age of the records of a topic that a Kafka client "
                                       "creates without retention.ms; 0 disables it.",
                                       "Older records are deleted, read or not, as in Kafka.",
                                       none));
  to.push_back(span<g, &m::group_expiry>(
      "kafka.group-expiry", milliseconds{0}, century,
      "How long a Kafka group may have no members and no commits; 0 disables it.",
      "The group is deleted with its offsets.", none));
  to.push_back(span<g, &m::group_grace>(
      "kafka.group-grace", milliseconds{0}, 366 * day,
      "How long records are kept for a Kafka group that has never committed, once its last member "
      "has left.",
      "The partitions forget the group, and its unread records go to the trash.", none));
  to.push_back(span<g, &m::rebalance_delay>(
      "kafka.rebalance-delay", milliseconds{0}, minute,
      "How long the first member of an empty Kafka group waits for further members.",
      "The partitions are assigned to those that have joined.", none));
  to.push_back(count<g, &m::request_bytes_max>(
      "kafka.request-bytes-max", "bytes", {16 * kib, gib}, "Maximum size of one request.",
      "The connection is closed, and the log says why.", answered));
  to.push_back(count<g, &m::batch_records_max>(
      "kafka.batch-records-max", "records", {1, 1'000'000},
      "Maximum records per batch; net.batch-bytes-max limits its size after conversion.",
      "The batch is refused with MESSAGE_TOO_LARGE.", answered));
  to.push_back(count<g, &m::fetch_bytes_max>(
      "kafka.fetch-bytes-max", "bytes", {kib, gib},
      "Maximum size of the records of one fetch; the first record is always returned.",
      "The next fetch returns the rest.", none));
  to.push_back(span<g, &m::fetch_wait_max>("kafka.fetch-wait-max", milliseconds{1}, 10 * minute,
                                           "Maximum time that one fetch waits for records.",
                                           "The fetch returns what there is.", none));
  to.push_back(span<g, &m::transaction_timeout_max>(
      "kafka.transaction-timeout-max", milliseconds{1'000}, std::chrono::days{7},
      "Maximum transaction.timeout.ms of a producer.",
      "The producer is refused with INVALID_TRANSACTION_TIMEOUT.", answered));
  to.push_back(count<g, &m::members_max>(
      "kafka.members-max", "members", {1, 100'000}, "Maximum members per Kafka group.",
      "Further members are refused with GROUP_MAX_SIZE_REACHED.", near));
  to.push_back(count<g, &m::groups_max>(
      "kafka.groups-max", "groups", {1, 1'000'000},
      "Maximum number of Kafka groups that have members.",
      "Members of further groups are refused with POLICY_VIOLATION.", near));
}

} // namespace waybill::limit_table
