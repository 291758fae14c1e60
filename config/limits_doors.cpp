// The part of the page of limits that bounds clients: connections, requests and their sizes.
#include "config/batch_overhead.hpp"
#include "config/limit_table.hpp"
#include "storage/model/compression.hpp"

namespace waybill::limit_table {

void add_net(keys& to) {
  constexpr auto g = &limits::net;
  using m = net_limits;
  to.push_back(
      count<g, &m::message_bytes_max>("net.message-bytes-max", "bytes", {kib, 16 * mib},
                                      "What one message may weigh: key, headers and body together.",
                                      "The publish is refused with message_too_large.", answered));
  to.push_back(count<g, &m::batch_bytes_max>(
      "net.batch-bytes-max", "bytes", {kib + batch_overhead, batch_bytes_most},
      "What one serialised batch of messages may weigh, as it comes and when "
      "it is decompressed.",
      "The publish is refused with batch_too_large.", answered));
  to.push_back(
      count<g, &m::batch_messages_max>("net.batch-messages-max", "messages", {1, 1'000'000},
                                       "How many messages one batch may carry.",
                                       "The publish is refused with limit_reached.", answered));
  to.push_back(count<g, &m::connections_max>(
      "net.connections-max", "connections", {1, 1'000'000},
      "How many clients may be connected at the same time.",
      "A further connection is closed at once; those that exist go on.", near));
  to.push_back(count<g, &m::sessions_max>(
      "net.sessions-max", "sessions", {1, 1'000'000},
      "How many producers and subscriptions one connection may have open.",
      "Opening a further one is refused with limit_reached.", answered));
  to.push_back(count<g, &m::in_flight_max>(
      "net.in-flight-max", "batches", {1, 1'000'000},
      "How many publishes of one producer may wait for their receipts.",
      "A further publish is refused with overloaded and may be repeated.", answered));
  to.push_back(count<g, &m::connection_bytes_max>(
      "net.connection-bytes-max", "bytes", {kib + batch_overhead, 64 * gib},
      "What the unanswered calls of one connection may weigh together.",
      "The node reads no more from that connection until answers have gone out.", answered));
  to.push_back(span<g, &m::login_timeout>("net.login-timeout", milliseconds{100}, 10 * minute,
                                          "How long a new connection may take to log in.",
                                          "The connection is closed; nothing was accepted from it.",
                                          answered));
}

void add_http(keys& to) {
  constexpr auto g = &limits::http;
  using m = http_limits;
  to.push_back(count<g, &m::connections_max>(
      "http.connections-max", "connections", {1, 100'000},
      "How many may be connected over HTTP at the same time.",
      "A further connection is closed at once; those that exist go on.", near));
  to.push_back(count<g, &m::metrics_topics_max>(
      "http.metrics-topics-max", "topics", {1, 1'000'000},
      "How many topics that this node leads have metrics of their own.",
      "None of them has: the metrics of all are told as sums.", near));
  to.push_back(count<g, &m::waiting_max>(
      "http.waiting-max", "requests", {1, 10'000},
      "How many requests over HTTP may wait for messages at the same time.",
      "A further one is refused with overloaded and may be repeated.", answered));
  to.push_back(span<g, &m::wait_max>("http.wait-max", milliseconds{1}, 10 * minute,
                                     "How long one request over HTTP may wait for messages.",
                                     "A longer wait is refused with bad_argument.", answered));
  to.push_back(count<g, &m::series_bytes>(
      "http.series-bytes", "bytes", {0, 16 * gib},
      "What the history of the console's charts may weigh.",
      "The quietest groups have no history, and their pages say so.", none));
}

void add_amqp(keys& to) {
  constexpr auto g = &limits::amqp;
  using m = amqp_limits;
  to.push_back(count<g, &m::channels_max>(
      "amqp.channels-max", "channels", {1, 65'535}, "How many channels one connection may have.",
      "A channel with a higher number closes the connection with 530.", answered));
  to.push_back(count<g, &m::frame_max>(
      "amqp.frame-max", "bytes", {4 * kib, 16 * mib},
      "The largest frame that the node offers; a larger body comes in several.",
      "A larger frame closes the connection with 501.", answered));
  to.push_back(span<g, &m::heartbeat>(
      "amqp.heartbeat", milliseconds{0}, hour,
      "The heartbeat that the node offers, in whole seconds, and the client may change; 0: none.",
      "A connection that is silent for twice the agreed time ends.", none));
  to.push_back(count<g, &m::exchanges_max>("amqp.exchanges-max", "exchanges", {1, 1'000'000},
                                           "How many exchanges clients may declare.",
                                           "A further one is refused with 406.", near));
  to.push_back(count<g, &m::bindings_max>("amqp.bindings-max", "bindings", {1, 1'000'000},
                                          "How many bindings there may be.",
                                          "A further one is refused with 406.", near));
  to.push_back(span<g, &m::confirm_timeout>(
      "amqp.confirm-timeout", milliseconds{100}, hour,
      "How long the node repeats a publish, or another call, that a queue cannot take now.",
      "The publish gets basic.nack; any other call closes the connection with 320.", answered));
  to.push_back(span<g, &m::consumer_timeout>(
      "amqp.consumer-timeout", milliseconds{100}, 365 * day,
      "How long a client may keep a message without acknowledging it.",
      "The channel is closed with 406, and what it held counts a failed attempt.", answered));
}

} // namespace waybill::limit_table
