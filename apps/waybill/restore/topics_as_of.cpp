// Dates each topic by itself, and then gives each name to one of them.
#include "apps/waybill/restore/topics_as_of.hpp"

#include "actors/metadata/rows.hpp"
#include "net/admin/text.hpp"
#include "storage/amqp/saved_queue.hpp"
#include "storage/model/topic_settings.hpp"
#include "storage/model/trash.hpp"

namespace waybill::cli::restoring {

namespace {

/// The evidence that a topic had its name at that time; the weakest first. Nothing says when a
/// topic has left the trash.
enum class name_evidence : std::uint8_t { was_in_trash, had_it_before, was_created, certain };

struct catalog_topic {
  std::string name; ///< in the trash, the one that it had
  topic_record record;
  std::string text;
  bool is_in_trash = false;
  name_evidence evidence = name_evidence::certain;
};

using catalog_topics = std::map<topic_id, catalog_topic>;

std::optional<catalog_topic> topic_in(const std::string& key, const std::string& text) {
  const auto record = key.starts_with(topic_prefix) ? parse_topic_record(text) : failure{};
  if (!record || record->deleted)
    return std::nullopt;
  const auto name = key.substr(topic_prefix.size());
  const bool is_in_trash = record->deletion && is_trash_topic_name(name);
  return catalog_topic{is_in_trash ? record->deletion->name : name, *record, text, is_in_trash};
}

/// In the middle of a rename a topic has two records.
catalog_topics topics_in(const catalog_records& records) {
  catalog_topics all;
  for (const auto& [key, text] : records)
    if (const auto topic = topic_in(key, text)) {
      auto& known = all.try_emplace(topic->record.id, *topic).first->second;
      if (known.record.renames < topic->record.renames)
        known = *topic;
    }
  return all;
}

const catalog_topic* find_topic(const catalog_topics& among, topic_id id) {
  const auto found = among.find(id);
  return found == among.end() ? nullptr : &found->second;
}

name_evidence evidence_of(const catalog_topic* earlier, const catalog_topic& later) {
  const auto renames = earlier ? earlier->record.renames : 0;
  if (later.record.renames <= renames + (later.is_in_trash ? 1 : 0))
    return name_evidence::certain;
  if (!earlier)
    return name_evidence::was_created;
  return earlier->is_in_trash ? name_evidence::was_in_trash : name_evidence::had_it_before;
}

/// What the trash would keep of the topic's queue, if it has one.
void save_queue_of(topic_id id, const catalog_records& records, topic_deletion& to) {
  amqp::saved_queue saved;
  for (const auto& [key, text] : records) {
    const auto record =
        key.starts_with(amqp::record_prefix) ? amqp::parse_record(text) : amqp::any_record{};
    const auto* const queue = std::get_if<amqp::queue_record>(&record);
    if (queue && queue->topic_number == id)
      saved.queue = *queue;
    else if (const auto* const binding = std::get_if<amqp::binding_record>(&record))
      saved.bindings.push_back(*binding);
    else if (const auto* const exchange = std::get_if<amqp::exchange_record>(&record))
      saved.exchanges[exchange->id] = exchange->name;
  }
  if (!saved.queue)
    return;
  std::erase_if(saved.bindings,
                [id = saved.queue->id](const auto& each) { return each.destination != id; });
  to.queue = saved.queue->name;
  to.vhost = saved.queue->vhost;
  to.definitions = amqp::saved_text(saved);
}

class topic_dating {
public:
  topic_dating(wall_time until, dated_catalog& found, const catalog_records& after)
      : until_{until}, found_{found}, after_{after}, earlier_{topics_in(found.records)},
        later_{topics_in(after)} {}

  topic_changes run() && {
    auto dated = earlier_;
    for (auto& [id, topic] : dated)
      topic.evidence = name_evidence::had_it_before;
    for (const auto& [id, later] : later_)
      if (later.record.created <= until_)
        dated[id] = date(find_topic(earlier_, id), later);
    std::map<std::string, catalog_topic> holders;
    for (const auto& [id, topic] : dated)
      if (!topic.is_in_trash) {
        auto& holder = holders.try_emplace(topic.name, topic).first->second;
        if (std::tie(holder.evidence, holder.record.created) <
            std::tie(topic.evidence, topic.record.created))
          holder = topic;
      }
    for (auto& [id, topic] : dated) // it may have left the trash under another name
      if (!topic.is_in_trash && holders.at(topic.name).record.id != id && later_.contains(id) &&
          holders.try_emplace(later_.at(id).name, topic).second)
        topic.name = later_.at(id).name;
    std::erase_if(found_.records,
                  [](const auto& each) { return topic_in(each.first, each.second).has_value(); });
    for (const auto& [id, topic] : dated)
      if (topic.is_in_trash)
        found_.records[topic_key(trash_topic_name(id))] = topic.text;
      else if (const auto& holder = holders.at(topic.name); holder.record.id == id)
        put_in_use(topic);
      else if (later_.contains(id) || holder.evidence != name_evidence::certain)
        displace(topic);
    return std::move(changes_);
  }

private:
  catalog_topic date(const catalog_topic* earlier, const catalog_topic& later) {
    if (earlier && earlier->text == later.text)
      return later;
    const bool is_due = is_due_by(until_, later.record.revision);
    changes_.needs_later_version = changes_.needs_later_version || !earlier || is_due;
    changes_.has_new_topics = changes_.has_new_topics || !earlier;
    if (is_due)
      return later;
    if (earlier && earlier->is_in_trash && later.record.renames <= earlier->record.renames)
      return *earlier;
    if (earlier && later.record.revision != 0 &&
        metadata::previous_revision(later.text) == earlier->record.revision)
      return *earlier; // it has changed once, and only afterwards
    const auto& name = earlier && !earlier->is_in_trash ? earlier->name : later.name;
    auto record = earlier ? earlier->record : later.record;
    record.deletion.reset();
    take_safest_settings(name, record, later.record);
    return {name, record, to_text(record), false, evidence_of(earlier, later)};
  }

  /// Between two revisions a topic may also have been without its maxima and its compaction.
  void take_safest_settings(const std::string& name, topic_record& record,
                            const topic_record& later) {
    const waybill::topic_settings before{record.retention, record.kafka};
    const waybill::topic_settings after{later.retention, later.kafka};
    auto safest = deleting_least(before, after);
    if (later.revision != 0) {
      auto between = usual_settings(safest.kafka.form);
      for (const auto* const key : {topic_keys::trash, topic_keys::history})
        put_setting(between, key, setting_text(safest, key));
      safest = deleting_least(safest, between);
    }
    if (safest.kafka.form != before.kafka.form)
      changes_.needs_later_version = true;
    if (const bool was_compacted = is_compacted(before.kafka) || is_compacted(after.kafka);
        lets_more_go(safest, before) || lets_more_go(safest, after) ||
        was_compacted != is_compacted(safest.kafka))
      found_.doubts.push_back(
          std::string{was_compacted ? "The compaction or retention" : "The retention"} +
          " of topic " + admin::printable(name, 128) +
          " was changed around that time. It has the settings that delete least: check them with "
          "`waybill topic describe`.");
    record.retention = safest.retention;
    record.kafka = std::move(safest.kafka);
  }

  void put_in_use(const catalog_topic& topic) {
    const auto id = topic.record.id;
    found_.records[topic_key(topic.name)] = topic.text;
    const auto* const earlier = find_topic(earlier_, id);
    const auto* const later = find_topic(later_, id);
    if (!later || (earlier && earlier->record.renames >= later->record.renames))
      return;
    changes_.moved[id] = {topic.name, later->record};
    if (topic.evidence != name_evidence::certain)
      doubt(topic, "It is restored: delete it if you do not need it.");
  }

  void displace(const catalog_topic& topic) {
    auto record = topic.record;
    record.deletion.emplace().at = until_;
    save_queue_of(record.id, after_, *record.deletion);
    save_queue_of(record.id, found_.records, *record.deletion);
    for (const auto* const each : {find_topic(earlier_, record.id), find_topic(later_, record.id)})
      if (each && each->is_in_trash)
        record.deletion = each->record.deletion;
    record.deletion->name = later_.contains(record.id) ? later_.at(record.id).name : topic.name;
    found_.records[topic_key(trash_topic_name(record.id))] = to_text(record);
    changes_.displaced.insert(record.id);
    doubt(topic, "Another topic has its name, so it counts as being in the trash.");
  }

  void doubt(const catalog_topic& topic, const char* outcome) {
    found_.doubts.push_back("Topic " + admin::printable(topic.name, 128) +
                            " may have been deleted at that time. " + outcome);
  }

  const wall_time until_;
  dated_catalog& found_;
  const catalog_records& after_;
  const catalog_topics earlier_, later_;
  topic_changes changes_;
};

} // namespace

topic_changes date_topics(wall_time until, dated_catalog& found, const catalog_records& after) {
  return topic_dating{until, found, after}.run();
}

} // namespace waybill::cli::restoring
