// From Kafka's operations to a change of settings, and from settings to their description.
#include "net/kafka/rules/topic_configs.hpp"

#include "storage/kafka/record_batch.hpp"

#include <algorithm>

namespace waybill::kafka {

namespace {

/// What release 0.3.0 gives a new topic, which has no history before cluster version 12.
constexpr milliseconds keep_without_history = std::chrono::days{7};

std::string changed_list(std::string_view before, const config_change& change) {
  auto items = setting_items(before);
  for (const auto each : setting_items(change.value.value_or(""))) {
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

status add_change(setting_texts& texts, const topic_settings& now, const config_change& change) {
  using enum config_change::operation;
  if (!is_valid_name(change.name))
    return {error::invalid_config, "a setting's name has 1 to 128 of a-z A-Z 0-9 . _ -"};
  const std::string name{change.name};
  if (change.what < set || change.what > subtract)
    return {error::invalid_request, "the operation on " + name + " is unknown"};
  const auto* const row = find_setting(topic_setting_rows(), name);
  if (row == nullptr && !now.kafka.configs.contains(name))
    return {error::invalid_config, checked_setting({}, name, {}).error().detail};
  if (change.what == remove || (change.what == set && !change.value)) {
    texts[name].clear();
    return {};
  }
  std::string value{change.value.value_or("")};
  if (change.what != set) {
    if (row == nullptr || row->type != setting_type::list)
      return {error::invalid_config, name + " is not a list: set it instead"};
    if (const auto valid = checked_setting(topic_setting_rows(), name, value); !valid)
      return {error::invalid_config, valid.error().detail};
    const auto before = texts.contains(name) ? texts.at(name) : setting_text(now, name);
    value = changed_list(before.empty() ? row->usual : std::string_view{before}, change);
  }
  if (value.empty() && row != nullptr && (row->type != setting_type::list || !row->usual.empty()))
    return {error::invalid_config, name + " must not be empty: delete it to get its default"};
  texts[name] = std::move(value);
  return {};
}

void apply_planned(planned_settings& plan, const topic_settings& now, const topic_traits& traits) {
  if (auto next = changed_settings(now, plan.change, traits))
    plan.settings = *std::move(next);
  else
    plan.outcome = {error::invalid_config, next.error().detail};
}

config_type config_type_of(setting_type type) {
  switch (type) {
  case setting_type::flag:
    return config_type::boolean;
  case setting_type::int32:
    return config_type::int32;
  case setting_type::fraction:
    return config_type::fraction;
  case setting_type::text:
    return config_type::text;
  case setting_type::list:
    return config_type::list;
  default:
    return config_type::int64;
  }
}

std::string described_value(const setting_row& row, const topic_settings& of,
                            const topic_traits& traits, const limits& bounds) {
  const auto& retention = of.retention;
  const std::string key{row.key};
  auto stored = setting_text(of, key);
  const bool is_suspended = is_kept_whole(of.kafka) && !stored.empty();
  const bool has_age = retention.age.count() > 0 && retention.age < keep_for_ever;
  if (key == topic_keys::retention_ms && !is_suspended)
    return std::to_string(described_retention(of, traits));
  if (key == topic_keys::retention_bytes && !is_suspended)
    return retention.bytes > 0 ? std::to_string(retention.bytes) : "-1";
  // A suspended period is a maximum too, or a copy of the description would lose it.
  if (key == topic_keys::unread)
    return has_age || (is_kept_whole(of.kafka) &&
                       setting_integer(setting_text(of, topic_keys::retention_ms)) >= 0)
               ? "drop"
               : "keep";
  if (key == topic_keys::min_in_sync)
    return std::to_string(traits.min_in_sync);
  // It then follows a `retention.ms` that is changed in the description.
  if (key == topic_keys::keep && retention.keep == (has_age ? retention.age : keep_for_ever))
    return "default";
  if (!stored.empty())
    return stored;
  if (key == "max.message.bytes")
    return std::to_string(bounds.net.message_bytes_max);
  return row.takes_default ? "default" : std::string{row.usual};
}

/// Tools copy these alone, also to Kafka, so a period that spares unread records is not one of
/// them.
bool is_set_on_topic(const topic_settings& of, const std::string& key) {
  const auto& retention = of.retention;
  if (key == topic_keys::retention_ms && !is_kept_whole(of.kafka))
    return retention.age.count() > 0 || retention.keep >= keep_for_ever;
  if (key == topic_keys::retention_bytes && !is_kept_whole(of.kafka))
    return retention.bytes > 0;
  return of.kafka.configs.contains(key);
}

} // namespace

planned_settings plan_alteration(const topic_settings& now, const topic_traits& traits,
                                 alteration how, std::span<const config_change> changes) {
  const bool replaces = how == alteration::replacing;
  planned_settings plan{
      .change = {.from = replaces ? settings_source::kafka_replacing : settings_source::kafka}};
  for (const auto& each : changes) {
    plan.outcome = add_change(plan.change.texts, now, each);
    if (!plan.outcome.is_ok())
      return plan;
  }
  apply_planned(plan, now, traits);
  return plan;
}

planned_settings plan_creation(std::span<const config_change> changes, settings_form form,
                               const limits& bounds) {
  const auto usual = usual_settings(form);
  const topic_traits traits{.has_usual_trash = bounds.trash.keep.count() > 0};
  auto plan = plan_alteration(usual, traits, alteration::incremental, changes);
  auto& texts = plan.change.texts;
  std::erase_if(texts, [](const auto& each) { return each.second.empty(); });
  const auto is_given = [&texts](const char* key) { return texts.contains(key); };
  if (!plan.outcome.is_ok() || is_kept_whole(plan.settings.kafka) ||
      std::ranges::any_of(std::array{topic_keys::retention_ms, topic_keys::unread, topic_keys::keep,
                                     topic_keys::age},
                          is_given))
    return plan;
  const auto age = bounds.kafka.retain_age;
  if (age.count() > 0)
    texts[topic_keys::age] = std::to_string(age.count());
  if (form == settings_form::of_0_3)
    texts[topic_keys::keep] = std::to_string(
        std::min(keep_without_history, age.count() > 0 ? age : keep_for_ever).count());
  apply_planned(plan, usual, traits);
  return plan;
}

std::vector<described_config> describe_topic_configs(const topic_settings& settings,
                                                     const topic_traits& traits,
                                                     const limits& bounds) {
  const auto usual = plan_creation({}, settings.kafka.form, bounds).settings;
  std::vector<described_config> described;
  using enum described_config::origin;
  for (const auto& row : topic_setting_rows()) {
    const std::string key{row.key};
    const bool is_set = is_set_on_topic(settings, key);
    if (!row.is_described && !is_set)
      continue;
    const auto value = described_value(row, settings, traits, bounds);
    // `default` is no number, and Kafka's clients may read a value by its type.
    const bool is_word = !row.name.empty() && row.type != setting_type::flag;
    described.push_back({key, value, is_set ? topic : by_default,
                         is_word ? config_type::text : config_type_of(row.type), row.broker_name,
                         is_set ? described_value(row, usual, traits, bounds) : value});
  }
  std::ranges::sort(described, {}, &described_config::name);
  return described;
}

batch_rules batch_rules_of(const kafka_topic_options& topic) {
  const auto type = topic.configs.find("message.timestamp.type");
  batch_rules rules{type != topic.configs.end() && type->second == "LogAppendTime"};
  if (topic.form == settings_form::of_0_3) // not every node would refuse
    return rules;
  const auto most = [&topic](const char* key) {
    return number_of_setting(topic, key).value_or(INT64_MAX);
  };
  rules.needs_keys = is_compacted(topic);
  rules.bytes_max = static_cast<std::uint64_t>(most("max.message.bytes"));
  const auto either = most("message.timestamp.difference.max.ms");
  rules.before_max = milliseconds{std::min(either, most("message.timestamp.before.max.ms"))};
  rules.after_max = milliseconds{std::min(either, most("message.timestamp.after.max.ms"))};
  return rules;
}

status check_timestamps(std::string_view record_batch, const batch_rules& rules, wall_time now,
                        std::size_t plain_bytes_max) {
  if (rules.has_append_time || std::min(rules.before_max, rules.after_max) == milliseconds::max())
    return {};
  const auto times = timestamps_of(record_batch, plain_bytes_max);
  if (!times)
    return {};
  const auto refusal = [](const char* side, milliseconds most) {
    return status{error::invalid_timestamp,
                  "a record's timestamp is more than " + std::to_string(most.count()) + " ms " +
                      side + " the node's clock, which the topic's message.timestamp." + side +
                      ".max.ms or message.timestamp.difference.max.ms does not allow"};
  };
  if (now - times->lowest > rules.before_max)
    return refusal("before", rules.before_max);
  return times->highest - now > rules.after_max ? refusal("after", rules.after_max) : status{};
}

} // namespace waybill::kafka
