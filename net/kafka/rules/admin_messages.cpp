// The fields of the administrative requests, by version.
#include "net/kafka/rules/admin_messages.hpp"

#include <algorithm>
#include <set>

namespace waybill::kafka {

namespace {

constexpr std::int64_t topic_uuid_prefix = 0x57'61'79'62'69'6c'6c'00; // "Waybill"
constexpr std::int8_t endpoints_of_brokers = 1;

/// Kafka takes this name.
bool is_only_too_long(const std::string& name) {
  constexpr std::size_t name_bytes_max = 128, kafka_name_bytes_max = 249;
  return name.size() > name_bytes_max && name.size() <= kafka_name_bytes_max &&
         is_valid_name(name.substr(0, name_bytes_max)) &&
         is_valid_name("_" + name.substr(name_bytes_max));
}

std::string objection_to_topic_name(const std::string& name) {
  if (!is_only_too_long(name))
    return "a topic's name has 1 to 128 of a-z A-Z 0-9 . _ -, and does not begin with a dot";
  return "the topic's name \"" + name +
         "\" has more than 128 bytes: shorten it, or in Kafka "
         "Streams the application.id or the store's name";
}

/// Repeats would let a small request have a huge response.
void check_resources(admin_message& message) {
  std::set<std::string> seen;
  for (auto& each : message.resources) {
    const auto key = each.has_only_id() ? "id " + std::to_string(topic_id_of(each.id).value)
                                        : static_cast<char>(each.type) + each.name;
    if (each.has_only_id() && topic_id_of(each.id) == topic_id{})
      each.outcome = {error::unknown_topic_id};
    else if (!seen.insert(key).second)
      each.outcome = {error::invalid_request, "named twice"};
    else if (each.type != resource_type::topic && each.type != resource_type::broker)
      each.outcome = {error::invalid_request, "only topics and brokers have settings"};
    else if (each.type == resource_type::topic && !each.has_only_id() && !is_valid_name(each.name))
      each.outcome = {error::invalid_topic, objection_to_topic_name(each.name)};
  }
}

resource& read_resource(reader& in, admin_message& into) {
  const resource_type type{in.int8()};
  into.resources.push_back(
      {type, type == resource_type::topic ? in.topic() : std::string{in.text()}});
  return into.resources.back();
}

void read_changes(reader& in, alteration how, resource& into) {
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    auto& change = into.changes.emplace_back();
    change.name = in.text();
    if (how == alteration::incremental)
      change.what = config_change::operation{in.int8()};
    change.value = in.nullable_text();
    in.end_struct();
  }
}

void write_resource(writer& out, const resource& which) {
  out.code(which.outcome.code);
  out.text_or_null(which.outcome.message);
  out.int8(static_cast<std::int8_t>(which.type));
  out.topic(which.name);
}

void write_config(writer& out, const described_config& config) {
  out.text(config.name);
  out.text(config.value);
  out.int8(config.source == described_config::origin::node ? 1 : 0); // read-only
  out.int8(static_cast<std::int8_t>(config.source));
  out.int8(0); // not sensitive
}

/// In the order of precedence.
void write_synonyms(writer& out, const described_config& config) {
  using enum described_config::origin;
  const auto write = [&out](std::string_view name, const std::string& value, auto source) {
    out.text(name);
    out.text(value);
    out.int8(static_cast<std::int8_t>(source));
    out.end_struct();
  };
  const bool is_set = config.source != by_default, has_fallback = !config.fallback_name.empty();
  out.count((is_set ? 1U : 0U) + (has_fallback ? 1U : 0U));
  if (is_set)
    write(config.name, config.value, config.source);
  if (has_fallback)
    write(config.fallback_name, config.fallback, by_default);
}

void write_broker_ids(writer& out, const std::vector<std::int32_t>& ids) {
  out.count(ids.size());
  for (const auto each : ids)
    out.int32(each);
}

void write_brokers(writer& out, const cluster_metadata& cluster, std::int16_t first_with_racks) {
  out.count(cluster.brokers.size());
  for (const auto& each : cluster.brokers) {
    out.int32(each.id);
    out.text(each.host);
    out.int32(each.port);
    if (out.version() >= first_with_racks)
      out.text_or_null(each.rack);
    out.end_struct();
  }
}

std::int32_t controller_of(const cluster_metadata& cluster) {
  return cluster.brokers.empty() ? -1 : cluster.brokers.front().id;
}

void write_topic_metadata(writer& out, const resource& topic) {
  out.code(topic.outcome.code);
  if (out.version() >= 12 && topic.has_only_id())
    out.nullable_text(std::nullopt);
  else
    out.topic(topic.name);
  if (out.version() >= 10)
    out.id(topic.id);
  if (out.version() >= 1) // internal topics match no subscription's pattern
    out.int8(topic.name.starts_with("waybill.") ? 1 : 0);
  out.count(topic.partitions.size());
  for (std::int32_t index = 0; const auto& each : topic.partitions) {
    out.code(each.leader < 0 ? error::leader_not_available : error::none);
    out.int32(index++);
    out.int32(each.leader);
    if (out.version() >= 7)
      out.int32(each.leader_epoch);
    write_broker_ids(out, each.replicas);
    write_broker_ids(out, each.in_sync);
    if (out.version() >= 5)
      write_broker_ids(out, each.offline);
    out.end_struct();
  }
  if (out.version() >= 8)
    out.int32(topic.allowed);
  out.end_struct();
}

} // namespace

uuid uuid_of(topic_id topic) { return {topic_uuid_prefix, static_cast<std::int64_t>(topic.value)}; }

topic_id topic_id_of(uuid id) {
  return topic_id{id.high == topic_uuid_prefix ? static_cast<std::uint64_t>(id.low) : 0};
}

bool is_internal_in_kafka(std::string_view topic) {
  return topic == "__consumer_offsets" || topic == "__transaction_state" ||
         topic == "__cluster_metadata" || topic == "__share_group_state";
}

admin_message read_metadata(reader& in) {
  admin_message message;
  const auto count = in.nullable_count();
  message.wants_all = !count || (in.version() == 0 && *count == 0);
  for (auto left = count.value_or(0); left > 0 && in.good(); --left) {
    auto& topic = message.resources.emplace_back();
    if (in.version() >= 10)
      topic.id = in.id();
    topic.name = in.topic();
    in.end_struct();
  }
  if (in.version() >= 4)
    message.allows_creation = in.boolean();
  if (in.version() >= 8 && in.version() <= 10)
    message.wants_cluster_operations = in.boolean();
  if (in.version() >= 8)
    message.wants_topic_operations = in.boolean();
  in.end_struct();
  check_resources(message);
  std::erase_if(message.resources,
                [](const resource& each) { return each.outcome.code == error::invalid_request; });
  // Metadata has no room for a reason. So a client such as Streams goes on to CreateTopics.
  for (auto& each : message.resources)
    if (!message.allows_creation && is_only_too_long(each.name))
      each.outcome = {error::unknown_topic_or_partition};
  return message;
}

void write_metadata(writer& out, const cluster_metadata& cluster, const admin_message& message) {
  if (out.version() >= 3)
    out.int32(0); // throttle time
  write_brokers(out, cluster, 1);
  if (out.version() >= 2)
    out.text_or_null(cluster.id);
  if (out.version() >= 1)
    out.int32(controller_of(cluster));
  out.count(message.resources.size());
  for (const auto& each : message.resources)
    write_topic_metadata(out, each);
  if (out.version() >= 8 && out.version() <= 10)
    out.int32(message.wants_cluster_operations ? cluster.allowed : operations::not_asked);
  out.end_struct();
}

void answer_describe_cluster(reader& in, writer& out, const cluster_metadata& cluster) {
  const bool wants_operations = in.boolean();
  const bool wants_brokers = in.version() < 1 || in.int8() == endpoints_of_brokers;
  in.end_struct();
  out.int32(0); // throttle time
  out.code(wants_brokers ? error::none : error::unsupported_endpoint_type);
  out.text_or_null(wants_brokers ? "" : "Waybill has no controllers: connect to it as to brokers");
  if (out.version() >= 1)
    out.int8(endpoints_of_brokers);
  out.text(cluster.id);
  out.int32(controller_of(cluster));
  write_brokers(out, cluster, 0);
  out.int32(wants_operations ? cluster.allowed : operations::not_asked);
  out.end_struct();
}

admin_message read_create_topics(reader& in) {
  admin_message message;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    auto& topic = message.resources.emplace_back();
    topic.name = in.topic();
    topic.partition_count = in.int32();
    topic.replica_count = in.int16();
    auto assigned = in.count();
    if (assigned > 0)
      topic.outcome = {error::invalid_replica_assignment,
                       "Waybill places replicas itself: give the number of partitions instead, and "
                       "use `waybill partition move`"};
    for (; assigned > 0; --assigned) {
      in.int32();
      for (auto replicas = in.count(); replicas > 0; --replicas)
        in.int32();
      in.end_struct();
    }
    read_changes(in, alteration::replacing, topic);
    in.end_struct();
  }
  in.int32(); // timeout
  message.only_validates = in.boolean();
  in.end_struct();
  check_resources(message);
  return message;
}

void write_create_topics(writer& out, const admin_message& message) {
  out.int32(0); // throttle time
  out.count(message.resources.size());
  for (const auto& topic : message.resources) {
    out.topic(topic.name);
    if (out.version() >= 7)
      out.id(topic.id);
    out.code(topic.outcome.code);
    out.text_or_null(topic.outcome.message);
    if (out.version() >= 5) {
      out.int32(topic.partition_count);
      out.int16(topic.replica_count);
      out.count(topic.configs.size());
      for (const auto& each : topic.configs) {
        write_config(out, each);
        out.end_struct();
      }
    }
    out.end_struct();
  }
  out.end_struct();
}

admin_message read_create_partitions(reader& in) {
  admin_message message;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    auto& topic = message.resources.emplace_back();
    topic.name = in.topic();
    topic.partition_count = in.int32();
    for (auto assigned = in.nullable_count().value_or(0); assigned > 0; --assigned) {
      topic.outcome = {
          error::invalid_replica_assignment,
          "Waybill places replicas itself: give only the count, and use `waybill partition move`"};
      for (auto replicas = in.count(); replicas > 0; --replicas)
        in.int32();
      in.end_struct();
    }
    in.end_struct();
  }
  in.int32(); // timeout
  message.only_validates = in.boolean();
  in.end_struct();
  check_resources(message);
  return message;
}

void write_create_partitions(writer& out, const admin_message& message) {
  out.int32(0); // throttle time
  out.count(message.resources.size());
  for (const auto& topic : message.resources) {
    out.topic(topic.name);
    out.code(topic.outcome.code);
    out.text_or_null(topic.outcome.message);
    out.end_struct();
  }
  out.end_struct();
}

admin_message read_delete_topics(reader& in) {
  admin_message message;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    auto& topic = message.resources.emplace_back();
    topic.name = in.topic();
    if (in.version() >= 6) {
      topic.id = in.id();
      in.end_struct();
    }
    if (!topic.name.empty() && topic.id != uuid{})
      topic.outcome = {error::invalid_request, "give a topic's name or its id, not both"};
  }
  in.int32(); // timeout
  in.end_struct();
  check_resources(message);
  return message;
}

void write_delete_topics(writer& out, const admin_message& message) {
  out.int32(0); // throttle time
  out.count(message.resources.size());
  for (const auto& topic : message.resources) {
    if (topic.has_only_id())
      out.nullable_text(std::nullopt);
    else
      out.topic(topic.name);
    if (out.version() >= 6)
      out.id(topic.id);
    out.code(topic.outcome.code);
    if (out.version() >= 5)
      out.text_or_null(topic.outcome.message);
    out.end_struct();
  }
  out.end_struct();
}

admin_message read_describe_configs(reader& in) {
  admin_message message;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    auto& described = read_resource(in, message);
    for (auto names = in.count(); names > 0 && in.good(); --names)
      described.changes.push_back({in.text()});
    in.end_struct();
  }
  message.wants_synonyms = in.boolean();
  if (in.version() >= 3)
    in.boolean(); // wants documentation
  in.end_struct();
  check_resources(message);
  return message;
}

void write_describe_configs(writer& out, const admin_message& message) {
  out.int32(0); // throttle time
  out.count(message.resources.size());
  for (const auto& described : message.resources) {
    write_resource(out, described);
    auto configs = described.configs;
    std::erase_if(configs, [&wanted = described.changes](const described_config& each) {
      return !wanted.empty() && std::ranges::count(wanted, each.name, &config_change::name) == 0;
    });
    out.count(configs.size());
    for (const auto& each : configs) {
      write_config(out, each);
      if (message.wants_synonyms)
        write_synonyms(out, each);
      else
        out.count(0);
      if (out.version() >= 3) {
        out.int8(static_cast<std::int8_t>(each.type));
        out.nullable_text(std::nullopt); // its documentation
      }
      out.end_struct();
    }
    out.end_struct();
  }
  out.end_struct();
}

admin_message read_alter_configs(reader& in, alteration how) {
  admin_message message;
  for (auto left = in.count(); left > 0 && in.good(); --left) {
    auto& altered = read_resource(in, message);
    read_changes(in, how, altered);
    in.end_struct();
    if (altered.type == resource_type::broker)
      altered.outcome = {error::invalid_request,
                         "a node's settings are changed in its configuration file"};
  }
  message.only_validates = in.boolean();
  in.end_struct();
  check_resources(message);
  return message;
}

void write_alter_configs(writer& out, const admin_message& message) {
  out.int32(0); // throttle time
  out.count(message.resources.size());
  for (const auto& each : message.resources) {
    write_resource(out, each);
    out.end_struct();
  }
  out.end_struct();
}

} // namespace waybill::kafka
