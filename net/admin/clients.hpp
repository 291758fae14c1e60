// Connected clients: closing a connection, and one of Kafka's groups as its users know it.
#pragma once

#include "net/admin/operation.hpp"
#include "net/model/clients.hpp"

#include <map>

namespace waybill::admin {

struct closed_connection {
  std::string node;
  std::uint64_t id = 0;
  bool closed = true;
};
WAYBILL_HAS_TABLE(closed_connection);
/// @throws client_error
closed_connection close_connection(admin_api& cluster,
                                   const model::close_connection_request& request);

struct kafka_partition_view {
  std::uint32_t partition = 0;
  std::optional<std::uint64_t> committed{}, end{};
  std::optional<std::uint64_t> lag{}; ///< none: the partition does not respond
  std::string member{};               ///< empty: none has it
};
struct kafka_group_view {
  std::string state; ///< in Kafka's words, or `Unknown`
  std::vector<model::group_member> members{};
  std::vector<kafka_partition_view> partitions{};
};
WAYBILL_HAS_TABLE(kafka_group_view);

/// What cannot be learned now is left out, so this does not throw. None: the group is not of the
/// kind `offsets`.
[[nodiscard]] std::optional<kafka_group_view>
describe_kafka_group(admin_api& cluster, const std::string& topic, const group_info& group);

/// The group ids that Kafka's clients use for some groups of a topic, where they differ from the
/// groups' names.
class kafka_ids {
public:
  /// Asks the node only if some name may stand for an id. If the node does not tell, none is known.
  kafka_ids(admin_api& cluster, const std::string& topic, std::vector<std::string> groups);
  kafka_ids(admin_api& cluster, const std::string& topic, const std::vector<group_info>& groups);
  /// Empty: the group has no other name.
  [[nodiscard]] std::string of(const std::string& group) const;

private:
  std::map<std::string, std::string> ids_;
};
/// Likewise for one group.
[[nodiscard]] std::string kafka_id_of(admin_api& cluster, const std::string& topic,
                                      const std::string& group);

} // namespace waybill::admin
