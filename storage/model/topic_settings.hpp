// A topic's settings: their table, how they change, and what follows from them. Pure functions.
// A new setting needs a row in topic_settings_table.cpp, and the rule that reads it.
#pragma once

#include "storage/model/records.hpp"
#include "storage/model/settings.hpp"

namespace waybill {

/// Stands for no limit.
inline constexpr milliseconds keep_for_ever = std::chrono::days{36'500};

/// The keys of the rows that rules read.
namespace topic_keys {
inline constexpr const char* keep = "waybill.keep.ms";
inline constexpr const char* age = "waybill.retain.age.ms";
inline constexpr const char* bytes = "waybill.retain.bytes";
inline constexpr const char* history = "waybill.history.ms";
inline constexpr const char* trash = "waybill.trash.ms";
inline constexpr const char* compact = "waybill.compact";
inline constexpr const char* fetch_ignores_times = "waybill.fetch.ignores.times";
inline constexpr const char* shared = "waybill.shared";
// Kafka's view of those above. `unread` says whether `retention.ms` takes unread messages.
inline constexpr const char* policy = "cleanup.policy";
inline constexpr const char* retention_ms = "retention.ms";
inline constexpr const char* retention_bytes = "retention.bytes";
inline constexpr const char* unread = "waybill.unread";
inline constexpr const char* min_in_sync = "min.insync.replicas";
} // namespace topic_keys

[[nodiscard]] setting_table topic_setting_rows();

/// As they are stored. A setting without a member is in `kafka.configs`. So are `retention.ms` and
/// `retention.bytes`, but only while `cleanup.policy=compact` suspends them.
struct topic_settings {
  retention_settings retention{}; ///< its `history` is not read
  kafka_topic_options kafka{};
  friend bool operator==(const topic_settings&, const topic_settings&) = default;
};

/// Of a topic that has set nothing.
[[nodiscard]] inline topic_settings usual_settings(settings_form form = settings_form::current) {
  return {{}, {.form = form}};
}

/// What else decides the effect of settings.
struct topic_traits {
  bool may_have_history = true; ///< it is no internal topic, and holds no queue
  bool has_usual_trash = true;  ///< the node's `trash.keep` is not 0
  std::uint32_t min_in_sync = UINT32_MAX;
};

struct settings_change {
  setting_texts texts{};
  settings_source from = settings_source::native;
};

/// Empty: it is not set.
[[nodiscard]] std::string setting_text(const topic_settings& of, const std::string& key);
/// Stores one value without any check or consequence. @pre `checked_setting` has returned `text`
void put_setting(topic_settings& into, const std::string& key, const std::string& text);
/// Of a row with whole numbers: what is set, or else the default.
[[nodiscard]] std::optional<std::int64_t> number_of_setting(const kafka_topic_options& of,
                                                            const std::string& key);
/// Whether the cleanup policy is compaction alone, so that no maximum applies.
[[nodiscard]] bool is_kept_whole(const kafka_topic_options& topic);
/// Whether Kafka's clients may use the topic, although it holds a queue.
[[nodiscard]] bool is_shared(const kafka_topic_options& topic);
/// By its name; AMQP's virtual hosts have ordinary topics.
[[nodiscard]] bool is_internal_topic(std::string_view name);

/// For a leader: with the topic's history, and with a `keep` that covers compaction's last values.
[[nodiscard]] retention_settings retention_in_effect(const topic_settings& of,
                                                     const topic_traits& traits);
/// Kafka's `retention.ms`: the maximum age, or else how long settled messages stay; -1: for ever.
[[nodiscard]] std::int64_t described_retention(const topic_settings& of,
                                               const topic_traits& traits);

/// The one place where settings change. The form stays.
/// @errors `bad_argument`; `version_unsupported`: it needs the current form
[[nodiscard]] result<topic_settings> changed_settings(const topic_settings& before,
                                                      const settings_change& change,
                                                      const topic_traits& traits);

struct converted_settings {
  topic_settings settings;
  std::vector<std::string> notes{}; ///< for people: what is dropped, and what has disagreed
};
/// In the current form. No message goes because of that, and nothing new is refused.
[[nodiscard]] converted_settings convert_settings(const topic_settings& stored);

/// `one`, but with the values of `other` that delete less.
[[nodiscard]] topic_settings deleting_least(topic_settings one, topic_settings other);
/// Whether messages can go under `after` that stay under `before`.
[[nodiscard]] bool lets_more_go(const topic_settings& before, const topic_settings& after);
/// The change that gives a topic with the settings `from` those of `to`; empty: it has them.
[[nodiscard]] setting_texts change_between(const topic_settings& from, const topic_settings& to);

} // namespace waybill
