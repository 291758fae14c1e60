// The table of topic settings, and where each is stored. Kafka's names, types and defaults are from
// its documentation, except where Waybill behaves as with another value.
#include "storage/model/topic_settings.hpp"

#include <array>

namespace waybill {
namespace {

constexpr std::string_view no_limit_text = "9223372036854775807";

constexpr auto own_topic_rows() {
  using enum setting_type;
  using enum deletes_more;
  constexpr auto longest = keep_for_ever.count();
  return std::to_array<setting_row>({
      {.key = topic_keys::keep,
       .type = duration,
       .usual = "0",
       .high = longest,
       .risk = when_lower,
       .name = "keep",
       .sentence = "Minimum retention: keep settled messages this long"},
      {.key = topic_keys::age,
       .type = duration,
       .usual = "0",
       .high = longest,
       .risk = when_tighter,
       .name = "retain_age",
       .sentence = "Maximum retention: delete older messages, even if unread",
       .is_described = false},
      {.key = topic_keys::bytes,
       .type = size,
       .usual = "0",
       .risk = when_tighter,
       .name = "retain_bytes",
       .sentence =
           "Maximum size per partition, such as 10GB: delete the oldest messages, even if unread",
       .is_described = false},
      {.key = topic_keys::history,
       .type = duration,
       .usual = "604800000",
       .high = longest,
       .risk = when_lower,
       .name = "history",
       .sentence = "How long settled messages can be replayed, as far as the disk allows; 0 turns "
                   "history off, and default is 7 days",
       .takes_default = true,
       .is_new = true},
      {.key = topic_keys::trash,
       .type = duration,
       .usual = "86400000",
       .high = longest,
       .risk = when_lower,
       .name = "trash",
       .sentence = "How long discarded messages, and the topic once deleted, can be restored; 0 "
                   "turns the trash off, and default is the nodes' trash.keep",
       .takes_default = true},
      {.key = topic_keys::compact,
       .type = flag,
       .usual = "false",
       .risk = when_on,
       .name = "compact",
       .sentence = "Keep the last message of each key, and remove older ones once every group has "
                   "read them",
       .is_described = false},
      {.key = topic_keys::fetch_ignores_times,
       .type = flag,
       .usual = "false",
       .name = "fetch_ignores_times",
       .sentence = "Give Kafka's consumers delayed and expired messages like any others"},
      {.key = topic_keys::shared,
       .type = flag,
       .usual = "false",
       .name = "shared",
       .sentence = "For an AMQP queue: let Kafka's clients use it as a topic",
       .is_described = false,
       .is_new = true},
      {.key = topic_keys::unread, .usual = "keep", .choices = "keep drop"},
  });
}

constexpr setting_row checked_by_producers(setting_row row) {
  row.is_new = true;
  return row;
}

/// Kafka's settings that have an effect.
constexpr auto effective_kafka_rows() {
  using enum setting_type;
  using enum deletes_more;
  constexpr auto any = INT64_MAX;
  return std::to_array<setting_row>({
      {topic_keys::policy, list, "delete", "log.cleanup.policy", 0, 0, "delete compact"},
      {topic_keys::retention_ms, int64, "-1", "log.retention.ms", -1},
      {topic_keys::retention_bytes, int64, "-1", "log.retention.bytes", -1},
      {topic_keys::min_in_sync, int32, "1", "min.insync.replicas", 1, INT16_MAX},
      {"compression.type", text, "producer", "compression.type", 0, 0,
       "producer uncompressed gzip snappy lz4 zstd"},
      {"message.timestamp.type", text, "CreateTime", "log.message.timestamp.type", 0, 0,
       "CreateTime LogAppendTime"},
      {"delete.retention.ms", duration, "86400000", "log.cleaner.delete.retention.ms", 0, any, "",
       when_lower},
      {"max.compaction.lag.ms", duration, no_limit_text, "log.cleaner.max.compaction.lag.ms", 0,
       any, "", when_lower},
      {"min.compaction.lag.ms", duration, "0", "log.cleaner.min.compaction.lag.ms", 0, any, "",
       when_lower},
      {"min.cleanable.dirty.ratio", fraction, "0.5", "log.cleaner.min.cleanable.ratio"},
      {"segment.bytes", int32, "1073741824", "log.segment.bytes"},
      {"segment.ms", duration, "604800000", "log.roll.ms"},
      checked_by_producers({"max.message.bytes", int32, "", "message.max.bytes", 0, INT32_MAX}),
      checked_by_producers({"message.timestamp.after.max.ms", duration, no_limit_text,
                            "log.message.timestamp.after.max.ms"}),
      checked_by_producers({"message.timestamp.before.max.ms", duration, no_limit_text,
                            "log.message.timestamp.before.max.ms"}),
      checked_by_producers({"message.timestamp.difference.max.ms", duration, no_limit_text,
                            "log.message.timestamp.difference.max.ms"}),
  });
}

/// Those that cannot change any result here, and features that can only be off.
constexpr auto idle_kafka_rows() {
  using enum setting_type;
  return std::to_array<setting_row>({
      {"remote.storage.enable", flag, "false", "", 0, 0, "false"},
      {"unclean.leader.election.enable", flag, "false", "unclean.leader.election.enable", 0, 0,
       "false"},
      {"file.delete.delay.ms", duration, "60000", "log.segment.delete.delay.ms"},
      {"flush.messages", int64, "1", "log.flush.interval.messages"},
      {"flush.ms", duration, "0", "log.flush.interval.ms"},
      {"follower.replication.throttled.replicas", list},
      {"leader.replication.throttled.replicas", list},
      {"index.interval.bytes", int32, "4096", "log.index.interval.bytes", 0, INT32_MAX},
      {"local.retention.bytes", int64, "-2", "log.local.retention.bytes", -2},
      {"local.retention.ms", int64, "-2", "log.local.retention.ms", -2},
      {"message.downconversion.enable", flag, "false", "log.message.downconversion.enable"},
      {"message.format.version", text, "3.0-IV1", "log.message.format.version"},
      {"preallocate", flag, "false", "log.preallocate"},
      {"segment.index.bytes", int32, "10485760", "log.index.size.max.bytes", 4, INT32_MAX},
      {"segment.jitter.ms", duration, "0", "log.roll.jitter.ms"},
      {.key = "compression.gzip.level",
       .type = int32,
       .usual = "-1",
       .low = -1,
       .high = 9,
       .is_described = false},
      {.key = "compression.lz4.level",
       .type = int32,
       .usual = "9",
       .low = 1,
       .high = 17,
       .is_described = false},
      {.key = "compression.zstd.level",
       .type = int32,
       .usual = "3",
       .low = -131'072,
       .high = 22,
       .is_described = false},
      {.key = "remote.log.copy.disable", .type = flag, .usual = "false", .is_described = false},
      {.key = "remote.log.delete.on.disable",
       .type = flag,
       .usual = "false",
       .is_described = false},
  });
}

std::string nonzero_text(std::int64_t value) { return value == 0 ? "" : std::to_string(value); }

} // namespace

setting_table topic_setting_rows() {
  static const auto all = [] {
    std::vector<setting_row> rows;
    const auto add = [&rows](setting_table some) {
      rows.insert(rows.end(), some.begin(), some.end());
    };
    add(own_topic_rows());
    add(effective_kafka_rows());
    add(idle_kafka_rows());
    return rows;
  }();
  return all;
}

std::string setting_text(const topic_settings& of, const std::string& key) {
  const auto& retention = of.retention;
  if (key == topic_keys::keep)
    return nonzero_text(retention.keep.count());
  if (key == topic_keys::age)
    return nonzero_text(retention.age.count());
  if (key == topic_keys::bytes)
    return nonzero_text(static_cast<std::int64_t>(retention.bytes));
  if (key == topic_keys::trash)
    return retention.trash ? std::to_string(retention.trash->count()) : "";
  if (key == topic_keys::compact)
    return is_compacted(of.kafka) ? "true" : "";
  if (key == topic_keys::fetch_ignores_times)
    return of.kafka.fetch_ignores_times ? "true" : "";
  const auto found = of.kafka.configs.find(key);
  return found == of.kafka.configs.end() ? "" : found->second;
}

void put_setting(topic_settings& into, const std::string& key, const std::string& text) {
  auto& retention = into.retention;
  const auto number = setting_integer(text).value_or(0);
  if (key == topic_keys::keep) {
    retention.keep = milliseconds{number};
  } else if (key == topic_keys::age) {
    retention.age = milliseconds{number};
  } else if (key == topic_keys::bytes) {
    retention.bytes = static_cast<std::uint64_t>(number);
  } else if (key == topic_keys::trash) {
    retention.trash = text.empty() ? std::nullopt : std::optional{milliseconds{number}};
  } else if (key == topic_keys::compact) {
    if (is_compacted(into.kafka) != (text == "true"))
      into.kafka.configs[topic_keys::policy] = text == "true" ? "compact" : "delete";
  } else if (key == topic_keys::fetch_ignores_times) {
    into.kafka.fetch_ignores_times = text == "true";
  } else if (text.empty()) {
    into.kafka.configs.erase(key);
  } else {
    into.kafka.configs[key] = text;
  }
}

std::optional<std::int64_t> number_of_setting(const kafka_topic_options& of,
                                              const std::string& key) {
  if (const auto found = of.configs.find(key); found != of.configs.end())
    return setting_integer(found->second);
  const auto* const row = find_setting(topic_setting_rows(), key);
  return row == nullptr ? std::nullopt : setting_integer(row->usual);
}

} // namespace waybill
