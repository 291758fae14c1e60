// A connection and a consumer, as the API lists them. Plain values that cross between nodes
// (actors/figures/summary.hpp). Source: docs/console.md.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <string>

namespace waybill {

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
};

} // namespace waybill
