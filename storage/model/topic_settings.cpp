// What follows from a topic's settings, how two topics' compare, and the conversion of 0.3.0's.
#include "storage/model/topic_settings.hpp"

#include <algorithm>

namespace waybill {
namespace {

bool is_retention_key(std::string_view key) {
  return key == topic_keys::retention_ms || key == topic_keys::retention_bytes;
}

/// An invalid setting of compaction had turned that off, and dropping it must not turn it on.
void drop_idle_settings(converted_settings& of) {
  auto& kafka = of.settings.kafka;
  const auto rows = topic_setting_rows();
  const auto stored = kafka.configs;
  if (is_compacted(kafka) && !compaction_of(kafka)) {
    of.notes.emplace_back("it was not compacted because of an invalid setting, and stays so");
    kafka.configs[topic_keys::policy] = "delete";
  } else if (is_compacted(kafka) &&
             !checked_setting(rows, topic_keys::policy, stored.at(topic_keys::policy))) {
    kafka.configs[topic_keys::policy] = is_kept_whole(kafka) ? "compact" : "compact,delete";
  }
  std::erase_if(kafka.configs, [&](const auto& each) {
    const auto& [key, text] = each;
    const auto* const row = find_setting(rows, key);
    const bool is_valid = checked_setting(rows, key, text) && !text.empty();
    if (is_valid && !row->is_new && !key.starts_with("waybill."))
      return false;
    of.notes.push_back(key + "=" + text + " had no effect, and is dropped");
    return true;
  });
}

/// The members as Kafka's strings have them, where there is one.
retention_settings retention_of_strings(const topic_settings& of) {
  auto said = of.retention;
  if (is_kept_whole(of.kafka)) {
    said.age = {};
    said.bytes = 0;
    return said;
  }
  if (const auto age = setting_integer(setting_text(of, topic_keys::retention_ms))) {
    const bool is_unlimited = *age < 0 || *age >= keep_for_ever.count();
    said.keep = is_unlimited ? keep_for_ever : milliseconds{std::max<std::int64_t>(*age, 1)};
    said.age = is_unlimited ? milliseconds{} : said.keep;
  }
  if (const auto bytes = setting_integer(setting_text(of, topic_keys::retention_bytes)))
    said.bytes = *bytes < 0 ? 0 : static_cast<std::uint64_t>(std::max<std::int64_t>(*bytes, 1));
  return said;
}

} // namespace

bool is_kept_whole(const kafka_topic_options& topic) {
  return is_compacted(topic) &&
         topic.configs.at(topic_keys::policy).find("delete") == std::string::npos;
}

bool is_shared(const kafka_topic_options& topic) {
  const auto found = topic.configs.find(topic_keys::shared);
  return found != topic.configs.end() && found->second == "true";
}

bool is_internal_topic(std::string_view name) {
  return name.starts_with("waybill.") && !name.starts_with(vhost_topics);
}

retention_settings retention_in_effect(const topic_settings& of, const topic_traits& traits) {
  auto made = of.retention;
  if (is_compacted(of.kafka))
    made.keep = made.age.count() > 0 ? made.age : keep_for_ever;
  const bool has_trash = made.trash ? made.trash->count() > 0 : traits.has_usual_trash;
  made.history = {};
  if (of.kafka.form == settings_form::current && traits.may_have_history && has_trash)
    made.history = milliseconds{number_of_setting(of.kafka, topic_keys::history).value_or(0)};
  return made;
}

std::int64_t described_retention(const topic_settings& of, const topic_traits& traits) {
  const auto now = retention_in_effect(of, traits);
  if (now.age.count() > 0 && now.age < keep_for_ever)
    return now.age.count();
  // History gives way to space, so it is never unlimited.
  return now.keep >= keep_for_ever ? -1 : std::max(now.keep, now.history).count();
}

converted_settings convert_settings(const topic_settings& stored) {
  converted_settings made{stored};
  auto& next = made.settings;
  if (std::exchange(next.kafka.form, settings_form::current) == settings_form::current)
    return made;
  drop_idle_settings(made);
  if (is_compacted(next.kafka) && next.retention.keep >= keep_for_ever)
    next.retention.keep = {};
  if (is_compacted(next.kafka) && compaction_of(next.kafka)->lag_max != milliseconds::max()) {
    const auto lag = next.kafka.configs.extract("max.compaction.lag.ms");
    made.notes.push_back(lag.key() + "=" + lag.mapped() +
                         " is dropped, since compaction would now pass Kafka groups that do not "
                         "commit: set it again to accept that");
  }
  const auto said = retention_of_strings(next);
  const bool is_suspended = is_kept_whole(next.kafka);
  if (said.age != next.retention.age || said.bytes != next.retention.bytes ||
      (said.keep != next.retention.keep && !is_compacted(next.kafka)))
    made.notes.emplace_back(
        "its retention and its Kafka settings disagree, and what deletes least holds");
  next.retention = deleting_least({next.retention}, {said}).retention;
  if (!is_suspended)
    std::erase_if(next.kafka.configs,
                  [](const auto& each) { return is_retention_key(each.first); });
  return made;
}

topic_settings deleting_least(topic_settings one, topic_settings other) {
  if (one.kafka.form != other.kafka.form) {
    one = convert_settings(one).settings;
    other = convert_settings(other).settings;
  }
  if (is_compacted(one.kafka) != is_compacted(other.kafka)) { // the last values stay without it
    auto& compacted = is_compacted(one.kafka) ? one : other;
    compacted.retention.keep = retention_in_effect(compacted, {}).keep;
    std::erase_if(compacted.kafka.configs,
                  [](const auto& each) { return is_retention_key(each.first); });
  }
  for (const auto& row : topic_setting_rows()) {
    const std::string key{row.key};
    if (const auto text = setting_text(other, key); lets_more_go(row, text, setting_text(one, key)))
      put_setting(one, key, text);
  }
  if (auto& retention = one.retention; retention.age.count() > 0)
    retention.age = std::max(retention.age, retention.keep);
  return one;
}

bool lets_more_go(const topic_settings& before, const topic_settings& after) {
  const auto in_effect = [](topic_settings of) {
    of.retention = retention_in_effect(of, {});
    return of;
  };
  const auto earlier = in_effect(before), later = in_effect(after);
  return std::ranges::any_of(topic_setting_rows(), [&](const setting_row& row) {
    const std::string key{row.key};
    return (!row.name.empty() || is_compacted(after.kafka)) &&
           lets_more_go(row, setting_text(earlier, key), setting_text(later, key));
  });
}

setting_texts change_between(const topic_settings& from, const topic_settings& to) {
  setting_texts change;
  for (const auto& row : topic_setting_rows()) {
    const std::string key{row.key};
    const auto text = setting_text(to, key);
    // The policy says whether it is compacted, and the members say all but what is suspended.
    const bool is_said = key == topic_keys::compact || key == topic_keys::unread ||
                         (is_retention_key(key) && !is_kept_whole(to.kafka));
    if (!is_said && text != setting_text(from, key))
      change[key] = text;
  }
  if (is_compacted(from.kafka) && !is_compacted(to.kafka)) // unless named, it would be for ever
    change[topic_keys::keep] = setting_text(to, topic_keys::keep);
  return change;
}

} // namespace waybill
