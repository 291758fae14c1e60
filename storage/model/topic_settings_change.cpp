// Applies a change to a topic's settings, and turns Kafka's retention into the stored one.
#include "storage/model/topic_settings.hpp"

#include <algorithm>

namespace waybill {
namespace {

failure needs_current_form(const std::string& feature) {
  return {ec::version_unsupported, feature + " needs cluster version 12: upgrade every node, then "
                                             "run `waybill cluster finalize`"};
}

class settings_changer {
public:
  settings_changer(const topic_settings& before, const settings_change& change,
                   const topic_traits& traits)
      : before_{before}, traits_{traits}, from_{change.from}, given_{change.texts}, next_{before} {}

  result<topic_settings> run() && {
    if (auto why = check_values())
      return *std::move(why);
    if (from_ == settings_source::kafka_replacing)
      reset_unnamed();
    if (is_old() && is_compacted(before_.kafka) && !is_asked_for_ever() &&
        before_.retention.keep == retention_in_effect(before_, traits_).keep)
      next_.retention.keep = {};
    for (const auto& [key, text] : given_)
      if (key != topic_keys::retention_ms && key != topic_keys::retention_bytes &&
          key != topic_keys::unread)
        put_setting(next_, key, text);
    // A description has `default` for the minimum that follows from its `retention.ms`.
    if (is_named(topic_keys::keep) && given(topic_keys::keep).empty() &&
        given(topic_keys::retention_ms) == "-1")
      next_.retention.keep = keep_for_ever;
    settle_policy();
    if (is_kept_whole(next_.kafka))
      suspend_retention();
    else if (auto why = apply_retention())
      return *std::move(why);
    if (auto why = check_outcome())
      return *std::move(why);
    // 0.3.0 does not know that compaction keeps the last values.
    if (ends_compaction_alone() ||
        (is_old() && (is_compacted(next_.kafka) ||
                      (is_compacted(before_.kafka) && !is_named(topic_keys::keep)))))
      next_.retention.keep = next_.retention.age.count() > 0 ? next_.retention.age : keep_for_ever;
    return std::move(next_);
  }

private:
  /// Nobody has asked to delete the last values, so they stay, whichever interface was used.
  [[nodiscard]] bool ends_compaction_alone() const {
    return is_compacted(before_.kafka) && !is_compacted(next_.kafka) &&
           !is_named(topic_keys::keep) && !is_named(topic_keys::retention_ms);
  }
  /// Kafka's policy has Kafka's meaning in every interface, unless Waybill's maxima are given too.
  [[nodiscard]] bool resumes_suspended() const {
    return is_named(topic_keys::policy) &&
           (from_ != settings_source::native ||
            (!is_old() && !is_named(topic_keys::age) && !is_named(topic_keys::bytes)));
  }
  [[nodiscard]] bool is_old() const { return before_.kafka.form == settings_form::of_0_3; }
  [[nodiscard]] bool is_named(const char* key) const { return given_.contains(key); }
  [[nodiscard]] std::string given(const char* key) const {
    return is_named(key) ? given_.at(key) : "";
  }
  [[nodiscard]] bool is_asked_for_ever() const {
    return !is_kept_whole(before_.kafka) && setting_text(before_, topic_keys::retention_ms) == "-1";
  }

  std::optional<failure> check_values() {
    for (auto& [key, text] : given_) {
      if (text.empty() && before_.kafka.configs.contains(key)) // 0.3.0 has stored any name
        continue;
      auto checked = checked_setting(topic_setting_rows(), key, text);
      if (!checked)
        return checked.error();
      text = *std::move(checked);
      if (const auto& row = *find_setting(topic_setting_rows(), key);
          is_old() && row.is_new && !row.name.empty() && !text.empty())
        return needs_current_form("a topic's " + std::string{row.name});
    }
    return std::nullopt;
  }

  /// Waybill's own settings stay, since Kafka's tools do not know them.
  void reset_unnamed() {
    for (const auto& [key, text] : before_.kafka.configs)
      if (!key.starts_with("waybill."))
        given_.try_emplace(key);
    const auto& retention = before_.retention;
    if (retention.age.count() > 0 || retention.keep >= keep_for_ever)
      given_.try_emplace(topic_keys::retention_ms);
    if (retention.bytes > 0)
      given_.try_emplace(topic_keys::retention_bytes);
  }

  /// Waybill's maxima always work, so they add `delete`. Kafka's `compact` alone suspends them.
  void settle_policy() {
    const bool asks_for_maximum = setting_integer(given(topic_keys::age)) > 0 ||
                                  setting_integer(given(topic_keys::bytes)) > 0;
    const bool has_maximum = next_.retention.age.count() > 0 || next_.retention.bytes > 0;
    if (is_kept_whole(next_.kafka) &&
        (asks_for_maximum || (has_maximum && !is_named(topic_keys::policy))))
      next_.kafka.configs[topic_keys::policy] = "compact,delete";
    if (!is_kept_whole(before_.kafka) || is_kept_whole(next_.kafka))
      return;
    for (const auto* const key : {topic_keys::retention_ms, topic_keys::retention_bytes}) {
      const auto suspended = setting_text(before_, key);
      put_setting(next_, key, {});
      if (!suspended.empty() && (resumes_suspended() || (suspended == "-1" && !asks_for_maximum &&
                                                         !is_named(topic_keys::keep))))
        given_.try_emplace(key, suspended);
    }
  }

  void suspend_retention() {
    auto& retention = next_.retention;
    if (retention.age.count() > 0) {
      put_setting(next_, topic_keys::retention_ms, std::to_string(retention.age.count()));
      retention.keep = retention.keep == retention.age ? milliseconds{} : retention.keep;
    }
    if (retention.bytes > 0)
      put_setting(next_, topic_keys::retention_bytes, std::to_string(retention.bytes));
    retention.age = {};
    retention.bytes = 0;
    // A period that spares unread messages must not come back as a maximum.
    if (const auto period = given(topic_keys::retention_ms);
        is_named(topic_keys::retention_ms) &&
        (given(topic_keys::unread) != "keep" || period == "-1"))
      put_setting(next_, topic_keys::retention_ms, period);
    if (is_named(topic_keys::retention_bytes))
      put_setting(next_, topic_keys::retention_bytes, given(topic_keys::retention_bytes));
  }

  std::optional<failure> apply_retention() {
    const auto asked = next_.retention;
    if (auto why = apply_period())
      return why;
    auto& retention = next_.retention;
    if (is_named(topic_keys::retention_bytes)) {
      const auto bytes = setting_integer(given(topic_keys::retention_bytes)).value_or(-1);
      retention.bytes =
          bytes < 0 ? 0 : static_cast<std::uint64_t>(std::max<std::int64_t>(bytes, 1));
    }
    if ((is_named(topic_keys::age) && asked.age != retention.age) ||
        (is_named(topic_keys::bytes) && asked.bytes != retention.bytes))
      return failure{ec::bad_argument, "retention.ms or retention.bytes contradicts the topic's "
                                       "retain-age or retain-bytes: give only one of them"};
    if (is_old())
      write_old_strings();
    return std::nullopt;
  }

  /// Kafka's 0 means "at once", and Waybill's "off".
  std::optional<failure> apply_period() {
    auto& retention = next_.retention;
    const auto unread = given(topic_keys::unread);
    auto period = setting_integer(given(topic_keys::retention_ms));
    if (is_named(topic_keys::retention_ms) && !period) {
      if (!is_old() && given(topic_keys::keep).empty() &&
          (retention.keep == retention.age || retention.keep >= keep_for_ever))
        retention.keep = {};
      retention.age = {};
    }
    if (unread == "keep") {
      keep_unread(period);
      return std::nullopt;
    }
    if (unread == "drop" && !period && retention.age.count() == 0) {
      period = described_retention(next_, traits_);
      if (period <= 0)
        return failure{ec::bad_argument, "waybill.unread=drop needs a retention.ms: give both"};
    }
    if (!period)
      return std::nullopt;
    const bool is_unlimited = *period < 0 || *period >= keep_for_ever.count();
    // 0.3.0 describes a topic without `waybill.unread`, and takes such a value for no change.
    if (is_old() && unread.empty() && !is_unlimited && before_.retention.age.count() == 0 &&
        period == described_retention(before_, traits_))
      return needs_current_form("retention.ms=" + std::to_string(*period) +
                                " on this topic, without waybill.unread=keep or drop,");
    retention.age =
        is_unlimited ? milliseconds{} : milliseconds{std::max<std::int64_t>(*period, 1)};
    if (is_unlimited || given(topic_keys::keep).empty())
      retention.keep = is_unlimited ? keep_for_ever : retention.age;
    return std::nullopt;
  }

  /// `period` is then how long settled messages stay.
  void keep_unread(std::optional<std::int64_t> period) {
    next_.retention.age = {};
    if (!period || period == described_retention(next_, traits_))
      return;
    const auto keep = *period < 0 ? keep_for_ever : std::min(milliseconds{*period}, keep_for_ever);
    next_.retention.keep = keep;
    if (retention_in_effect(next_, traits_).history > keep && keep < keep_for_ever)
      put_setting(next_, topic_keys::history, std::to_string(keep.count()));
  }

  /// As 0.3.0 stores them, but never in disagreement with the members that this change sets.
  void write_old_strings() {
    if (is_named(topic_keys::retention_ms) || is_named(topic_keys::unread) ||
        next_.retention.keep != before_.retention.keep ||
        next_.retention.age != before_.retention.age) {
      const auto& retention = next_.retention;
      const bool is_plain =
          retention.keep == (retention.age.count() > 0 ? retention.age : keep_for_ever);
      put_setting(next_, topic_keys::retention_ms, is_plain ? given(topic_keys::retention_ms) : "");
    }
    if (is_named(topic_keys::retention_bytes) || is_named(topic_keys::bytes))
      put_setting(next_, topic_keys::retention_bytes, given(topic_keys::retention_bytes));
  }

  [[nodiscard]] std::optional<failure> check_outcome() const {
    const auto& retention = next_.retention;
    if (retention.age.count() > 0 && retention.keep > retention.age)
      return failure{ec::bad_argument, "a topic cannot keep messages for longer than its "
                                       "retain-age, after which they are deleted"};
    if (setting_integer(given(topic_keys::min_in_sync)) > std::int64_t{traits_.min_in_sync})
      return failure{ec::bad_argument,
                     "min.insync.replicas is fixed when a topic is created (--min-in-sync)"};
    const auto history = setting_text(next_, topic_keys::history);
    if (setting_integer(history) <= 0 || retention_in_effect(next_, traits_).history.count() > 0)
      return std::nullopt;
    if (retention_in_effect(before_, traits_).history.count() > 0 && !is_named(topic_keys::history))
      return failure{ec::bad_argument, "a topic without a trash has no history, and this one has "
                                       "set a period: give --history 0 too"};
    if (history != setting_text(before_, topic_keys::history) ||
        next_.retention.trash != before_.retention.trash)
      return failure{ec::bad_argument, "queues, internal topics and topics without a trash have no "
                                       "history: use --keep to replay their messages"};
    return std::nullopt;
  }

  const topic_settings& before_;
  const topic_traits& traits_;
  const settings_source from_;
  setting_texts given_;
  topic_settings next_;
};

} // namespace

result<topic_settings> changed_settings(const topic_settings& before, const settings_change& change,
                                        const topic_traits& traits) {
  return settings_changer{before, change, traits}.run();
}

} // namespace waybill
