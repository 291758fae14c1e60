// The methods that a client may send, as plain values, and the numbers of all methods. Texts and
// tables point into the frame. Source: the AMQP 0-9-1 specification, with RabbitMQ's extensions.
#pragma once

#include "net/amqp/rules/frames.hpp"

namespace waybill::amqp {

/// `60'040_method` is method 40 of class 60.
namespace id {
inline constexpr auto connection_start = 10'010_method, connection_start_ok = 10'011_method;
inline constexpr auto connection_tune = 10'030_method, connection_tune_ok = 10'031_method;
inline constexpr auto connection_open = 10'040_method, connection_open_ok = 10'041_method;
inline constexpr auto connection_close = 10'050_method, connection_close_ok = 10'051_method;
inline constexpr auto connection_blocked = 10'060_method, connection_unblocked = 10'061_method;
inline constexpr auto update_secret = 10'070_method, update_secret_ok = 10'071_method;
inline constexpr auto channel_open = 20'010_method, channel_open_ok = 20'011_method;
inline constexpr auto channel_flow = 20'020_method, channel_flow_ok = 20'021_method;
inline constexpr auto channel_close = 20'040_method, channel_close_ok = 20'041_method;
inline constexpr auto access_request = 30'010_method, access_request_ok = 30'011_method;
inline constexpr auto exchange_declare = 40'010_method, exchange_declare_ok = 40'011_method;
inline constexpr auto exchange_delete = 40'020_method, exchange_delete_ok = 40'021_method;
inline constexpr auto exchange_bind = 40'030_method, exchange_bind_ok = 40'031_method;
inline constexpr auto exchange_unbind = 40'040_method, exchange_unbind_ok = 40'051_method;
inline constexpr auto queue_declare = 50'010_method, queue_declare_ok = 50'011_method;
inline constexpr auto queue_bind = 50'020_method, queue_bind_ok = 50'021_method;
inline constexpr auto queue_purge = 50'030_method, queue_purge_ok = 50'031_method;
inline constexpr auto queue_delete = 50'040_method, queue_delete_ok = 50'041_method;
inline constexpr auto queue_unbind = 50'050_method, queue_unbind_ok = 50'051_method;
inline constexpr auto basic_qos = 60'010_method, basic_qos_ok = 60'011_method;
inline constexpr auto basic_consume = 60'020_method, basic_consume_ok = 60'021_method;
inline constexpr auto basic_cancel = 60'030_method, basic_cancel_ok = 60'031_method;
inline constexpr auto basic_publish = 60'040_method, basic_return = 60'050_method;
inline constexpr auto basic_deliver = 60'060_method, basic_get = 60'070_method;
inline constexpr auto basic_get_ok = 60'071_method, basic_get_empty = 60'072_method;
inline constexpr auto basic_ack = 60'080_method, basic_reject = 60'090_method;
inline constexpr auto basic_recover_async = 60'100_method, basic_recover = 60'110_method;
inline constexpr auto basic_recover_ok = 60'111_method, basic_nack = 60'120_method;
inline constexpr auto confirm_select = 85'010_method, confirm_select_ok = 85'011_method;
inline constexpr auto tx_select = 90'010_method, tx_select_ok = 90'011_method;
inline constexpr auto tx_commit = 90'020_method, tx_commit_ok = 90'021_method;
inline constexpr auto tx_rollback = 90'030_method, tx_rollback_ok = 90'031_method;
} // namespace id

/// A method whose arguments mean nothing here: its number says all.
struct plain_method {
  method_id which{};
};

struct connection_start_ok {
  std::string_view client_properties, mechanism, response;
};
struct connection_tune_ok {
  std::uint16_t channel_max = 0;
  std::uint32_t frame_max = 0;
  std::uint16_t heartbeat_seconds = 0;
};
struct connection_update_secret {
  std::string_view secret;
};
struct connection_open {
  std::string_view vhost;
};
struct channel_flow {
  bool active = true;
};

struct exchange_declare {
  std::string_view name, type;
  bool passive = false, durable = false, auto_delete = false, internal = false, no_wait = false;
  std::string_view arguments{};
};
struct exchange_delete {
  std::string_view name;
  bool if_unused = false, no_wait = false;
};
struct queue_declare {
  std::string_view name;
  bool passive = false, durable = false, exclusive = false, auto_delete = false, no_wait = false;
  std::string_view arguments{};
};
struct queue_purge {
  std::string_view name;
  bool no_wait = false;
};
struct queue_delete {
  std::string_view name;
  bool if_unused = false, if_empty = false, no_wait = false;
};
/// `bind` or `unbind`, of a queue or of an exchange.
struct binding_change {
  bool binds = true, is_to_queue = true;
  std::string_view destination{}, source{}, routing_key{};
  bool no_wait = false;
  std::string_view arguments{};
};

struct basic_qos {
  std::uint32_t prefetch_bytes = 0;
  std::uint16_t prefetch_count = 0;
  bool global = false;
};
struct basic_consume {
  std::string_view queue, tag;
  bool no_ack = false, exclusive = false, no_wait = false;
  std::string_view arguments{};
};
struct basic_cancel {
  std::string_view tag;
  bool no_wait = false;
};
struct basic_publish {
  std::string_view exchange, routing_key;
  bool mandatory = false, immediate = false;
};
struct basic_get {
  std::string_view queue;
  bool no_ack = false;
};
/// `ack`, `reject` or `nack`.
struct basic_settle {
  method_id which{};
  std::uint64_t tag = 0;
  bool multiple = false, requeue = false;
};
struct basic_recover {
  bool requeue = false, no_wait = false;
};
struct confirm_select {
  bool no_wait = false;
};

using method = std::variant<refusal, plain_method, connection_start_ok, connection_tune_ok,
                            connection_open, channel_flow, exchange_declare, exchange_delete,
                            queue_declare, queue_purge, queue_delete, binding_change, basic_qos,
                            basic_consume, basic_cancel, basic_publish, basic_get, basic_settle,
                            basic_recover, confirm_select, connection_update_secret>;

/// Every table in the result is well-formed. A refusal: the payload is malformed, or no method that
/// clients send.
[[nodiscard]] method read_method(std::string_view payload);

struct credentials {
  std::string_view user, secret;
};
/// None: the mechanism is not PLAIN, AMQPLAIN or EXTERNAL, or its response is malformed.
[[nodiscard]] std::optional<credentials> credentials_of(const connection_start_ok& login);

/// `connection.close` on channel 0, else `channel.close`. @param cause 0: no method caused it
void write_close(std::string& out, channel_number channel, const refusal& why, method_id cause);

} // namespace waybill::amqp
