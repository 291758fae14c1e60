// Names and epochs of a partition's record.
#include "actors/rules/replication/partition_record.hpp"

#include "storage/model/entry.hpp"

#include <algorithm>

namespace waybill {

epoch epoch_after(epoch recorded, wall_time now) {
  const auto since_1970 = std::max(now.time_since_epoch(), std::chrono::milliseconds{0});
  return epoch{std::max(recorded.value + 1, static_cast<std::uint64_t>(since_1970.count()))};
}

std::uint64_t node_number(std::string_view name) { return hash_of(name).low; }

replica_name name_of(const member_record& member) {
  return {node_number(member.node), member.copy};
}

std::vector<replica_name> names_of(std::span<const member_record> members) {
  std::vector<replica_name> names;
  for (const auto& each : members)
    names.push_back(name_of(each));
  return names;
}

bool has_node(std::span<const std::string> nodes, std::string_view node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

bool has_node(std::span<const member_record> members, std::string_view node) {
  return std::ranges::find(members, node, &member_record::node) != members.end();
}

bool has_replica(const partition_record& record, std::string_view node) {
  return has_node(record.replicas, node) || has_node(record.in_sync, node);
}

} // namespace waybill
