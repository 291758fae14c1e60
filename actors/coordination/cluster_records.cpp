// The keys and the JSON of the coordinator's records.
#include "actors/coordination/cluster_records.hpp"

#include "actors/rules/replication/can_stop.hpp"
#include "actors/rules/replication/upgrade.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <array>

namespace waybill {

namespace {

using nlohmann::json;
using std::chrono::milliseconds;

constexpr std::array<std::string_view, 3> membership_names{"active", "draining", "removed"};

// Numbers stay numbers of 64 bits in nlohmann's JSON; hashes are text, as people see them
// elsewhere.
json to_json(const member_record& m) {
  return {{"node", m.node}, {"copy", m.copy.value}, {"process", m.process.value}};
}

member_record member_from(const json& from) {
  return {from.at("node").get<std::string>(), copy_id{from.at("copy").get<std::uint64_t>()},
          process_id{from.at("process").get<std::uint64_t>()}};
}

kafka_topic_options kafka_options_from(const json& from) {
  return {from.value("partitioner", std::string{}) == "murmur2" ? key_partitioner::murmur2
                                                                : key_partitioner::fnv1a,
          from.value("fetch_ignores_times", false),
          from.value("kafka_configs", std::map<std::string, std::string>{}),
          from.value("settings_form", 0) == 0 ? settings_form::of_0_3 : settings_form::current};
}

json to_json(const topic_record& r, const topic_deletion& d) {
  return {{"emptied", r.deleted},
          {"cause", d.cause},
          {"by", d.by},
          {"queue", d.queue},
          {"vhost", d.vhost},
          {"definitions", d.definitions},
          {"name", d.name},
          {"at", d.at.time_since_epoch().count()},
          {"messages", d.messages},
          {"dead_letters", d.dead_letters},
          {"bytes", d.bytes}};
}

topic_record with_growth(topic_record r, const json& from) {
  for (const auto each : from.value("earlier_counts", count_history{}))
    if (each > (r.earlier_counts.empty() ? 0 : r.earlier_counts.back()) && each < r.partitions)
      r.earlier_counts.push_back(each);
  r.growth_grace = milliseconds{from.value("growth_grace_ms", std::int64_t{0})};
  return r;
}

topic_record with_trash(topic_record r, const json& from) {
  r.renames = from.value("renames", std::uint32_t{0});
  r.revision = from.value("revision", std::uint64_t{0});
  r.next_name = from.value("next_name", std::string{});
  if (from.contains("trash_ms"))
    r.retention.trash = milliseconds{from.at("trash_ms").get<std::int64_t>()};
  if (!from.contains("deletion"))
    return r;
  const auto& d = from.at("deletion");
  const auto text = [&d](const char* key) { return d.at(key).get<std::string>(); };
  const auto number = [&d](const char* key) { return d.at(key).get<std::uint64_t>(); };
  r.deleted = d.at("emptied").get<bool>();
  r.deletion = {text("cause"),
                text("by"),
                text("queue"),
                text("vhost"),
                text("definitions"),
                text("name"),
                wall_time{milliseconds{d.at("at").get<std::int64_t>()}},
                number("messages"),
                number("dead_letters"),
                number("bytes")};
  return r;
}

template <class Record, class Read>
result<Record> parse(std::string_view text, const char* what, Read read) {
  try {
    return read(json::parse(text));
  } catch (const json::exception& e) {
    return failure{ec::damaged,
                   std::string{"a "} + what + " in the coordinator cannot be read: " + e.what()};
  }
}

} // namespace

count_history counts_of(const topic_record& r) {
  auto counts = r.earlier_counts;
  counts.push_back(r.partitions);
  return counts;
}

void raise_counts(topic_record& r, const count_history& counts) {
  for (const auto each : counts)
    if (each > r.partitions)
      r.earlier_counts.push_back(std::exchange(r.partitions, each));
}

topic_layout layout_of(const topic_record& r) {
  return {counts_of(r), r.growth_grace, compaction_of(r.kafka)};
}

std::string topic_key(std::string_view name) { return std::string{topic_prefix}.append(name); }

std::string node_key(std::string_view name) { return std::string{node_prefix}.append(name); }

std::string partition_prefix(topic_id topic) {
  return "partitions/" + std::to_string(topic.value) + "/";
}

std::string partition_key(partition_id id) {
  return partition_prefix(id.topic) + std::to_string(id.number);
}

std::string to_text(const topic_record& r) {
  json text{{"id", r.id.value},
            {"partitions", r.partitions},
            {"created", r.created.time_since_epoch().count()},
            {"deleted", r.deleted},
            {"keep_ms", r.retention.keep.count()},
            {"retain_age_ms", r.retention.age.count()},
            {"retain_bytes", r.retention.bytes},
            {"min_in_sync", r.min_in_sync},
            {"durability", r.confirms == durability::local ? "local" : "replicated"},
            {"replicas", r.replicas}};
  // Only if set: nodes compare these texts, also with stored ones that predate a field.
  if (r.kafka.partitioner == key_partitioner::murmur2)
    text["partitioner"] = "murmur2";
  if (r.kafka.fetch_ignores_times)
    text["fetch_ignores_times"] = true;
  if (!r.kafka.configs.empty())
    text["kafka_configs"] = r.kafka.configs;
  if (r.kafka.form != settings_form::of_0_3)
    text["settings_form"] = static_cast<int>(r.kafka.form);
  if (r.retention.trash)
    text["trash_ms"] = r.retention.trash->count();
  if (!r.earlier_counts.empty()) {
    text["earlier_counts"] = r.earlier_counts;
    text["growth_grace_ms"] = r.growth_grace.count();
  }
  if (r.revision > 0)
    text["revision"] = r.revision;
  if (r.renames > 0)
    text["renames"] = r.renames;
  if (!r.next_name.empty())
    text["next_name"] = r.next_name;
  if (r.deletion) {
    text["deleted"] = true; // as format 4 has it; `emptied` holds `r.deleted`
    text["deletion"] = to_json(r, *r.deletion);
  }
  return text.dump(-1, ' ', false, json::error_handler_t::replace);
}

std::string to_text(const node_record& r) {
  return json{{"process", r.process.value},     {"actors", r.actors},
              {"clients", r.clients},           {"rack", r.rack},
              {"protocol", r.protocol},         {"started", r.started.time_since_epoch().count()},
              {"protocol_max", r.protocol_max}, {"format", r.format},
              {"release", r.release},           {"bootstrapping", r.bootstrapping}}
      .dump();
}

std::string to_text(const version_record& r) {
  json text{{"version", r.version}, {"target", r.target}};
  if (r.upgraded != wall_time{})
    text["upgraded"] = r.upgraded.time_since_epoch().count();
  if (r.is_assumed)
    text["assumed"] = true;
  return text.dump();
}

std::string_view to_string(membership state) {
  return membership_names.at(static_cast<std::size_t>(state));
}

std::optional<membership> parse_membership(std::string_view word) {
  const auto* const found = std::ranges::find(membership_names, word);
  if (found == membership_names.end())
    return std::nullopt;
  return static_cast<membership>(found - membership_names.begin());
}

std::string to_text(const membership_record& r) {
  return json{{"state", to_string(r.state)}, {"revision", r.revision}}.dump();
}

result<membership_record> parse_membership_record(std::string_view text) {
  return parse<membership_record>(text, "node's state", [](const json& from) {
    // A state of a later release gets no replicas, and still counts.
    return membership_record{
        parse_membership(from.at("state").get<std::string>()).value_or(membership::draining),
        from.at("revision").get<std::uint64_t>()};
  });
}

std::string to_text(const partition_record& r) {
  json in_sync = json::array();
  for (const auto& each : r.in_sync)
    in_sync.push_back(to_json(each));
  json text{{"epoch", r.current.value},
            {"leader", to_json(r.leader)},
            {"in_sync", in_sync},
            {"replicas", r.replicas},
            {"committed",
             {{"index", r.committed.index.value},
              {"epoch", r.committed.written.value},
              {"hash_high", r.committed.hash.high},
              {"hash_low", r.committed.hash.low}}}};
  if (r.forced != epoch{})
    text["forced"] = r.forced.value;
  return text.dump();
}

result<topic_record> parse_topic_record(std::string_view text) {
  return parse<topic_record>(text, "topic record", [](const json& from) {
    const topic_record r{topic_id{from.at("id").get<std::uint64_t>()},
                         from.at("partitions").get<std::uint32_t>(),
                         wall_time{milliseconds{from.at("created").get<std::int64_t>()}},
                         from.at("deleted").get<bool>(),
                         {milliseconds{from.value("keep_ms", std::int64_t{0})},
                          milliseconds{from.value("retain_age_ms", std::int64_t{0})},
                          from.value("retain_bytes", std::uint64_t{0})},
                         from.value("min_in_sync", std::uint32_t{1}),
                         from.value("durability", std::string{"replicated"}) == "local"
                             ? durability::local
                             : durability::replicated,
                         from.value("replicas", std::uint32_t{0}),
                         kafka_options_from(from)};
    return with_trash(with_growth(r, from), from);
  });
}

result<node_record> parse_node_record(std::string_view text) {
  return parse<node_record>(text, "node record", [](const json& from) {
    return node_record{process_id{from.at("process").get<std::uint64_t>()},
                       from.at("actors").get<std::string>(),
                       from.at("clients").get<std::string>(),
                       from.at("rack").get<std::string>(),
                       from.at("protocol").get<std::uint32_t>(),
                       wall_time{milliseconds{from.at("started").get<std::int64_t>()}},
                       from.value("protocol_max", from.at("protocol").get<std::uint32_t>()),
                       from.value("format", std::uint32_t{0}),
                       from.value("release", std::string{}),
                       from.value("bootstrapping", false)};
  });
}

std::string to_text(const stop_reservation& r) {
  return json{{"node", r.node},
              {"process", r.process.value},
              {"expires", r.expires.time_since_epoch().count()}}
      .dump();
}

result<stop_reservation> parse_stop_reservation(std::string_view text) {
  return parse<stop_reservation>(text, "stop reservation", [](const json& from) {
    return stop_reservation{from.at("node").get<std::string>(),
                            process_id{from.at("process").get<std::uint64_t>()},
                            wall_time{milliseconds{from.at("expires").get<std::int64_t>()}}};
  });
}

std::string to_text(const backup_status& r) {
  // A client chose these texts, so they may not be UTF-8.
  return json{{"name", r.name},
              {"standby", r.is_standby},
              {"since", r.since.time_since_epoch().count()},
              {"noted", r.noted.time_since_epoch().count()},
              {"reached", r.reached.time_since_epoch().count()},
              {"late_after_ms", r.late_after.count()},
              {"location", r.location},
              {"diverged", r.diverged},
              {"diverged_at", r.diverged_at.time_since_epoch().count()}}
      .dump(-1, ' ', false, json::error_handler_t::replace);
}

result<backup_status> parse_backup_record(std::string_view text) {
  return parse<backup_status>(text, "backup record", [](const json& from) {
    const auto duration = [&from](const char* key) {
      return milliseconds{from.at(key).get<std::int64_t>()};
    };
    return backup_status{
        from.at("name").get<std::string>(),     from.at("standby").get<bool>(),
        wall_time{duration("since")},           wall_time{duration("noted")},
        wall_time{duration("reached")},         duration("late_after_ms"),
        from.at("location").get<std::string>(), from.at("diverged").get<std::string>(),
        wall_time{duration("diverged_at")}};
  });
}

result<version_record> parse_version_record(std::string_view text) {
  if (text.empty())
    return version_record{};
  return parse<version_record>(text, "version record", [](const json& from) {
    return version_record{from.at("version").get<std::uint32_t>(),
                          from.value("target", std::uint32_t{0}),
                          wall_time{milliseconds{from.value("upgraded", std::int64_t{0})}},
                          from.value("assumed", false)};
  });
}

result<partition_record> parse_partition_record(std::string_view text) {
  return parse<partition_record>(text, "partition record", [](const json& from) {
    partition_record r;
    r.current = epoch{from.at("epoch").get<std::uint64_t>()};
    r.leader = member_from(from.at("leader"));
    for (const auto& each : from.at("in_sync"))
      r.in_sync.push_back(member_from(each));
    r.replicas = from.at("replicas").get<std::vector<std::string>>();
    const auto& committed = from.at("committed");
    r.committed = {log_index{committed.at("index").get<std::uint64_t>()},
                   epoch{committed.at("epoch").get<std::uint64_t>()},
                   {committed.at("hash_high").get<std::uint64_t>(),
                    committed.at("hash_low").get<std::uint64_t>()}};
    r.forced = epoch{from.value("forced", std::uint64_t{0})};
    return r;
  });
}

node_versions versions_of(const node_record& r) {
  return {r.protocol, r.protocol_max, r.format, r.bootstrapping};
}

} // namespace waybill
