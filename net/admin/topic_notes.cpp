// Words a topic's retention and compaction, and compares its settings before and after a change.
#include "net/admin/topic_notes.hpp"

#include "net/admin/duration.hpp"
#include "net/admin/text.hpp"
#include "storage/model/compaction.hpp"

#include <algorithm>

namespace waybill::admin {

WAYBILL_TABLE(changed_setting, "", "",
              {WAYBILL_JSON(setting, "setting"), WAYBILL_JSON(from, "from"),
               WAYBILL_JSON(to, "to")});
WAYBILL_TABLE(topic_preview, "", "",
              {WAYBILL_JSON(changes, "changes", "Also those that follow from the given settings"),
               WAYBILL_JSON(warnings, "warnings",
                            "What is deleted, or cannot be undone; for people")});

namespace {

struct described_topic {
  const topic_info* topic = nullptr;
  std::vector<std::string> retention, compaction;
};
WAYBILL_TABLE(described_topic, "TopicDescription", "",
              {WAYBILL_JSON(topic, "*"),
               WAYBILL_JSON(retention, "retention_notes", "When messages are deleted, for people"),
               WAYBILL_JSON(compaction, "compaction_notes",
                            "The state of compaction, for people")});

struct changed_topic {
  const topic_info* topic = nullptr;
  bool takes_early = false, dry_run = false;
  std::size_t partitions = 0;
  const topic_preview* preview = nullptr;
};
WAYBILL_TABLE(changed_topic, "SetTopicAnswer", "",
              {WAYBILL_JSON(topic, "*").only("topic retention history_ms replicas"),
               WAYBILL_JSON(partitions, "partitions"),
               WAYBILL_JSON(takes_early, "taken_before_their_time",
                            "Retention by age deletes messages before they are due"),
               WAYBILL_JSON(dry_run, "dry_run",
                            "True: the fields before this are the present ones"),
               WAYBILL_JSON(preview, "*")});

constexpr const char* moved_keys_note =
    "A key that moved when the topic grew also keeps its old value in its old partition.";

std::string age_note(milliseconds age) {
  return "Messages are deleted after " + to_string(age) + ", even if unread.";
}

std::string size_note(std::uint64_t bytes) {
  return "The oldest messages are deleted when a partition exceeds " +
         human_bytes(static_cast<double>(bytes)) + ", even if unread.";
}

std::string early_note(milliseconds longest) {
  return "Some delayed messages will be deleted before they are due: one is due " +
         to_string(longest > std::chrono::hours{2}
                       ? std::chrono::ceil<std::chrono::hours>(longest)
                       : std::chrono::ceil<std::chrono::seconds>(longest)) +
         " after it was published.";
}

std::string history_note(const topic_info& topic) {
  auto text = "Its history keeps settled messages for " + to_string(topic.history) +
              ", as far as the disk allows.";
  const auto now = history_of_topic(topic);
  if (now.messages > 0)
    text += " It has " + counted(now.messages, "message") + " (" +
            human_bytes(static_cast<double>(now.bytes)) + "), back to about " +
            iso_time(now.since) + ".";
  if (now.is_cut)
    text += " A lack of space has shortened it: see storage.history-bytes.";
  return text;
}

/// Empty: no pass has run or waits.
std::string progress_note(const topic_info& topic) {
  compaction_info all;
  for (const auto& p : topic.partitions) {
    all.carried += p.compaction.carried;
    all.removed += p.compaction.removed;
    if (all.waits_for.empty() && !p.compaction.waits_for.empty())
      all.waits_for = " In partition " + std::to_string(p.number) + " it waits for " +
                      printable(p.compaction.waits_for, 200) + ".";
  }
  if (all.carried + all.removed == 0 && all.waits_for.empty())
    return {};
  return "Compaction has removed " + counted(all.removed, "message") + ", and carries " +
         grouped(all.carried) + "." + all.waits_for;
}

// ---- Changes ------------------------------------------------------------------------------------

std::string setting_for_people(const setting_row& row, const std::string& text) {
  const auto number = setting_integer(text.empty() ? std::string{row.usual} : text).value_or(0);
  if (row.name.empty() || (text.empty() && row.takes_default))
    return text.empty() ? "default" : text;
  if (row.type == setting_type::duration)
    return number == 0 ? "off" : to_string(milliseconds{number});
  if (row.type == setting_type::size)
    return number == 0 ? "off" : human_bytes(static_cast<double>(number));
  return row.type != setting_type::flag ? text : text == "true" ? "on" : "off";
}

void warn_of_compaction(const topic_info& topic, const topic_settings& after,
                        const topic_change& change, std::vector<std::string>& warnings) {
  const auto keep = after.retention.keep;
  if (is_compacted(topic.kafka) && !is_compacted(after.kafka) &&
      !change.settings.contains(topic_keys::keep) && keep > milliseconds{0})
    warnings.push_back("So that the last values stay, the minimum retention becomes " +
                       to_string(keep) +
                       ", also for new messages. Give another one if settled messages may go.");
  if (compaction_of(topic.kafka) || !compaction_of(after.kafka))
    return;
  warnings.push_back(
      "Once every group has read them, a key's older messages are removed, and do not go to the "
      "trash." +
      std::string{keep > milliseconds{0} ? " The minimum retention does not keep them." : ""} +
      (is_kept_whole(after.kafka) ? " Last values stay without limit." : ""));
  if (!topic.earlier_counts.empty())
    warnings.emplace_back(moved_keys_note);
}

void compare_settings(const topic_info& topic, const topic_settings& after, topic_preview& into) {
  const auto before = settings_of_topic(topic);
  for (const auto& row : topic_setting_rows()) {
    const std::string key{row.key};
    const auto from = setting_text(before, key), to = setting_text(after, key);
    if (setting_for_people(row, from) == setting_for_people(row, to) || key == topic_keys::policy)
      continue;
    const std::string name{row.name.empty() ? row.key : row.name};
    into.changes.push_back({name, setting_for_people(row, from), setting_for_people(row, to)});
    if (!lets_more_go(row, from, to) || key == topic_keys::compact)
      continue;
    into.warnings.push_back(key == topic_keys::age ? age_note(after.retention.age)
                            : key == topic_keys::bytes
                                ? size_note(after.retention.bytes)
                                : "The new value of " + name +
                                      " lets messages go that the topic has kept so far.");
    if (key == topic_keys::age && longest_wait(topic) >= after.retention.age)
      into.warnings.push_back(early_note(longest_wait(topic)));
  }
}

topic_preview preview_of_change(const topic_info& topic, const topic_change& change) {
  topic_preview made;
  if (const auto count = change.growth.partitions; count > topic.partitions.size()) {
    made.changes.push_back({"partitions", grouped(topic.partitions.size()), grouped(count)});
    made.warnings.emplace_back("Some keys continue in a new partition, and a topic never shrinks.");
  }
  if (change.kept.replicas > 0 && change.kept.replicas != topic.replicas)
    made.changes.push_back({"replicas", grouped(topic.replicas), grouped(change.kept.replicas)});
  const auto before = settings_of_topic(topic);
  const topic_traits traits{.may_have_history =
                                retention_in_effect(before, {}).history == topic.history,
                            .min_in_sync = topic.partitions.at(0).min_in_sync};
  const auto after = changed_settings(before, {change.settings}, traits);
  if (!after && change.dry_run) // otherwise the node says it
    throw client_error{after.error()};
  if (after) {
    compare_settings(topic, *after, made);
    warn_of_compaction(topic, *after, change, made.warnings);
  }
  return made;
}

} // namespace

std::vector<std::string> retention_notes(const topic_info& topic) {
  const auto kept = settings_of_topic(topic).retention;
  std::vector<std::string> notes;
  const bool keeps_last_values = is_compacted(topic.kafka); // whatever its minimum retention
  if (kept.age == milliseconds{0} && kept.bytes == 0)
    notes.emplace_back(keeps_last_values ? "Each key's last message is kept without limit."
                                         : "Messages are kept until every group has settled them.");
  if (kept.keep > milliseconds{0} && !keeps_last_values)
    notes.push_back("Messages that every group has settled are kept for " + to_string(kept.keep) +
                    ".");
  if (kept.age > milliseconds{0})
    notes.push_back(age_note(kept.age));
  if (kept.bytes > 0)
    notes.push_back(size_note(kept.bytes));
  if (takes_early(topic))
    notes.push_back(early_note(longest_wait(topic)));
  if (topic.history > milliseconds{0})
    notes.push_back(history_note(topic));
  if (kept.trash)
    notes.push_back(*kept.trash == milliseconds{0}
                        ? "It has no trash: what is discarded cannot be restored."
                        : "What is discarded stays in the trash for " + to_string(*kept.trash) +
                              ".");
  return notes;
}

std::vector<std::string> compaction_notes(const topic_info& topic) {
  std::vector<std::string> notes;
  if (compaction_of(topic.kafka))
    notes.emplace_back(
        "It is compacted: once every group has read them, a key's older messages are removed.");
  for (const auto& [name, value] : topic.kafka.configs)
    if (const auto valid = checked_setting(topic_setting_rows(), name, value);
        !valid && is_compacted(topic.kafka) &&
        !compaction_of({.configs = {{topic_keys::policy, "compact"}, {name, value}}}))
      notes.push_back("It is not compacted, because " + valid.error().detail + ".");
  if (auto progress = progress_note(topic); !progress.empty())
    notes.push_back(std::move(progress));
  if (is_compacted(topic.kafka) && !topic.earlier_counts.empty())
    notes.emplace_back(moved_keys_note);
  return notes;
}

json description_json(const topic_info& topic) {
  return json_of(described_topic{&topic, retention_notes(topic), compaction_notes(topic)});
}

change_report change_and_report(admin_api& cluster, const std::string& name,
                                const topic_change& change) {
  auto preview = preview_of_change(cluster.describe_topic(name), change);
  return {change_topic(cluster, name, change), std::move(preview), change.dry_run};
}

json changed_json(const change_report& report) {
  const auto& topic = report.topic;
  return json_of(changed_topic{&topic, takes_early(topic), report.dry_run, topic.partitions.size(),
                               &report.preview});
}

void add_topic_note_schemas(schema_set& to) { to.add<described_topic, changed_topic>(); }

} // namespace waybill::admin
