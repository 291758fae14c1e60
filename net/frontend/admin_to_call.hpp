// Turns each request of net/model into the call of an admin session.
#pragma once

#include "actors/messages/client_calls.hpp"
#include "net/model/backups.hpp"
#include "net/model/calls.hpp"

#include <algorithm>

namespace waybill::frontend {

// ---- Topics and groups --------------------------------------------------------------------------

inline retention_update update_of(const retention_change& from) {
  retention_update update{.keep = from.keep, .age = from.age, .bytes = from.bytes};
  if (from.trash)
    update.trash.emplace(from.trash == default_trash ? std::nullopt : from.trash);
  return update;
}

inline create_topic_call to_call(const model::create_topic_request& r) {
  return {r.name,
          {.partitions = r.partitions,
           .replicas = r.replication.replicas,
           .min_in_sync = r.replication.min_in_sync,
           .confirms = r.replication.local ? durability::local : durability::replicated,
           .allow_single_replica = r.replication.allow_single_replica,
           .retention = update_of(r.retention)}};
}
inline set_topic_call to_call(const model::set_topic_request& r) {
  return {r.name,
          {.retention = update_of(r.retention),
           .replicas = r.replicas,
           .allow_single_replica = r.allow_single_replica,
           .if_keep = r.if_keep}};
}
inline create_topic_call to_call(const model::create_topic_with_request& r) {
  auto call = to_call(r.topic);
  call.wish.kafka = r.kafka;
  return call;
}
inline set_topic_call to_call(const model::set_kafka_options_request& r) {
  set_topic_call call{r.name, {.fetch_ignores_times = r.change.fetch_ignores_times}};
  for (const auto& [name, value] : r.change.configs)
    call.change.kafka_configs[name] = value.empty() ? std::nullopt : std::optional{value};
  return call;
}
inline list_topics_call to_call(const model::list_topics_request& /*r*/) { return {}; }
inline describe_topic_call to_call(const model::describe_topic_request& r) { return {r.name}; }
inline delete_topic_call to_call(const model::delete_topic_request& r) { return {r.name}; }
inline find_leaders_call to_call(const model::find_leaders_request& r) { return {r.topic}; }
inline purge_topic_call to_call(const model::purge_topic_request& r) {
  return {r.topic, r.partition, {r.group, r.before, r.dry_run}};
}
inline close_partition_call to_call(const model::close_if_empty_request& r) {
  return {r.topic, r.partition};
}

inline list_groups_call to_call(const model::list_groups_request& r) { return {r.topic}; }
inline delete_group_call to_call(const model::delete_group_request& r) {
  return {r.topic, r.group};
}
inline saw_dropped_call to_call(const model::saw_dropped_request& r) { return {r.topic, r.group}; }
inline explain_group_call to_call(const model::explain_group_request& r) {
  return {r.topic, r.group};
}

inline policy_update update_of(const policy_change& from) {
  return {.lease = from.lease,
          .delay = from.delay,
          .delay_max = from.delay_max,
          .attempts_max = from.attempts_max,
          .factor = from.factor,
          .jitter = from.jitter,
          .ordered = from.ordered};
}
inline set_group_call to_call(const model::set_group_request& r) {
  return {r.topic, r.group, update_of(r.policy)};
}
inline set_group_call to_call(const model::configure_group_request& r) {
  set_group_call call{r.topic, r.group, update_of(r.policy)};
  call.change.filter = r.policy.filter;
  call.change.expires = r.policy.expires;
  call.change.keep_filter = r.keep_filter;
  call.change.max_length = r.policy.max_length;
  call.change.max_bytes = r.policy.max_bytes;
  call.change.overflow = r.policy.overflow;
  call.change.priorities = r.policy.priorities;
  call.change.single_active = r.policy.single_active;
  call.change.fail_for = r.policy.fail_for;
  call.change.kind = r.policy.kind;
  call.change.only_if_default = r.only_if_default;
  return call;
}

/// A target of a later release becomes an offset that no log has.
inline seek_group_call to_call(const model::seek_group_request& r) {
  using enum seek_target::kind;
  constexpr std::array kinds{earliest, latest, offset, time};
  const auto to = r.target.value_or(
      r.dry_run_target.value_or(seek_to{seek_to::kind::offset, message_offset{UINT64_MAX}}));
  seek_target target{kinds.at(static_cast<std::size_t>(to.where)), to.offset, to.at};
  target.only_look = r.dry_run_target.has_value();
  target.for_good = r.for_good;
  return {r.topic, r.group, r.partition, target};
}

// ---- Transactions -------------------------------------------------------------------------------

inline decide_call to_call(const model::decide_request& r) {
  decide_call call{r.topic, r.partition};
  call.request.decisions.reserve(r.decisions.size());
  for (const auto& each : r.decisions)
    call.request.decisions.push_back({each.offset, each.entry, each.commit});
  return call;
}
inline list_undecided_call to_call(const model::list_undecided_request& r) {
  return {
      r.topic, r.partition, {.group = r.group, .older = r.older, .from = r.from, .most = r.most}};
}

// ---- Dead letters -------------------------------------------------------------------------------

inline list_letters_call to_call(const model::list_dead_letters_request& r) {
  return {r.topic, r.group, r.partition, r.from, r.most};
}

inline redrive_call moving(const model::dead_letter_selection& letters, letters_action what) {
  return {letters.topic, letters.group, letters.partition, letters.offsets, what};
}
inline redrive_call to_call(const model::redrive_dead_letters_request& r) {
  return moving(r.letters, letters_action::redrive);
}
inline redrive_call to_call(const model::purge_dead_letters_request& r) {
  return moving(r.letters, letters_action::purge);
}
inline redrive_call to_call(const model::release_dead_letters_request& r) {
  return moving(r.letters, letters_action::release);
}
inline redrive_call to_call(const model::transfer_dead_letters_request& r) {
  auto call = moving(r.letters, letters_action::transfer);
  call.to.topic = r.to_topic;
  if (r.to_partition) // a huge number is clamped, and refused as an unknown partition
    call.to.partition = std::min<std::uint32_t>(*r.to_partition, INT32_MAX);
  return call;
}

// ---- The trash ----------------------------------------------------------------------------------

inline list_trash_call to_call(const model::list_trash_request& r) { return {r.topic}; }
inline empty_trash_call to_call(const model::empty_trash_request& r) { return {r.topic}; }
inline restore_item_call to_call(const model::restore_item_request& r) {
  return {r.topic, r.group, r.partition, r.number, r.from, r.how.to, r.how.dry_run};
}
inline list_topics_call to_call(const model::list_all_topics_request& /*r*/) {
  return {.with_trash = true};
}
inline auto to_call(const model::create_topic_with_trash_request& r) { return to_call(r.plain); }
inline auto to_call(const model::set_topic_with_trash_request& r) { return to_call(r.plain); }
inline delete_topic_call to_call(const model::delete_topic_permanently_request& r) {
  return {.name = r.plain.name, .is_permanent = true};
}
inline delete_group_call to_call(const model::delete_group_permanently_request& r) {
  return {r.plain.topic, r.plain.group, {.is_permanent = true}};
}
inline purge_topic_call to_call(const model::purge_topic_permanently_request& r) {
  auto call = to_call(r.plain);
  call.wish.discard.is_permanent = true;
  return call;
}
inline redrive_call to_call(const model::purge_dead_letters_permanently_request& r) {
  auto call = to_call(r.plain);
  call.discard.is_permanent = true;
  return call;
}

// ---- Audits, traces and browsing ----------------------------------------------------------------

inline audit_call to_call(const model::audit_request& r) {
  return {r.topic, r.partition, r.node, r.number};
}
inline audit_edges_call to_call(const model::audit_edges_request& /*r*/) { return {}; }
inline verify_call to_call(const model::verify_request& r) {
  return {r.of.topic, r.of.partition, r.of.offset, r.of.entry};
}
inline trace_call to_call(const model::trace_request& r) {
  return {r.topic, r.partition, r.offset};
}
inline find_messages_call to_call(const model::find_messages_request& r) {
  return {r.topic, r.key, r.partition, r.most, r.before};
}

inline browse_call to_call(const model::browse_request& r) {
  using enum browse_wish::start;
  constexpr std::array starts{offset, time, before};
  const auto& question = r.question;
  browse_call call{r.topic, r.partition, {}};
  call.wish.from = starts.at(static_cast<std::size_t>(question.from));
  call.wish.offset = question.offset;
  call.wish.at = question.at;
  call.wish.key = question.key;
  call.wish.messages_max = question.messages_max;
  call.wish.bytes_max = question.bytes_max;
  call.wish.only_places = question.only_places;
  call.wish.accepts_compressed = r.accepts_compressed;
  call.wish.wants_groups = question.with_groups;
  call.wish.shows_uncommitted = r.accepts_uncommitted;
  return call;
}
inline browse_call to_call(const model::browse_filtered_request& r) {
  auto call = to_call(r.browse);
  call.wish.filter = r.filter;
  return call;
}

// ---- The cluster --------------------------------------------------------------------------------

inline list_nodes_call to_call(const model::list_nodes_request& /*r*/) { return {}; }
inline list_nodes_call to_call(const model::find_nodes_request& /*r*/) {
  return {.only_addresses = true};
}
inline node_stats_call to_call(const model::node_stats_request& r) { return {r.reset_memory_peak}; }
inline finalize_call to_call(const model::finalize_request& r) { return {r.dry_run}; }
inline set_membership_call to_call(const model::set_membership_request& r) {
  return {r.node, r.state};
}
inline move_partition_call to_call(const model::move_partition_request& r) {
  return {{r.topic, r.partition, r.nodes}};
}
inline force_leader_call to_call(const model::force_leader_request& r) {
  return {r.topic, r.partition, r.node};
}
inline list_alarms_call to_call(const model::alarms_request& r) {
  return {r.started, r.after, r.wait};
}

inline adopt_call to_call(const model::adopt_request& r) {
  const auto& options = r.options;
  adopt_call call{
      {.only_tells = options.dry_run, .replicas = options.replicas, .shown = options.shown}};
  call.wish.topics = options.topics;
  call.wish.names.insert(options.names.begin(), options.names.end());
  return call;
}

inline tell_alarms_call to_call(const model::tell_alarms_request& r) {
  told_alarms told{{}, r.source, {}, std::min<milliseconds>(r.stays, told_stays_max)};
  for (const auto& each : r.alarms)
    if (told.alarms.size() <= told_at_once_max) // one too many is enough for the refusal
      told.alarms.push_back({each.name, each.detail, each.raised});
  return {std::move(told)};
}

inline backup_call to_call(const model::read_log_request& r) {
  return {backup_call::kind::read_log, r.partition, {r.after}};
}
inline backup_call to_call(const model::read_state_request& r) {
  return {backup_call::kind::read_state, r.partition, r.read};
}
inline backup_call to_call(const model::read_catalog_request& /*r*/) {
  return {backup_call::kind::read_catalog};
}
inline backup_call to_call(const model::note_backup_request& r) {
  return {.what = backup_call::kind::note, .note = r.note};
}
inline backup_call to_call(const model::list_backups_request& /*r*/) {
  return {backup_call::kind::list};
}

} // namespace waybill::frontend
