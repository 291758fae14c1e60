// Writes topics and partitions as JSON, and changes them.
#include "net/admin/topics.hpp"

#include "net/admin/requests.hpp"

#include <algorithm>
#include <tuple>

namespace waybill::admin {

namespace {

struct created_topic {
  std::string_view topic;
  std::size_t partitions = 0, replicas = 0;
};
WAYBILL_TABLE(created_topic, "CreateTopicAnswer", "",
              {
                  WAYBILL_JSON(topic, "topic"),
                  WAYBILL_JSON(partitions, "partitions"),
                  WAYBILL_JSON(replicas, "replicas"),
              });

struct changed_topic {
  const topic_info* topic = nullptr;
  bool takes_early = false;
  std::size_t partitions = 0;
};
WAYBILL_TABLE(changed_topic, "SetTopicAnswer", "",
              {WAYBILL_JSON(topic, "*").only("topic retention replicas"),
               WAYBILL_JSON(partitions, "partitions"),
               WAYBILL_JSON(takes_early, "taken_before_their_time",
                            "Retention by age deletes messages before they are due")});

struct deleted_topic {
  std::string_view topic;
  bool deleted = true;
};
WAYBILL_TABLE(deleted_topic, "DeleteTopicAnswer", "",
              {WAYBILL_JSON(topic, "topic"), WAYBILL_JSON(deleted, "deleted")});

} // namespace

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

WAYBILL_TABLE(
    partition_details, "PartitionDetails", "",
    {WAYBILL_JSON(topic, "topic"),
     WAYBILL_JSON(partition, "*")
         .only("partition state waiting leader epoch replicas in_sync min_in_sync commit detail")});

WAYBILL_TABLE(backlog_line, "", "", {WAYBILL_JSON(topic, "topic"), WAYBILL_JSON(group, "*")});

void add_topic_schemas(schema_set& to) {
  to.add<topic_info, partition_details, created_topic, changed_topic, deleted_topic>();
}

json topic_json(const topic_info& topic) { return json_of(topic); }

json partition_json(const std::string& topic, const partition_info& p) {
  return json_of(partition_details{topic, &p});
}

json created_json(const topic_info& topic) {
  return json_of(created_topic{topic.name, topic.partitions.size(), first_replicas(topic)});
}

json changed_json(const topic_info& topic) {
  return json_of(changed_topic{&topic, takes_early(topic), topic.partitions.size()});
}

void sort_backlog(std::vector<backlog_line>& lines) {
  const auto rank = [](const backlog_line& line) {
    const auto& g = line.group;
    return std::tuple{g.oldest == wall_time{} ? wall_time::max() : g.oldest, ~g.waiting,
                      std::string_view{line.topic}, std::string_view{g.group}};
  };
  std::ranges::sort(lines, {}, rank);
}

json backlog_json(const backlog_line& line) { return json_of(line); }

kafka_topic_options kafka_options_of(const topic_request& request) {
  auto configs = request.kafka.configs;
  std::erase_if(configs, [](const auto& each) { return each.second.empty(); });
  return {request.partitioner.value_or(key_partitioner::fnv1a),
          request.kafka.fetch_ignores_times.value_or(false), std::move(configs)};
}

void expand_compact(topic_change& change, const retention_change& before) {
  const auto compacts = std::exchange(change.compact, std::nullopt);
  if (!compacts)
    return;
  const auto age = change.retention.age.value_or(before.age.value_or(milliseconds{0}));
  const bool deletes =
      age.count() > 0 || change.retention.bytes.value_or(before.bytes.value_or(0)) > 0;
  change.kafka.configs["cleanup.policy"] = !*compacts ? "delete"
                                           : deletes  ? "compact,delete"
                                                      : "compact";
  if (*compacts && !change.retention.keep)
    change.retention.keep = age.count() > 0 ? age : std::chrono::days{36'500};
}

std::vector<std::uint32_t> partitions_of_key(const topic_info& topic, std::string_view key) {
  auto counts = topic.earlier_counts;
  counts.push_back(static_cast<std::uint32_t>(topic.partitions.size()));
  std::vector<std::uint32_t> found;
  for (auto each = counts.rbegin(); each != counts.rend(); ++each)
    if (const auto number = partition_of_key(key, *each, topic.kafka.partitioner);
        std::ranges::count(found, number) == 0)
      found.push_back(number);
  return found;
}

/// What cannot be undone comes last, since any step may be refused.
topic_info change_topic(admin_api& depot, const std::string& name, topic_change change) {
  const bool compacts = change.compact.value_or(false);
  if (change.compact)
    expand_compact(change, depot.describe_topic(name).retention);
  if (auto trial = change.growth; trial.partitions > 0) {
    trial.dry_run = true;
    depot.grow_topic(name, trial);
  }
  if (change.sets_kafka_options() && !compacts)
    depot.set_kafka_options(name, change.kafka);
  if (change.kept.replicas > 0)
    depot.set_replicas(name, change.kept.replicas, change.kept.allow_single_replica);
  if (change.sets_retention())
    depot.set_topic(name, change.retention);
  if (compacts)
    depot.set_kafka_options(name, change.kafka);
  if (change.growth.partitions > 0)
    depot.grow_topic(name, change.growth);
  return depot.describe_topic(name);
}

json delete_topic(admin_api& depot, const std::string& name, disposal how) {
  depot.delete_topic(name, how);
  return json_of(deleted_topic{name});
}

partition_info find_partition(admin_api& depot, const std::string& name, std::uint32_t number) {
  auto topic = depot.describe_topic(name);
  if (number >= topic.partitions.size())
    throw client_error{{ec::unknown_partition, "topic \"" + name + "\" has partitions 0 to " +
                                                   std::to_string(topic.partitions.size() - 1) +
                                                   ", not " + std::to_string(number)}};
  return topic.partitions[number];
}

} // namespace waybill::admin
