// Writes topics and partitions as JSON, and changes them.
#include "net/admin/topics.hpp"

#include "config/amounts.hpp"
#include "net/admin/requests.hpp"
#include "storage/model/compaction.hpp"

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

struct released_producer {
  std::string topic, producer;
};
WAYBILL_TABLE(released_producer, "ReleaseProducerAnswer", "",
              {WAYBILL_JSON(topic, "topic", "The topic"),
               WAYBILL_JSON(producer, "released", "The producer's name")});

/// Settings as the calls take them. Those with a member of their own also suit release 0.3.0.
struct settings_call {
  retention_change retention{};
  kafka_topic_change kafka{};
  bool sets_retention = false;
};

settings_call settings_call_of(const setting_texts& settings) {
  settings_call call;
  auto& retention = call.retention;
  for (const auto& [key, given] : settings) {
    const auto checked = checked_setting(topic_setting_rows(), key, given);
    if (!checked && !given.empty()) // only the node knows what 0.3.0 has stored, and can be removed
      throw client_error{checked.error()};
    const auto text = checked ? *checked : given;
    const auto number = setting_integer(text).value_or(0);
    if (key == topic_keys::keep)
      retention.keep = milliseconds{number};
    else if (key == topic_keys::age)
      retention.age = milliseconds{number};
    else if (key == topic_keys::bytes)
      retention.bytes = static_cast<std::uint64_t>(number);
    else if (key == topic_keys::trash)
      retention.trash = text.empty() ? default_trash : milliseconds{number};
    else if (key == topic_keys::fetch_ignores_times)
      call.kafka.fetch_ignores_times = text == "true";
    else
      call.kafka.configs[key] = text;
  }
  call.sets_retention = retention.keep || retention.age || retention.bytes || retention.trash;
  return call;
}

/// The node would refuse the growth only after it has turned compaction on.
void refuse_growth_into_compaction(const topic_info& topic, const topic_change& change) {
  const auto after = expected_settings(settings_of_topic(topic), change.settings);
  if (after && is_compacted(after->kafka) && change.growth.partitions > topic.partitions.size() &&
      held_messages(topic) > 0)
    throw client_error{
        {ec::rejected, "topic \"" + topic.name +
                           "\" has messages, so keys that move to new partitions would keep their "
                           "old values under compaction. Nothing was changed: use `waybill topic "
                           "create --like` and `waybill copy`"}};
}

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

history_info history_of_topic(const topic_info& topic) {
  history_info all;
  for (const auto& p : topic.partitions) {
    if (p.history.messages > 0 && (all.messages == 0 || p.history.since < all.since))
      all.since = p.history.since;
    all.messages += p.history.messages;
    all.bytes += p.history.bytes;
    all.is_cut = all.is_cut || p.history.is_cut;
  }
  return all;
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
  to.add<topic_info, partition_details, created_topic, released_producer>();
}

json topic_json(const topic_info& topic) { return json_of(topic); }

json partition_json(const std::string& topic, const partition_info& p) {
  return json_of(partition_details{topic, &p});
}

json created_json(const topic_info& topic) {
  return json_of(created_topic{topic.name, topic.partitions.size(), first_replicas(topic)});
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

topic_settings settings_of_topic(const topic_info& topic) {
  const auto& given = topic.retention;
  return {{given.keep.value_or(milliseconds{0}), given.age.value_or(milliseconds{0}),
           given.bytes.value_or(0), given.trash},
          topic.kafka};
}

result<topic_settings> expected_settings(const topic_settings& before,
                                         const setting_texts& change) {
  return changed_settings(before, {change}, {});
}

std::string shown_setting(const setting_row& row, const std::string& text) {
  if (text.empty() && row.takes_default)
    return "default";
  auto value = text.empty() ? std::string{row.usual} : text;
  if (row.type == setting_type::duration)
    return told_span(milliseconds{setting_integer(value).value_or(0)});
  return value;
}

void create_topic(admin_api& depot, const std::string& name, const topic_request& request) {
  auto call = settings_call_of(request.settings);
  std::erase_if(call.kafka.configs, [](const auto& each) { return each.second.empty(); });
  depot.create_topic(name, request.partitions, call.retention, request.kept,
                     {request.partitioner.value_or(key_partitioner::murmur2),
                      call.kafka.fetch_ignores_times.value_or(false),
                      std::move(call.kafka.configs)});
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
topic_info change_topic(admin_api& depot, const std::string& name, const topic_change& change) {
  const auto call = settings_call_of(change.settings);
  if (auto trial = change.growth; trial.partitions > 0) {
    trial.dry_run = true;
    depot.grow_topic(name, trial);
    refuse_growth_into_compaction(depot.describe_topic(name), change);
  }
  if (change.dry_run)
    return depot.describe_topic(name);
  if (change.kept.replicas > 0)
    depot.set_replicas(name, change.kept.replicas, change.kept.allow_single_replica);
  if (call.sets_retention && !call.kafka.configs.empty()) { // they depend on each other
    depot.set_kafka_options(name, {.configs = change.settings});
  } else {
    if (call.kafka.fetch_ignores_times || !call.kafka.configs.empty())
      depot.set_kafka_options(name, call.kafka);
    if (call.sets_retention)
      depot.set_topic(name, call.retention);
  }
  if (change.growth.partitions > 0)
    depot.grow_topic(name, change.growth);
  return depot.describe_topic(name);
}

json release_producer(admin_api& depot, const std::string& topic, const std::string& producer) {
  depot.release_producer(topic, producer);
  return json_of(released_producer{topic, producer});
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
