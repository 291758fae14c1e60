// Writes topics and partitions as JSON, and changes them.
#include "net/admin/topics.hpp"

#include <algorithm>
#include <tuple>

namespace waybill::admin {

std::uint64_t held_messages(const topic_info& topic) {
  std::uint64_t sum = 0;
  for (const auto& p : topic.partitions)
    sum += p.held_messages;
  return sum;
}

std::size_t first_replicas(const topic_info& topic) {
  return topic.partitions.empty() ? 1 : topic.partitions.front().replicas.size();
}

milliseconds longest_wait(const topic_info& topic) {
  milliseconds longest{};
  for (const auto& p : topic.partitions)
    longest = std::max(longest, p.longest_wait);
  return longest;
}

bool takes_early(const topic_info& topic) {
  const auto age = topic.retention.age.value_or(milliseconds{0});
  return age > milliseconds{0} && longest_wait(topic) >= age;
}

json retention_json(const retention_change& r) {
  return {{"keep_ms", r.keep->count()}, {"age_ms", r.age->count()}, {"bytes", *r.bytes}};
}

json topic_json(const topic_info& topic) {
  json partitions = json::array(), backlog = json::array();
  for (const auto& each : topic.backlog)
    backlog.push_back(backlog_json(each));
  for (const auto& p : topic.partitions)
    partitions.push_back({{"partition", p.number},
                          {"state", p.state},
                          {"waiting", p.waiting},
                          {"detail", p.detail},
                          {"leader", p.leader},
                          {"epoch", p.epoch},
                          {"first_offset", p.first_offset.value},
                          {"next_offset", p.next_offset.value},
                          {"held_messages", p.held_messages},
                          {"groups", p.groups},
                          {"in_sync", p.in_sync},
                          {"replicas", p.replicas},
                          {"min_in_sync", p.min_in_sync},
                          {"longest_wait_ms", p.longest_wait.count()},
                          {"commit", position_json(p.commit)}});
  return {{"topic", topic.name},
          {"id", topic.id},
          {"id_text", std::to_string(topic.id)}, // beyond 2^53 many programs round the number
          {"created", iso_time(topic.created)},
          {"held_messages", held_messages(topic)},
          {"retention", retention_json(topic.retention)},
          {"durability", topic.local ? "local" : "replicated"},
          {"replicas", topic.replicas},
          {"partitions", std::move(partitions)},
          {"backlog", std::move(backlog)}};
}

json partition_json(const std::string& topic, const partition_info& p) {
  return {{"topic", topic},
          {"partition", p.number},
          {"state", p.state},
          {"waiting", p.waiting},
          {"leader", p.leader},
          {"epoch", p.epoch},
          {"replicas", p.replicas},
          {"in_sync", p.in_sync},
          {"min_in_sync", p.min_in_sync},
          {"commit", position_json(p.commit)},
          {"detail", p.detail}};
}

json created_json(const topic_info& topic) {
  return {{"topic", topic.name},
          {"partitions", topic.partitions.size()},
          {"replicas", first_replicas(topic)}};
}

json changed_json(const topic_info& topic) {
  return {{"topic", topic.name},
          {"retention", retention_json(topic.retention)},
          {"replicas", topic.replicas},
          {"taken_before_their_time", takes_early(topic)}};
}

json backlog_json(const group_backlog& group) {
  return {{"group", group.group},
          {"ready", group.waiting},
          {"oldest", time_json(group.oldest)},
          {"leased", group.with_consumers},
          {"delayed", group.delayed},
          {"dead", group.dead},
          {"consumers", group.consumers}};
}

void sort_backlog(std::vector<backlog_line>& lines) {
  const auto rank = [](const backlog_line& line) {
    const auto& g = line.group;
    return std::tuple{g.oldest == wall_time{} ? wall_time::max() : g.oldest, ~g.waiting,
                      std::string_view{line.topic}, std::string_view{g.group}};
  };
  std::ranges::sort(lines, {}, rank);
}

json backlog_json(const backlog_line& line) {
  json object{{"topic", line.topic}};
  object.update(backlog_json(line.group));
  return object;
}

topic_info change_topic(client& depot, const std::string& name, const topic_change& change) {
  if (change.kept.replicas > 0)
    depot.set_replicas(name, change.kept.replicas, change.kept.allow_single_replica);
  if (change.sets_retention())
    depot.set_topic(name, change.retention);
  return depot.describe_topic(name);
}

json delete_topic(client& depot, const std::string& name) {
  depot.delete_topic(name);
  return {{"topic", name}, {"deleted", true}};
}

partition_info find_partition(client& depot, const std::string& name, std::uint32_t number) {
  auto topic = depot.describe_topic(name);
  if (number >= topic.partitions.size())
    throw client_error{{ec::unknown_partition, "topic \"" + name + "\" has partitions 0 to " +
                                                   std::to_string(topic.partitions.size() - 1) +
                                                   ", not " + std::to_string(number)}};
  return topic.partitions[number];
}

} // namespace waybill::admin
