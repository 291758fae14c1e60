// A connection and a consumer, as the API lists them. Plain values that cross between nodes
// (actors/figures/summary.hpp). Source: docs/console.md.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

struct connection_traffic {
  std::uint64_t received_bytes = 0, sent_bytes = 0;
  double receive_rate = 0, send_rate = 0; ///< bytes a second
};

/// An open AMQP channel.
struct channel_info {
  std::uint16_t number = 0;
  std::uint32_t consumers = 0;
  std::uint32_t prefetch = 0, shared_prefetch = 0; ///< 0: no limit
  std::uint64_t unacked = 0;
  bool confirms = false, is_transactional = false;
  friend bool operator==(const channel_info&, const channel_info&) = default;
};

/// What only an AMQP connection has.
struct amqp_connection_info {
  std::string name, vhost; ///< `connection_name`; empty: the client gave none
  bool is_blocked = false;
  std::uint32_t channel_count = 0;
  std::vector<channel_info> channels{}; ///< in an answer, only if they were requested
  friend bool operator==(const amqp_connection_info&, const amqp_connection_info&) = default;
};

struct connection_info {
  std::string protocol; ///< one of `edge_protocol_names`
  std::string user;
  std::string login;   ///< how the user has logged in
  std::string address; ///< empty: a Unix socket
  std::string client;  ///< as the client describes itself
  bool has_tls = false;
  wall_time opened{};
  std::uint64_t id = 0;        ///< unique within the node's process
  std::uint32_t consumers = 0; ///< its subscriptions
  std::uint16_t port = 0;      ///< the client's; 0: it has none
  bool can_close = false;
  std::optional<connection_traffic> traffic{}; ///< none: it is not counted
  std::optional<amqp_connection_info> amqp{};
};

/// The consumers of one group that have the same name. The node of a connection knows the
/// subscription, and the leaders of the partitions know what is unacknowledged.
struct consumer_info {
  std::string topic, group, name;
  std::uint64_t prefetch = 0; ///< as requested when subscribing; 0: no limit was requested
  std::uint32_t subscriptions = 0;
  connection_info connection{}; ///< of the first subscription
  std::uint64_t unacked = 0;
  wall_time unacked_since{}; ///< the clock's epoch: nothing is unacknowledged
  bool is_silent = false;    ///< a lease has expired, and it has sent nothing since
  /// Of a member of one of Kafka's groups: its assignment, and the group's state in Kafka's words.
  std::vector<std::uint32_t> partitions{};
  std::string group_state{};
  std::string member_id{}; ///< as the member knows it; `name` is a valid name
};

} // namespace waybill
