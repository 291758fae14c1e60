// How each kind of record names its object and its revision, and how two records of it merge.
#include "actors/metadata/rows.hpp"

#include "actors/access/user_records.hpp"
#include "actors/rules/metadata/marker.hpp"
#include "storage/amqp/records.hpp"
#include "storage/kafka/broker_table.hpp"
#include "storage/kafka/group_state.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/topic_settings.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <tuple>

namespace waybill::metadata {

namespace {

using nlohmann::json;

object_id id_of_name(std::string_view name) { return object_id{hash_of(name).low | 1u}; }

std::uint64_t number_of_time(wall_time at) {
  return static_cast<std::uint64_t>(at.time_since_epoch().count());
}

std::uint64_t number_field(std::string_view text, const char* name) {
  const auto from = json::parse(text, nullptr, false);
  const auto found = from.find(name);
  return found != from.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

// ---- Topics -------------------------------------------------------------------------------------

record_rank rank_of(const topic_record& r) {
  return {r.renames, std::max(r.revision, number_of_time(r.created))};
}

record_facts topic_facts(std::string_view, std::string_view text) {
  const auto r = parse_topic_record(text);
  return r ? record_facts{object_id{r->id.value}, rank_of(*r), r->deleted} : record_facts{};
}

std::string merge_topics(const std::string& own, const std::string& theirs) {
  const auto mine = *parse_topic_record(own), other = *parse_topic_record(theirs);
  if (rank_of(mine) > rank_of(other) && mine.partitions >= other.partitions)
    return own;
  const auto next = later_or_safer(mine, other);
  return to_text(next) == to_text(other) ? theirs : to_text(next);
}

/// The text is the record as its writer has read it, with the change.
std::string stamp_topic(const std::string& text, std::uint64_t revision) {
  auto record = json::parse(text, nullptr, false);
  if (!record.is_object())
    return text;
  record["previous"] = number_field(text, "revision");
  record["revision"] = revision;
  return record.dump();
}

// ---- Users, the version, and nodes --------------------------------------------------------------

record_facts user_facts(std::string_view key, std::string_view text) {
  const auto serial = serial_of(text);
  return serial == 0 ? record_facts{} : record_facts{id_of_name(key), {0, serial}};
}

std::string merge_users(const std::string& own, const std::string& theirs) {
  return serial_of(own) > serial_of(theirs) ? without_revoked_tokens(own, theirs)
                                            : without_revoked_tokens(theirs, own);
}

record_facts version_facts(std::string_view key, std::string_view text) {
  return key == version_key && parse_version_record(text) ? record_facts{id_of_name(key)}
                                                          : record_facts{};
}

/// Neither number ever falls, except where a new cluster turns out to be an old one.
std::string merge_versions(const std::string& own, const std::string& theirs) {
  const auto order = [](const std::string& text) {
    const auto r = *parse_version_record(text);
    return std::tuple{!r.is_assumed, r.version, r.target};
  };
  return order(own) > order(theirs) ? own : theirs;
}

record_facts member_facts(std::string_view key, std::string_view text) {
  const auto r = parse_membership_record(text);
  if (!r)
    return {};
  return {.id = id_of_name(key),
          .rank = {0, r->revision},
          .is_final = r->state != membership::active,
          .is_removed = r->state == membership::removed};
}

record_facts backup_facts(std::string_view key, std::string_view text) {
  const auto r = parse_backup_record(text);
  if (!r)
    return {};
  return {id_of_name(std::string{key} + "/" + std::to_string(number_of_time(r->since))),
          {0, number_of_time(r->noted)}};
}

// ---- Kafka --------------------------------------------------------------------------------------

record_facts broker_facts(std::string_view key, std::string_view text) {
  return kafka::parse_broker_table(std::string{text}).cluster_id.empty()
             ? record_facts{}
             : record_facts{id_of_name(key)};
}

std::string merge_brokers(const std::string& own, const std::string& theirs) {
  const auto recorded = kafka::parse_broker_table(theirs);
  const auto next = kafka::merge_tables(recorded, kafka::parse_broker_table(own));
  return next == recorded ? theirs : kafka::table_text(next);
}

record_facts group_facts(std::string_view key, std::string_view text) {
  return kafka::decode_group_head(text) ? record_facts{id_of_name(key)} : record_facts{};
}

/// Members join again by themselves. The owner stays, so that a running one keeps its group.
std::string group_essence(const std::string& text) {
  const auto group = kafka::decode_group_head(text).value_or(kafka::group_state{});
  return kafka::encode_group({group.id, group.protocol_type, group.topics, group.owner});
}

std::string merge_groups(const std::string& own, const std::string& theirs) {
  auto group = kafka::decode_group_head(theirs).value_or(kafka::group_state{});
  const auto count = group.topics.size();
  group.topics.merge(kafka::decode_group_head(own).value_or(kafka::group_state{}).topics);
  return group.topics.size() == count ? theirs : kafka::encode_group(group);
}

// ---- AMQP ---------------------------------------------------------------------------------------

constexpr std::string_view revision_field = ";revision=", standby_field = ";standby=";

std::uint64_t amqp_number(std::string_view text, std::string_view field) {
  const auto at = text.find(field);
  text.remove_prefix(at == std::string_view::npos ? text.size() : at + field.size());
  return take_number(text);
}

std::uint64_t amqp_revision(std::string_view text) { return amqp_number(text, revision_field); }

record_facts amqp_facts(std::string_view, std::string_view text) {
  const auto record = amqp::parse_record(text);
  record_facts facts{object_id{amqp::identity_of(record).value}, {0, amqp_revision(text)}};
  facts.standby = amqp_number(text, standby_field);
  if (const auto* const binding = std::get_if<amqp::binding_record>(&record)) {
    facts.ends = {object_id{binding->source.value}, object_id{binding->destination.value}};
    facts.is_reusable = binding->id == amqp::entity_id{};
    facts.rank.renames = facts.id.value; // a later binding has a higher id
  }
  return facts;
}

/// Without revisions, a queue's record only moves forward: through its stages, and to its first
/// consumer.
std::string merge_amqp(const std::string& own, const std::string& theirs) {
  const auto order = [](const std::string& text) {
    const auto record = amqp::parse_record(text);
    const auto* const queue = std::get_if<amqp::queue_record>(&record);
    return std::tuple{amqp_revision(text), queue ? queue->stage : amqp::queue_stage::ready,
                      queue && queue->was_consumed};
  };
  return order(own) > order(theirs) ? own : theirs;
}

std::string stamp_amqp(const std::string& text, std::uint64_t revision) {
  return text.substr(0, std::min(text.find(revision_field), text.size() - 1)) +
         std::string{revision_field} + std::to_string(revision) + ";";
}

/// One queue or binding too many loses no message. A policy that was deleted can.
std::string note_standby_of_policy(const std::string& text, std::uint64_t standby) {
  if (!std::holds_alternative<amqp::policy_record>(amqp::parse_record(text)))
    return text;
  const auto field = std::string{standby_field} + std::to_string(standby);
  auto noted = text;
  if (const auto at = text.find(standby_field); at != std::string::npos)
    noted.erase(at, text.find(';', at + 1) - at);
  return noted.insert(noted.find(';'), field);
}

relinked_record relink_binding(const std::string& key, const std::string& text,
                               std::array<object_id, 2> ends) {
  const auto record = amqp::parse_record(text);
  auto binding = std::get<amqp::binding_record>(record);
  binding.id = amqp::entity_id{amqp::identity_of(record).value + 1}; // the former one is deleted
  binding.source = amqp::entity_id{ends[0].value};
  binding.destination = amqp::entity_id{ends[1].value};
  relinked_record next{{amqp::key_of(binding), amqp::sharded_key_of(binding)}, to_text(binding)};
  if (key.starts_with(amqp::sharded_prefix))
    std::ranges::reverse(next.keys);
  return next;
}

constexpr std::array rows{
    row{.prefix = topic_prefix,
        .missing = absence::unproven,
        .facts = topic_facts,
        .merge = merge_topics,
        .stamp = stamp_topic},
    row{.prefix = security_prefix,
        .facts = user_facts,
        .merge = merge_users,
        .needs_lease = true,
        .store_prefix = "",
        .layout = line_layout::versioned},
    row{.prefix = cluster_prefix, .facts = version_facts, .merge = merge_versions},
    row{.prefix = member_prefix, .facts = member_facts},
    row{.prefix = kafka::broker_table_prefix,
        .facts = broker_facts,
        .merge = merge_brokers,
        .store_prefix = "",
        .layout = line_layout::plain},
    row{.prefix = kafka::group_prefix,
        .missing = absence::deletion,
        .facts = group_facts,
        .merge = merge_groups,
        .essence = group_essence},
    row{.prefix = backup_prefix, .missing = absence::deletion, .facts = backup_facts},
    row{.prefix = amqp::record_prefix,
        .missing = absence::deletion,
        .facts = amqp_facts,
        .merge = merge_amqp,
        .stamp = stamp_amqp,
        .note_standby = note_standby_of_policy,
        .relink = relink_binding,
        .is_frozen_in_recovery = true,
        .needs_lease = true,
        .store_prefix = "known-amqp/"},
};

} // namespace

row_table all_rows() { return rows; }

record_facts facts_of(std::string_view key, std::string_view text) {
  return std::ranges::find_if(rows, [key](const row& each) { return key.starts_with(each.prefix); })
      ->facts(key, text);
}

topic_record later_or_safer(const topic_record& own, topic_record theirs) {
  const auto highest = counts_of(own.partitions > theirs.partitions ? own : theirs);
  if (rank_of(own) > rank_of(theirs)) {
    theirs = own;
  } else if (rank_of(own) == rank_of(theirs)) {
    auto safer = deleting_least({theirs.retention, theirs.kafka}, {own.retention, own.kafka});
    theirs.retention = safer.retention;
    theirs.kafka = std::move(safer.kafka);
  }
  raise_counts(theirs, highest);
  return theirs;
}

std::uint64_t previous_revision(std::string_view topic_text) {
  return number_field(topic_text, "previous");
}

std::uint64_t serial_of(std::string_view text) { return number_field(text, "serial"); }

/// The result is a newer record than both, if it differs.
std::string without_revoked_tokens(const std::string& record, const std::string& other) {
  try {
    const auto before = json::parse(record);
    auto next = before;
    for (const auto& id : json::parse(other).value("revoked", json::array())) {
      auto& revoked = next["revoked"];
      if (std::count(revoked.begin(), revoked.end(), id) == 0 && revoked.size() < user_items_max)
        revoked.push_back(id);
      if (next.contains("tokens"))
        std::erase_if(next["tokens"].get_ref<json::array_t&>(),
                      [&id](const json& token) { return token.at("id") == id; });
    }
    if (next == before)
      return record;
    next["serial"] = std::max(serial_of(record), serial_of(other)) + 1;
    return next.dump();
  } catch (const json::exception&) {
    return record;
  }
}

} // namespace waybill::metadata
