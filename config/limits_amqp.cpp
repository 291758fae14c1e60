// The page of limits: the lines for AMQP clients.
#include "config/limit_table.hpp"

namespace waybill::limit_table {

void add_amqp(keys& to) {
  using enum limit_alarm;
  using namespace std::chrono_literals;
  constexpr auto g = &limits::amqp;
  using m = amqp_limits;
  to.push_back(count<g, &m::channels_max>(
      "amqp.channels-max", "channels", 1, 65'535, "How many channels one connection may have.",
      "A channel with a higher number closes the connection with 530.", answered));
  to.push_back(count<g, &m::frame_max>(
      "amqp.frame-max", "bytes", 4'096, 16u << 20,
      "The largest frame that the node offers; a larger body comes in several.",
      "A larger frame closes the connection with 501.", answered));
  to.push_back(span<g, &m::heartbeat>(
      "amqp.heartbeat", 0s, 1h,
      "The heartbeat that the node offers, in whole seconds; 0: none. The client decides.",
      "A connection that is silent for twice the agreed time ends.", none));
  to.push_back(count<g, &m::exchanges_max>("amqp.exchanges-max", "exchanges", 1, 1'000'000,
                                           "How many exchanges clients may declare.",
                                           "A further one is refused with 406.", near));
  to.push_back(count<g, &m::bindings_max>("amqp.bindings-max", "bindings", 1, 1'000'000,
                                          "How many bindings there may be.",
                                          "A further one is refused with 406.", near));
  to.push_back(span<g, &m::confirm_timeout>(
      "amqp.confirm-timeout", 100ms, 1h,
      "How long the node repeats a publish, or another call, that a queue cannot take now.",
      "The publish gets basic.nack; any other call closes the connection with 320.", answered));
  to.push_back(span<g, &m::consumer_timeout>(
      "amqp.consumer-timeout", 100ms, std::chrono::days{365},
      "How long a client may keep a message without acknowledging it.",
      "The channel is closed with 406, and what it held counts a failed attempt.", answered));
}

} // namespace waybill::limit_table
