// Joins a group's offsets from the leaders with its members from the coordinator.
#include "net/admin/clients.hpp"

#include "net/client/ask.hpp"

#include <algorithm>
#include <map>
#include <ranges>

namespace waybill::admin {

WAYBILL_TABLE(closed_connection, "ConnectionClosed", "",
              {WAYBILL_JSON(node, "node"), WAYBILL_JSON(id, "id"), WAYBILL_JSON(closed, "closed")});
WAYBILL_TABLE(
    kafka_partition_view, "", "",
    {
        WAYBILL_JSON(partition, "partition"),
        WAYBILL_JSON(committed, "committed", "Null: no offset was committed").or_null(),
        WAYBILL_JSON(end, "end", "The next record's offset; null: not known now").or_null(),
        WAYBILL_JSON(lag, "lag", "Null: the partition does not respond").or_null(),
        WAYBILL_JSON(member, "member", "Null: it is not assigned").or_null(),
    });
WAYBILL_TABLE(kafka_group_view, "KafkaGroup", "A group of the kind `offsets`, in one topic",
              {
                  WAYBILL_JSON(state, "state",
                               "Unknown: its coordinator does not list the members now")
                      .one_of("Empty PreparingRebalance CompletingRebalance Stable Unknown"),
                  WAYBILL_JSON(members, "members", "At most 1,000, over all topics of the group"),
                  WAYBILL_JSON(partitions, "partitions"),
              });

namespace {

kafka_group_view members_of(admin_api& cluster, const std::string& topic, const group_info& group) {
  if (std::ranges::all_of(group.partitions, [](const auto& each) { return each.consumers == 0; }))
    return {"Empty"};
  try {
    auto [state, members] = ask(cluster, model::list_group_members_request{topic, group.name});
    return {state.empty() ? "Unknown" : state, std::move(members)};
  } catch (const client_error&) { // the rest of the description is still of use
    return {"Unknown"};
  }
}

/// With a row for every partition, also for those that do not respond.
std::map<std::uint32_t, kafka_partition_view> end_offsets_of(admin_api& cluster,
                                                             const std::string& topic) {
  std::map<std::uint32_t, kafka_partition_view> rows;
  try {
    for (const auto& each : cluster.describe_topic(topic).partitions)
      rows[each.number].end =
          each.state == "leading" ? std::optional{each.next_offset.value} : std::nullopt;
  } catch (const client_error&) {
    return {};
  }
  return rows;
}

} // namespace

closed_connection close_connection(admin_api& cluster,
                                   const model::close_connection_request& request) {
  const auto [answer, was_repeated] = cluster.send(model::erased(request));
  // An earlier attempt, whose answer was lost, may have closed it.
  if (!answer && !(was_repeated && answer.error().code == ec::not_found))
    throw client_error{answer.error()};
  return {request.node, request.id};
}

std::optional<kafka_group_view> describe_kafka_group(admin_api& cluster, const std::string& topic,
                                                     const group_info& group) {
  if (group.policy.kind != group_kind::offsets)
    return std::nullopt;
  auto view = members_of(cluster, topic, group);
  std::map<std::uint32_t, std::string> owners;
  for (const auto& member : view.members)
    for (const auto partition : member.partitions)
      owners[partition] = member.id;
  auto rows = end_offsets_of(cluster, topic);
  for (const auto& each : group.partitions) {
    auto& row = rows[each.partition];
    if (each.committed)
      row.committed = each.committed->value;
    row.lag = each.ready; // the offsets in between may also be those of rolled-back messages
  }
  for (auto& [number, row] : rows) {
    row.partition = number;
    row.member = owners[number];
    view.partitions.push_back(std::move(row));
  }
  return view;
}

kafka_ids::kafka_ids(admin_api& cluster, const std::string& topic,
                     std::vector<std::string> groups) {
  std::erase_if(groups, [](const std::string& each) { return !each.starts_with("kafka."); });
  try {
    for (const auto some : groups | std::views::chunk(model::kafka_ids_max)) {
      const auto found =
          ask(cluster, model::list_kafka_ids_request{topic, {some.begin(), some.end()}});
      for (const auto& [group, id] : std::views::zip(some, found.ids))
        ids_.emplace(group, id);
    }
  } catch (const client_error&) { // the groups' names serve as well, and 0.3.0 lacks the call
    return;
  }
}

kafka_ids::kafka_ids(admin_api& cluster, const std::string& topic,
                     const std::vector<group_info>& groups)
    : kafka_ids{cluster, topic,
                groups | std::views::transform(&group_info::name) |
                    std::ranges::to<std::vector>()} {}

std::string kafka_ids::of(const std::string& group) const {
  const auto found = ids_.find(group);
  return found == ids_.end() ? "" : found->second;
}

std::string kafka_id_of(admin_api& cluster, const std::string& topic, const std::string& group) {
  return kafka_ids{cluster, topic, std::vector{group}}.of(group);
}

} // namespace waybill::admin
