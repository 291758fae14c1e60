// Copies each view into its public struct.
#include "actors/admin/views.hpp"

#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <map>

namespace waybill {

namespace {

std::vector<group_backlog> backlog_of(const topic_details& topic) {
  std::map<std::string_view, group_backlog> groups;
  for (const auto& partition : topic.partitions)
    for (const auto& each : partition.groups) {
      auto& sum = groups[each.group];
      sum.group = each.group;
      sum.waiting += each.ready;
      sum.with_consumers += each.leased;
      sum.delayed += each.delayed;
      sum.dead += each.dead_held;
      sum.undecided += each.undecided;
      sum.unexamined += each.unexamined;
      // Every partition has the same consumers.
      sum.consumers = std::max(sum.consumers, each.consumers);
      if (sum.oldest == wall_time{} || (each.oldest != wall_time{} && each.oldest < sum.oldest))
        sum.oldest = each.oldest;
    }
  std::vector<group_backlog> all;
  all.reserve(groups.size());
  for (auto& [name, sum] : groups)
    all.push_back(std::move(sum));
  return all;
}

} // namespace

// ---- Topics -------------------------------------------------------------------------------------

retention_change to_model(const retention_settings& from) {
  return {from.keep, from.age, from.bytes, from.trash};
}

partition_info to_model(const partition_view& from) {
  return {.number = from.number,
          .state = from.state,
          .detail = from.detail,
          .leader = from.leader,
          .epoch = from.leading.value,
          .first_offset = from.first,
          .next_offset = from.next,
          .commit = from.commit,
          .groups = static_cast<std::uint32_t>(from.groups.size()),
          .held_messages = from.held,
          .in_sync = from.in_sync,
          .replicas = from.replicas,
          .min_in_sync = from.min_in_sync,
          .longest_wait = from.longest_wait,
          .waiting = from.state == "leading" && !from.detail.empty(),
          .transactions = {.prepared = from.transactions.prepared,
                           .undecided = from.transactions.undecided,
                           .committed = from.transactions.committed,
                           .rolled_back = from.transactions.rolled_back,
                           .expired = from.transactions.expired},
          .compaction = {from.compaction.horizon, from.compaction.carried, from.compaction.bytes,
                         from.compaction.removed, from.compaction.waits_for},
          .history = {from.history.messages, from.history.bytes, from.history.since,
                      from.history.is_cut}};
}

topic_info to_model(const topic_details& from) {
  return {.name = from.name,
          .id = from.id.value,
          .created = from.created,
          .retention = to_model(from.retention),
          .local = from.confirms == durability::local,
          .partitions = to_model(from.partitions),
          .replicas = from.replicas,
          .backlog = backlog_of(from),
          .kafka = from.kafka,
          .former_name = from.former_name,
          .earlier_counts = from.earlier_counts,
          .history = from.retention.history};
}

topic_info to_model(const topic_label& from) {
  return to_model(topic_details{from.name,
                                from.id,
                                from.created,
                                from.retention,
                                from.confirms,
                                {},
                                from.replicas,
                                from.kafka});
}

model::leader_list leaders_of(const topic_view& topic) {
  std::map<std::string_view, model::leading_node> nodes;
  for (std::uint32_t number = 0; number < topic.partitions.size(); ++number)
    if (const auto& partition = topic.partitions[number]; partition.leader) {
      auto& node = nodes[partition.node];
      node.name = partition.node;
      node.address = partition.clients;
      node.partitions.push_back(number);
    }
  model::leader_list all{topic.id, {}};
  for (auto& [name, node] : nodes)
    all.nodes.push_back(std::move(node));
  return all;
}

resolved_ptr resolved(const topic_view& topic, const caf::node_id& here) {
  auto made = std::make_shared<resolved_topic>(
      resolved_topic{topic.name, topic.id, topic.retention, topic.min_in_sync, topic.kafka});
  made->may_have_history = topic.may_have_history;
  if (topic.deletion)
    made->deletion = std::make_shared<const topic_deletion>(*topic.deletion);
  made->partitions.reserve(topic.partitions.size());
  made->counts = topic.earlier_counts;
  made->counts.push_back(static_cast<std::uint32_t>(topic.partitions.size()));
  for (const auto& each : topic.partitions)
    made->partitions.push_back({static_cast<bool>(each.leader),
                                each.leader && each.leader.node() == here, each.out_of_service,
                                each.node, each.leading});
  return made;
}

purged to_model(const purge_result& from) {
  purged all{from.before, {}};
  for (const auto& each : from.groups)
    all.groups.push_back({each.group, each.messages, each.skipped, each.in_hand});
  return all;
}

model::close_outcome to_model(const close_result& from) {
  using state = model::close_outcome::state;
  return {from.verdict == close_verdict::closed ? state::closed : state::not_empty};
}

// ---- Groups -------------------------------------------------------------------------------------

group_partition_info to_model(const group_view& view, std::uint32_t partition) {
  return {.partition = partition,
          .start = view.start,
          .floor = view.floor,
          .ready = view.ready,
          .leased = view.leased,
          .delayed = view.delayed,
          .acked = view.counts.acked.count,
          .dead = view.dead_held,
          .consumers = view.consumers,
          .settled_ranges = static_cast<std::uint32_t>(view.settled_ranges),
          .behind = view.behind,
          .dropped_unread = view.counts.dropped_unread.count,
          .dropped_seen = view.counts.dropped_seen,
          .skipped = view.skipped,
          .skipped_until = view.skipped_until,
          .filtered = view.counts.filtered.count,
          .undecided = view.undecided,
          .rolled_back = view.counts.rolled_back.count,
          .unexamined = view.unexamined,
          .committed = view.committed,
          .skipped_ever = view.counts.skipped.count,
          .reopened = view.counts.reopened.count};
}

sought to_model(const seek_result& from) {
  return {from.offset, from.skipped, from.reopened, from.back_until};
}

std::vector<group_finding> to_model(const std::vector<finding>& from) {
  std::vector<group_finding> all;
  for (const auto& each : from) {
    all.push_back({.partition = static_cast<std::uint32_t>(all.size()),
                   .cause = std::string{to_string(each.why)},
                   .says = each.says,
                   .command = each.command,
                   .messages = each.messages,
                   .first = each.first,
                   .since = each.since,
                   .consumers = {}});
    for (const auto& c : each.consumers)
      all.back().consumers.push_back(
          {c.name, c.held, c.first, c.since, c.until, c.settled, c.is_silent});
  }
  return all;
}

// ---- Transactions -------------------------------------------------------------------------------

model::decide_answer to_model(const decide_result& from) {
  model::decide_answer answer;
  for (const auto& each : from.refused)
    answer.refused.push_back({each.index, each.why});
  return answer;
}

model::undecided_messages to_model(const undecided_list& from) {
  model::undecided_messages page{{}, from.next, from.more};
  page.transactions.reserve(from.transactions.size());
  for (const auto& each : from.transactions)
    page.transactions.push_back({each.offset, each.entry, each.group, each.id, each.user,
                                 each.prepared, each.age, each.is_part, each.is_in_doubt,
                                 each.producer_id});
  return page;
}

// ---- Dead letters -------------------------------------------------------------------------------

std::string_view failure_word(failed_because why) {
  switch (why) {
  case failed_because::nack:
    return "nack";
  case failed_because::lease_expired:
    return "lease-expired";
  case failed_because::disconnected:
    return "disconnected";
  case failed_because::leader_changed:
    return "leader-changed";
  case failed_because::expired:
    return "expired";
  case failed_because::filter:
    return "filter";
  case failed_because::overflow:
    return "overflow";
  }
  return "unknown";
}

model::dead_letter_page to_model(const letters_page& from,
                                 const model::list_dead_letters_request& request) {
  model::dead_letter_page page{{}, from.next, from.more};
  page.letters.reserve(from.letters->size());
  for (const auto& each : *from.letters) {
    auto& [info, message] = page.letters.emplace_back();
    info.partition = request.partition;
    info.offset = each.offset;
    info.attempts = each.attempts;
    info.why = failure_word(each.why);
    info.reason = each.reason;
    info.consumer = each.consumer;
    info.first_delivered = each.first_delivered;
    info.published = each.published;
    info.died = each.died;
    info.bytes = static_cast<std::uint32_t>(each.message.size());
    if (request.with_bodies)
      message = each.message;
    else if (const auto content = read_message(each.message))
      info.key = content->key;
    if (!from.transfers || !from.transfers->contains(each.offset))
      continue;
    const auto& transfer = from.transfers->at(each.offset);
    info.transfer = transfer.doubt ? "in-doubt" : "under-way";
    info.transfer_to = transfer.to;
    info.transfer_why = transfer.doubt.value_or("");
  }
  return page;
}

model::moved_dead_letters to_model(const redrive_result& from) {
  model::moved_dead_letters moved{from.removed, from.offsets, from.partitions, {}};
  for (const auto& [offset, why] : from.left)
    moved.left.push_back({offset, why});
  return moved;
}

// ---- The cluster --------------------------------------------------------------------------------

node_info to_model(const node_list::value_type& from) {
  const auto& record = from.record;
  return {.name = from.name,
          .clients = record.clients,
          .actors = record.actors,
          .rack = record.rack,
          .started = record.started,
          .reachable = from.reachable,
          .release = record.release,
          .cluster_version = record.protocol,
          .format = record.format,
          .cluster_version_max = record.protocol_max,
          .membership = std::string{to_string(from.state)}};
}

node_info to_model(const node_status& from) {
  return to_model(node_view{from.name, from.record, from.reachable, {}, from.state});
}

forced_info to_model(const forced_leader& from) {
  return {from.leading.value, from.last.value, from.committed, from.has_committed,
          from.next_offset.value};
}

adoption_info to_model(const adoption_ptr& from) {
  adoption_info all{{}, from->silent, from->plan, from->is_other};
  for (const auto& topic : from->topics) {
    all.topics.push_back(
        {topic.id.value, topic.was, topic.name, topic.hindrance, {}, topic.was_deleted});
    for (const auto& p : topic.partitions)
      all.topics.back().partitions.push_back(
          {p.number, p.leader, p.replicas, p.next_offset, p.found, p.may_lack});
  }
  return all;
}

alarm_info to_model(const alarm_report& from) {
  return {.name = from.name,
          .subject = from.subject,
          .level = std::string{to_string(from.level)},
          .detail = from.detail,
          .advice = from.advice,
          .since = from.since,
          .at = from.at,
          .raised = from.raised,
          .number = from.number};
}

} // namespace waybill
