// Writes groups as JSON, and finds them.
#include "net/admin/groups.hpp"

#include <algorithm>
#include <set>

namespace waybill::admin {

namespace {

struct topic_group {
  std::string_view topic;
  const group_info* group = nullptr;
  std::optional<kafka_group_view> kafka{};
  std::string kafka_id{};
};
WAYBILL_TABLE(
    topic_group, "GroupDetails", "",
    {WAYBILL_JSON(topic, "topic"), WAYBILL_JSON(group, "*"),
     WAYBILL_JSON(kafka, "kafka", "For a group of the kind `offsets`; not in lists").or_absent(),
     WAYBILL_JSON(kafka_id, "kafka_id",
                  "The group id that Kafka's clients use, if it is not the group's name")
         .or_absent()});

struct topic_finding {
  std::string_view topic, group;
  const group_finding* finding = nullptr;
};
std::string first_id_of(const topic_finding& of) {
  const auto& first = of.finding->first;
  return first ? message_id(of.topic, of.finding->partition, *first) : "";
}
WAYBILL_TABLE(topic_finding, "GroupFinding", "",
              {
                  WAYBILL_JSON(topic, "topic"),
                  WAYBILL_JSON(group, "group"),
                  WAYBILL_JSON(finding, "*").except("since consumers"),
                  model::computed<first_id_of>("first", "A message id").or_null(),
                  model::computed<&topic_finding::finding>("*").only("since consumers"),
              });

struct seen_drops {
  std::string_view topic, group;
  std::uint64_t dropped_unread = 0;
};
WAYBILL_TABLE(seen_drops, "SeeDroppedAnswer", "",
              {
                  WAYBILL_JSON(topic, "topic"),
                  WAYBILL_JSON(group, "group"),
                  WAYBILL_JSON(dropped_unread, "dropped_unread"),
              });

} // namespace

void add_group_schemas(schema_set& to) {
  to.add<topic_group, topic_finding, seen_drops, kafka_group_view, model::group_member,
         closed_connection>();
}

json group_json(const std::string& topic, const group_info& group,
                std::optional<kafka_group_view> kafka, std::string kafka_id) {
  return json_of(topic_group{topic, &group, std::move(kafka), std::move(kafka_id)});
}

group_info find_group(admin_api& depot, const std::string& topic, const std::string& group) {
  const auto unknown = "Cannot determine whether topic " + topic + " has a group `" + group + "`: ";
  const failure missing{ec::unknown_group, "Topic " + topic + " has no group `" + group +
                                               "`; `waybill group list " + topic +
                                               "` lists its groups."};
  // The list leaves out a partition whose leader is late, and the description may find it well.
  for (int attempt = 0; attempt < 3; ++attempt) {
    auto groups = depot.list_groups(topic);
    const auto found = std::ranges::find(groups, group, &group_info::name);
    if (found != groups.end())
      return std::move(*found);
    std::set<std::uint32_t> listed;
    for (const auto& each : groups)
      for (const auto& p : each.partitions)
        listed.insert(p.partition);
    bool is_complete = true;
    for (const auto& p : depot.describe_topic(topic).partitions) {
      if (p.state != "leading")
        throw client_error{{ec::partition_offline, unknown + partition_text(topic, p.number) +
                                                       " is " + p.state +
                                                       (p.detail.empty() ? "." : ": " + p.detail)}};
      is_complete &= p.groups == 0 || listed.contains(p.number);
    }
    if (is_complete)
      throw client_error{missing};
  }
  throw client_error{{ec::partition_offline, unknown + "a leader answers late; try again."}};
}

const model::table& finding_table() { return model::table_for<topic_finding>(); }

json why_json(const std::string& topic, const std::string& group, const group_finding& f) {
  return json_of(topic_finding{topic, group, &f});
}

bool is_new_group(admin_api& depot, const std::string& topic, const std::string& group) {
  try {
    (void)find_group(depot, topic, group);
    return false;
  } catch (const client_error& e) {
    if (e.code() != ec::unknown_group)
      throw;
    return true;
  }
}

json see_dropped(admin_api& depot, const std::string& topic, const std::string& group) {
  std::uint64_t dropped = 0;
  for (const auto& p : find_group(depot, topic, group).partitions)
    dropped += p.dropped_unread - std::min(p.dropped_unread, p.dropped_seen);
  depot.saw_dropped(topic, group);
  return json_of(seen_drops{topic, group, dropped});
}

} // namespace waybill::admin
