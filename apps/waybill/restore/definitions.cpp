// Converts between a coordinator's records and the lines of a node's store.
#include "apps/waybill/restore/definitions.hpp"

#include "actors/coordination/topic_migration.hpp"
#include "actors/rules/metadata/replica.hpp"
#include "actors/rules/replication/upgrade.hpp"
#include "net/admin/text.hpp"
#include "net/admin/when.hpp"
#include "net/client/client.hpp"
#include "storage/amqp/records.hpp"
#include "storage/kafka/group_state.hpp"
#include "storage/model/trash.hpp"

#include <cstdlib>

namespace waybill::cli::restoring {

namespace {

constexpr const char* coordinator_prefix = "coordinator/";
constexpr const char* users_prefix = "security/";
constexpr const char* expiry_prefix = "restore/deleted/";
/// Without it a node would take the directory for one from before there were users, and open it to
/// everybody.
constexpr const char* users_begun_key = "security/begun";
constexpr const char* stored_version = "1\n";
constexpr std::size_t noted_deletions_max = 10'000;
/// Far above what a node can be configured to allow.
constexpr std::uint32_t partitions_of_topic_max = 1'000'000;

/// The store's records below these prefixes, without their versions.
record_map stored_definitions(const store& data) {
  record_map all;
  for (const auto* const prefix : {coordinator_prefix, users_prefix, expiry_prefix})
    for (const auto& [key, line] : value_of(data.records(prefix)))
      all.emplace(key, line.substr(line.find('\n') + 1));
  return all;
}

record_map amqp_of_present_topics(const definitions& from) {
  std::map<std::string, topic_id> topics;
  for (const auto& [id, each] : from.topics)
    topics.emplace(each.name, id);
  const auto has_topic = [&topics](const amqp::queue_record& queue) {
    const auto found = topics.find(queue.topic);
    return found != topics.end() &&
           (queue.topic_number == topic_id{} || queue.topic_number == found->second);
  };
  std::set<amqp::entity_id> absent;
  auto kept = from.amqp;
  std::erase_if(kept, [&](const auto& each) {
    const auto record = amqp::parse_record(each.second);
    const auto* const queue = std::get_if<amqp::queue_record>(&record);
    return queue && !has_topic(*queue) && absent.insert(queue->id).second;
  });
  std::erase_if(kept, [&](const auto& each) {
    const auto record = amqp::parse_record(each.second);
    const auto* const binding = std::get_if<amqp::binding_record>(&record);
    return binding && absent.contains(binding->destination);
  });
  return kept;
}

/// After a takeover, this evidence removes what a standby brings that has stopped earlier. Only the
/// catalog of cluster version 11 is known to be whole.
void note_deletions(const store& data, const record_map& before, const definitions& now,
                    write_set& to) {
  if (now.cluster_version < cluster_version_0_3)
    return;
  const auto id_of = [](const std::string& text) {
    return amqp::identity_of(amqp::parse_record(text));
  };
  const auto count = to.records.size();
  for (const auto& [key, text] : before) {
    const auto own_key = key.substr(key.find('/') + 1);
    const auto later = now.amqp.find(own_key);
    if (own_key.starts_with(amqp::record_prefix) &&
        (later == now.amqp.end() || (later->second != text && id_of(later->second) != id_of(text))))
      to.records.push_back(metadata::replica::inherited_deletion(
          metadata::object_id{id_of(text).value}, admin::this_moment()));
  }
  if (to.records.size() == count)
    return;
  auto lines = value_of(data.records(std::string{metadata::replica::store_prefix}));
  std::ranges::sort(lines, {}, &metadata::stored_lines::value_type::second); // by their time
  for (std::size_t i = 0; i + noted_deletions_max < lines.size(); ++i)
    to.records.emplace(to.records.begin(), lines[i].first, std::string{});
}

/// In the middle of a rename a topic has two records.
void add_topic(definitions& to, known_topic topic) {
  const auto id = topic.record.id;
  for (auto* const each : {&to.topics, &to.trash}) {
    if (const auto other = each->find(id);
        other != each->end() && other->second.record.renames >= topic.record.renames)
      return;
    each->erase(id);
  }
  topic.record.next_name.clear();
  if (!is_trash_topic_name(topic.name))
    topic.record.deletion.reset();
  auto& into = topic.record.deletion ? to.trash : to.topics;
  into.emplace(id, std::move(topic));
}

} // namespace

/// Without a version, a catalog is of release 0.1.0, which had no such topics, or lacks records.
std::vector<std::string> migrate_topics(record_map& records) {
  const auto stored = records.find(std::string{version_key});
  const auto cluster = stored == records.end() ? failure{} : parse_version_record(stored->second);
  std::vector<std::string> names;
  if (!cluster || cluster->version >= cluster_version_0_3)
    return names;
  for (auto& [key, text] : records)
    if (auto next = key.starts_with(topic_prefix) ? migrated_topic(text) : std::nullopt) {
      text = *std::move(next);
      names.push_back(key.substr(topic_prefix.size()));
    }
  return names;
}

definitions definitions::parse(record_map records) {
  definitions found;
  found.migrated = migrate_topics(records);
  metadata::recovery_round asked{}, settled{};
  for (const auto& [key, text] : records) {
    if (key.starts_with(users_prefix)) {
      found.security.emplace(key, text);
    } else if (key.starts_with(metadata::marker_prefix)) {
      const auto marker = metadata::parse_marker(text);
      asked = std::max(asked, marker.asked);
      settled = std::max(settled, marker.settled);
    } else if (key.starts_with(amqp::record_prefix)) {
      found.amqp.emplace(key, text);
    } else if (key.starts_with(kafka::group_prefix)) {
      found.kafka_groups.emplace(key, text);
    } else if (key == version_key) {
      if (const auto record = parse_version_record(text))
        found.cluster_version = record->version;
    } else if (key.starts_with(topic_prefix)) {
      const auto name = key.substr(topic_prefix.size());
      const auto record = parse_topic_record(text);
      if (!record || !is_valid_name(name) || record->partitions > partitions_of_topic_max)
        found.unreadable = "`" + admin::printable(name, 128) + "`";
      else if (!record->deleted)
        add_topic(found, {name, *record});
    }
  }
  found.is_recovering = asked > settled;
  return found;
}

definitions definitions::read(const store& data) {
  record_map records;
  std::map<topic_id, wall_time> expiries;
  for (const auto& [key, text] : stored_definitions(data))
    if (key.starts_with(expiry_prefix))
      expiries[topic_id{std::strtoull(&key[key.rfind('/') + 1], nullptr, 10)}] =
          wall_time{milliseconds{std::strtoll(text.c_str(), nullptr, 10)}};
    else
      records[key.starts_with(users_prefix) ? key : key.substr(key.find('/') + 1)] = text;
  const auto version = version_for_format(static_cast<std::uint32_t>(data.format_version()));
  records[std::string{version_key}] = to_text(version_record{version});
  auto found = parse(std::move(records));
  if (!found.unreadable.empty())
    throw client_error{{ec::damaged, "The standby's record of topic " + found.unreadable +
                                         " is damaged: give it an empty directory."}};
  found.topics.merge(found.trash);
  found.deleted = std::move(expiries);
  return found;
}

bool definitions::write(store& data, std::optional<wall_time> read_at) const {
  require(data.raise_format_to(static_cast<int>(format_for_version(cluster_version))));
  auto wanted = security;
  wanted[users_begun_key] = "{}";
  for (const auto& [id, each] : topics)
    wanted[coordinator_prefix + topic_key(each.name)] = to_text(each.record);
  for (const auto& [key, text] : amqp_of_present_topics(*this))
    wanted[coordinator_prefix + key] = text;
  for (const auto& [key, text] : kafka_groups)
    wanted[coordinator_prefix + key] = text;
  for (const auto& [id, expires] : deleted)
    wanted[expiry_prefix + std::to_string(id.value)] =
        std::to_string(expires.time_since_epoch().count());
  auto stored = stored_definitions(data);
  write_set changes;
  note_deletions(data, stored, *this, changes);
  for (const auto& [key, text] : wanted)
    if (const auto there = stored.extract(key); !there || there.mapped() != text)
      changes.records.emplace_back(key, stored_version + text);
  for (const auto& [key, text] : stored)
    changes.records.emplace_back(key, std::string{});
  const bool has_changed = !changes.records.empty();
  if (read_at && (has_changed || data.has_room_for_records(0)))
    changes.records.emplace_back(
        metadata::replica::standby_time_key,
        stored_version + std::to_string(is_recovering ? 0 : read_at->time_since_epoch().count()));
  if (!changes.records.empty())
    require(data.write(changes));
  return has_changed;
}

std::size_t definitions::topics_in_use() const {
  return static_cast<std::size_t>(std::ranges::count_if(topics, [this](const auto& each) {
    return !each.second.record.deletion && !deleted.contains(each.first);
  }));
}

std::vector<partition_id> definitions::partitions() const {
  std::vector<partition_id> all;
  for (const auto& [id, each] : topics)
    for (std::uint32_t number = 0; number < each.record.partitions; ++number)
      all.push_back({id, number});
  return all;
}

bool definitions::has(partition_id partition) const {
  const auto found = topics.find(partition.topic);
  return found != topics.end() && partition.number < found->second.record.partitions;
}

std::string definitions::name_of(partition_id partition) const {
  const auto found = topics.find(partition.topic);
  return partition_text(found == topics.end() ? std::to_string(partition.topic.value)
                                              : found->second.name,
                        partition.number);
}

} // namespace waybill::cli::restoring
