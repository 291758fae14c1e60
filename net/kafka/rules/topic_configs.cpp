// Checks the settings that have an effect. All others are only kept, within bounds.
#include "net/kafka/rules/topic_configs.hpp"

#include <algorithm>
#include <charconv>
#include <set>

namespace waybill::kafka {

namespace {

constexpr std::size_t topic_configs_max = 64, config_value_bytes_max = 256;

std::optional<std::int64_t> config_number(std::string_view text) {
  std::int64_t value = 0;
  const auto [end, why] = std::from_chars(text.data(), text.data() + text.size(), value);
  return why == std::errc{} && end == text.data() + text.size() ? std::optional{value}
                                                                : std::nullopt;
}

std::string_view config_value(const config_map& configs, const std::string& name) {
  if (const auto found = configs.find(name); found != configs.end())
    return found->second;
  return name == "cleanup.policy" ? "delete" : "";
}

std::vector<std::string_view> list_items(std::string_view list) {
  std::vector<std::string_view> items;
  for (auto from = list.find_first_not_of(", "); from != std::string_view::npos;
       from = list.find_first_not_of(", ", from + items.back().size()))
    items.push_back(list.substr(from, list.find_first_of(", ", from) - from));
  return items;
}

std::string changed_list(std::string_view before, const config_change& change) {
  auto items = list_items(before);
  for (const auto each : list_items(change.value.value_or(""))) {
    if (change.what == config_change::operation::subtract)
      std::erase(items, each);
    else if (std::ranges::count(items, each) == 0)
      items.push_back(each);
  }
  std::string list;
  for (const auto each : items)
    list.append(list.empty() ? "" : ",").append(each);
  return list;
}

/// What the value must be; null: it is valid.
const char* expected_of(std::string_view name, std::string_view value) {
  if (value.size() > config_value_bytes_max ||
      std::ranges::any_of(value, [](char each) { return each < ' ' || each > '~'; }))
    return "at most 256 printable ASCII characters";
  const auto number = config_number(value);
  if ((name == "retention.ms" || name == "retention.bytes") && number < -1)
    return "a whole number, or -1 for no limit";
  if (name == "min.insync.replicas" && (number < 1 || number > INT16_MAX))
    return "a number of replicas, at least 1";
  if (name == "message.timestamp.type" && value != "CreateTime" && value != "LogAppendTime")
    return "CreateTime or LogAppendTime";
  if (name == "compression.type" &&
      std::ranges::count(list_items("producer uncompressed gzip snappy lz4 zstd"), value) == 0)
    return "producer, uncompressed, gzip, snappy, lz4 or zstd";
  if (name == "cleanup.policy")
    for (const auto each : list_items(value))
      if (each != "delete" && each != "compact")
        return "delete, compact, or both";
  return nullptr;
}

status apply_change(config_map& configs, const config_change& change) {
  using enum config_change::operation;
  if (!is_valid_name(change.name))
    return {error::invalid_config, "a setting's name has 1 to 128 of a-z A-Z 0-9 . _ -"};
  const std::string name{change.name};
  if (change.what < set || change.what > subtract)
    return {error::invalid_request, "the operation on " + name + " is unknown"};
  if (change.what == remove || (change.what == set && !change.value)) {
    configs.erase(name);
    return {};
  }
  if (change.what != set && name != "cleanup.policy" && !name.ends_with(".throttled.replicas"))
    return {error::invalid_config, name + " is not a list: set it instead"};
  std::string value{change.value.value_or("")};
  if (change.what != set && value.size() <= config_value_bytes_max)
    value = changed_list(config_value(configs, name), change);
  if (const auto* const expected = expected_of(name, value))
    return {error::invalid_config, name + " must be " + expected};
  configs[name] = std::move(value);
  if (configs.size() > topic_configs_max)
    return {error::invalid_config, "a topic has at most 64 settings"};
  return {};
}

/// All known settings of a topic that has set none.
config_map settings_in_effect(const retention_settings& retention, std::uint32_t min_in_sync,
                              const limits& bounds) {
  const bool has_maximum = retention.age.count() > 0 && retention.age < keep_for_ever;
  const auto age = has_maximum ? retention.age : retention.keep;
  config_map all{{"max.message.bytes", std::to_string(bounds.net.message_bytes_max)},
                 {"min.insync.replicas", std::to_string(min_in_sync)},
                 {"retention.bytes", retention.bytes > 0 ? std::to_string(retention.bytes) : "-1"},
                 {"retention.ms", age < keep_for_ever ? std::to_string(age.count()) : "-1"}};
  for (const auto& each : known_topic_configs())
    all.try_emplace(std::string{each.name}, each.usual);
  return all;
}

} // namespace

status apply_changes(config_map& configs, std::span<const config_change> changes) {
  for (const auto& each : changes)
    if (auto outcome = apply_change(configs, each); !outcome.is_ok())
      return outcome;
  return {};
}

bool is_kept_whole(const config_map& configs) {
  return config_value(configs, "cleanup.policy").find("delete") == std::string_view::npos;
}

retention_settings retention_of(const config_map& configs, const kafka_limits& defaults) {
  if (is_kept_whole(configs))
    return {.keep = keep_for_ever};
  retention_settings retention{defaults.keep, defaults.retain_age};
  if (retention.age.count() > 0)
    retention.keep = std::min(retention.keep, retention.age);
  // Kafka's 0 means "at once", and Waybill's "off".
  if (const auto age = config_number(config_value(configs, "retention.ms"))) {
    if (*age < 0 || *age >= keep_for_ever.count())
      retention = {.keep = keep_for_ever};
    else
      retention.keep = retention.age = milliseconds{std::max<std::int64_t>(*age, 1)};
  }
  if (const auto bytes = config_number(config_value(configs, "retention.bytes")); bytes >= 0)
    retention.bytes = static_cast<std::uint64_t>(std::max<std::int64_t>(*bytes, 1));
  return retention;
}

retention_settings retention_at_creation(config_map& configs, const kafka_limits& defaults) {
  auto retention = retention_of(configs, defaults);
  if (!is_kept_whole(configs) && config_number(config_value(configs, "retention.ms")) == 0) {
    configs.erase("retention.ms");
    retention.keep = retention.age = {};
  }
  return retention;
}

std::uint32_t min_in_sync_of(const config_map& configs) {
  return static_cast<std::uint32_t>(
      config_number(config_value(configs, "min.insync.replicas")).value_or(0));
}

bool has_append_time(const config_map& configs) {
  return config_value(configs, "message.timestamp.type") == "LogAppendTime";
}

std::optional<std::uint64_t> max_message_bytes_of(const config_map& configs) {
  const auto bytes = config_number(config_value(configs, "max.message.bytes"));
  return bytes >= 0 ? std::optional{static_cast<std::uint64_t>(*bytes)} : std::nullopt;
}

std::vector<described_config> describe_topic_configs(const config_map& configs,
                                                     retention_settings retention,
                                                     std::uint32_t min_in_sync,
                                                     const limits& bounds) {
  auto all = configs;
  const auto asked = retention_of(configs, bounds.kafka);
  if (asked.keep != retention.keep || asked.age != retention.age)
    all.erase("retention.ms");
  if (asked.bytes != retention.bytes)
    all.erase("retention.bytes");
  all.erase("min.insync.replicas");
  all.merge(settings_in_effect(retention, min_in_sync, bounds));
  const auto defaults = settings_in_effect(retention_of({}, bounds.kafka), min_in_sync, bounds);
  const auto known = known_topic_configs();
  std::vector<described_config> described;
  described.reserve(all.size());
  using enum described_config::origin;
  for (const auto& [name, value] : all) {
    const bool is_set = configs.contains(name);
    auto& made = described.emplace_back(described_config{name, value, is_set ? topic : by_default});
    if (const auto found = std::ranges::find(known, name, &known_config::name);
        found != known.end()) {
      made.type = found->type;
      made.fallback_name = found->broker_name;
      made.fallback = is_set ? defaults.at(name) : value;
    }
  }
  return described;
}

planned_alteration plan_alteration(const topic_settings& now, alteration how,
                                   std::span<const config_change> changes, const limits& bounds) {
  const auto& before = now.configs;
  auto after = how == alteration::incremental ? before : config_map{};
  planned_alteration plan{apply_changes(after, changes)};
  if (plan.outcome.is_ok() && min_in_sync_of(after) > now.min_in_sync)
    plan.outcome = {error::invalid_config, "min.insync.replicas is fixed when a topic is created"};
  if (!plan.outcome.is_ok())
    return plan;
  for (const auto& [name, value] : before)
    if (!after.contains(name))
      plan.configs[name] = std::nullopt;
  for (const auto& each : changes)
    if (const auto found = after.find(std::string{each.name}); found != after.end())
      plan.configs[found->first] = found->second;

  // To change one setting, tools send all that were described. That is no request to drop records.
  std::set<std::string> repeated;
  for (const auto& each : describe_topic_configs(before, now.retention, now.min_in_sync, bounds))
    if (const auto sent = plan.configs.find(each.name);
        sent != plan.configs.end() && sent->second == each.value)
      repeated.insert(each.name);
  for (const auto& name : repeated)
    if (name == "retention.bytes" || repeated.contains("retention.ms"))
      plan.configs.erase(name);

  // A new policy brings the stored limits into effect, or suspends them.
  const auto takes_effect = [&](const std::string& name) {
    const bool is_described_only =
        repeated.contains(name) && config_value(before, name) != config_value(after, name);
    return plan.configs.contains(name) || (is_kept_whole(before) != is_kept_whole(after) &&
                                           (is_kept_whole(after) || !is_described_only));
  };
  const auto retention = retention_of(after, bounds.kafka);
  if (takes_effect("retention.ms")) {
    plan.keep = retention.keep;
    plan.age = retention.age;
  }
  if (takes_effect("retention.bytes"))
    plan.bytes = retention.bytes;
  return plan;
}

} // namespace waybill::kafka
