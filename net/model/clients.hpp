// The calls about connected clients: their connections, and the members of Kafka's groups.
#pragma once

#include "net/model/request.hpp"
#include "net/model/table.hpp"
#include "storage/model/types.hpp"

#include <optional>
#include <string>
#include <vector>

namespace waybill::model {

struct traffic {
  std::uint64_t received_bytes = 0, sent_bytes = 0;
  double receive_rate = 0, send_rate = 0;
};

struct listed_connection {
  std::string node;
  std::uint64_t id = 0;
  std::string protocol, user, login, address, client;
  bool has_tls = false;
  wall_time opened{};
  std::uint64_t consumers = 0;
  std::uint32_t port = 0;
  std::string name{}, vhost{}; ///< only of AMQP, like the next two
  std::uint32_t channels = 0;
  bool is_blocked = false;
  bool can_close = false;
  std::optional<model::traffic> traffic{};
};
WAYBILL_HAS_TABLE(listed_connection);

struct connection_listing {
  std::vector<listed_connection> connections;
  std::vector<std::string> missing; ///< nodes
  bool is_truncated = false;
};
struct list_connections_request {
  WAYBILL_ANSWERED_BY(connection_listing);
  std::string node{}, pattern{}; ///< empty: all
};

inline constexpr std::size_t close_reason_bytes_max = 200;
struct close_connection_request {
  WAYBILL_ANSWERED_BY(none);
  std::string node;
  std::uint64_t id = 0;
  std::string reason{};
};

struct group_member {
  std::string id, client_id;
  std::string user, address; ///< empty unless the caller is an administrator
  std::vector<std::uint32_t> partitions;
};
WAYBILL_HAS_TABLE(group_member);
struct group_membership {
  std::string state; ///< empty: no node lists a member
  std::vector<group_member> members;
};
struct list_group_members_request {
  WAYBILL_ANSWERED_BY(group_membership);
  std::string topic, group;
};

inline constexpr std::size_t kafka_ids_max = 1'000; ///< in one call
struct kafka_id_listing {
  std::vector<std::string> ids; ///< one for each group; empty: it has no other name
};
struct list_kafka_ids_request {
  WAYBILL_ANSWERED_BY(kafka_id_listing);
  std::string topic;
  std::vector<std::string> groups;
};

} // namespace waybill::model
