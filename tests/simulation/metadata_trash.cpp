// Topics go to the trash and come back, while nodes that are short of space go by what they know.
#include "metadata_clients.hpp"

#include "actors/rules/delivery/space_planner.hpp"

namespace waybill::simulation {

namespace {

constexpr std::chrono::seconds deleted_topics_keep{40};
constexpr std::uint64_t topic_bytes = 64U << 20U;
/// One deleted topic frees enough.
constexpr disk_space short_disk{
    .size = 1'000 * topic_bytes, .free = 4 * topic_bytes, .free_min = 4 * topic_bytes};

/// In the order of `space_manager::look`. Each topic fills a generation of the journal.
std::vector<topic_id> topics_to_remove(const std::vector<deleted_topic>& all,
                                       const deleted_topic_limits& most, wall_time now) {
  std::vector<generation_usage> journal;
  journal.reserve(all.size());
  for (const auto& each : all)
    journal.push_back({topic_bytes, {{.partition = {each.id, 0}, .firm_bytes = topic_bytes}}});
  const auto leaving = plan_departures(all, most, now);
  const auto plan = plan_space(journal, evictable_topics(all, most, leaving), {}, short_disk);
  std::vector<topic_id> ids;
  ids.reserve(leaving.size() + plan.evictions.size());
  for (const auto& each : leaving)
    ids.push_back(each.id);
  for (const auto& each : plan.evictions)
    ids.push_back(each.of.partition.topic);
  return ids;
}

/// None: there is no such record, or it refuses changes, as in `topic_desk::change_record`.
std::optional<topic_record> changeable(const std::string& text) {
  const auto record = parse_topic_record(text);
  if (!record || record->deleted || !record->next_name.empty())
    return std::nullopt;
  return *record;
}

} // namespace

bool metadata_clients::knows(std::size_t node, const std::string& key, topic_id id) const {
  const auto seen = changeable(world_.seen_by(node, key));
  return seen && seen->id == id;
}

std::string metadata_clients::use_trash(std::size_t node) {
  const auto key = any_key(topic_prefix);
  if (!key)
    return create_topic(node);
  auto record = changeable(world_.recorded(*key));
  if (!record || !knows(node, *key, record->id))
    return {};
  const bool restores = record->deletion.has_value();
  if (!record->deletion)
    record->deletion = {.name = key->substr(topic_prefix.size()), .at = world_.clock_of(node)};
  record->next_name = restores ? record->deletion->name : trash_topic_name(record->id);
  if (const auto to = topic_key(record->next_name);
      !world_.recorded(to).empty() || !world_.seen_by(node, to).empty())
    return {};
  rename_topic(node, *key, *record);
  if (auto& fate = topics_.at(record->id); fate.last.renames == record->renames + 1)
    fate.may_lose_restore = false;
  return restores ? "a topic is restored" : "a topic goes to the trash";
}

std::vector<deleted_topic> metadata_clients::trash_seen_by(std::size_t node) const {
  std::vector<deleted_topic> all;
  for (const auto& [id, fate] : topics_)
    if (const auto record = changeable(world_.seen_by(node, topic_key(trash_topic_name(id))));
        record && record->deletion)
      all.push_back({.id = id,
                     .name = record->deletion->name,
                     .deleted = record->deletion->at,
                     .kept_until = record->deletion->at + deleted_topics_keep,
                     .bytes_here = topic_bytes});
  return all;
}

/// Every node removes the replicas of a topic once a record has said that it is deleted.
std::string metadata_clients::make_space(std::size_t node) {
  const auto all = trash_seen_by(node);
  const deleted_topic_limits most{.partitions_max = deleted_topics_max,
                                  .bytes_max = trash_bytes_max({}, short_disk),
                                  .is_in_doubt = !world_.at(node).status().is_confirmed &&
                                                 !how_.evicts_in_doubt};
  std::string done = most.is_in_doubt && !all.empty() ? "a node in doubt keeps its trash" : "";
  for (const auto id : topics_to_remove(all, most, world_.clock_of(node))) {
    const auto key = topic_key(trash_topic_name(id));
    const auto record = changeable(world_.recorded(key));
    if (!record)
      continue;
    const auto& fate = topics_.at(id);
    const bool is_restored = !fate.is_deleted && !fate.last.deletion;
    if (is_restored && !fate.may_lose_restore)
      throw broken_metadata_promise{"node " + std::to_string(node) + " removes topic " +
                                    std::to_string(id.value) + ", whose restore was answered"};
    done =
        is_restored ? "a restore that most nodes lacked is undone" : "a deleted topic is evicted";
    delete_topic(node, key, *record);
  }
  return done;
}

void metadata_clients::forget_unstored_restores(const std::vector<std::size_t>& active) {
  for (auto& [id, fate] : topics_)
    fate.may_lose_restore = !is_stored_by_most(fate, active);
}

} // namespace waybill::simulation
