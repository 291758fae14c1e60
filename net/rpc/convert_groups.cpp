// Answers about groups, as the contract's structs.
#include "net/rpc/convert_parts.hpp"

#include <algorithm>
#include <map>

namespace waybill::rpc {

void put_backlog(wire::TopicInfo::Builder to, const topic_details& from) {
  std::map<std::string_view, group_view> groups;
  for (const auto& partition : from.partitions)
    for (const auto& each : partition.groups) {
      auto& all = groups[each.group];
      all.ready += each.ready;
      all.leased += each.leased;
      all.delayed += each.delayed;
      all.dead_held += each.dead_held;
      // Every partition has the same consumers.
      all.consumers = std::max(all.consumers, each.consumers);
      if (all.oldest == wall_time{} || (each.oldest != wall_time{} && each.oldest < all.oldest))
        all.oldest = each.oldest;
    }
  auto list = to.initBacklog(static_cast<kj::uint>(groups.size()));
  kj::uint at = 0;
  for (const auto& [name, all] : groups) {
    auto one = list[at++];
    one.setGroup(text(name));
    one.setWaiting(all.ready);
    one.setOldest(millis(all.oldest));
    one.setWithConsumers(all.leased);
    one.setDelayed(all.delayed);
    one.setDead(all.dead_held);
    one.setConsumers(all.consumers);
  }
}

void write(wire::PurgeOutcome::Builder to, const client_answer& from) {
  const auto* found = expect<purge_result>(to, from);
  if (!found)
    return;
  auto ok = to.initOk();
  ok.setBefore(found->before.value);
  auto groups = ok.initGroups(static_cast<kj::uint>(found->groups.size()));
  for (kj::uint i = 0; i < groups.size(); ++i) {
    const auto& each = found->groups[i];
    groups[i].setGroup(text(each.group));
    groups[i].setMessages(each.messages);
    groups[i].setSkipped(each.skipped);
    groups[i].setInHand(each.in_hand);
  }
}

namespace {

void put(wire::HoldingConsumer::Builder to, const consumer_view& from) {
  to.setName(text(from.name));
  to.setHeld(from.held);
  to.setFirst(from.first.value);
  to.setSince(millis(from.since));
  to.setUntil(millis(from.until));
  to.setSettled(millis(from.settled));
  to.setSilent(from.is_silent);
}

} // namespace

void write(wire::ExplainOutcome::Builder to, const client_answer& from) {
  const auto* found = expect<findings>(to, from);
  if (!found)
    return;
  auto list = to.initOk(static_cast<kj::uint>(found->size()));
  for (kj::uint i = 0; i < list.size(); ++i) {
    const auto& each = (*found)[i];
    list[i].setPartition(i);
    list[i].setCause(text(to_string(each.why)));
    list[i].setSays(text(each.says));
    list[i].setCommand(text(each.command));
    list[i].setMessages(each.messages);
    list[i].setHasFirst(each.first.has_value());
    list[i].setFirst(each.first.value_or(message_offset{}).value);
    list[i].setSince(millis(each.since));
    auto consumers = list[i].initConsumers(static_cast<kj::uint>(each.consumers.size()));
    for (kj::uint k = 0; k < consumers.size(); ++k)
      put(consumers[k], each.consumers[k]);
  }
}

void write(capnp::List<wire::Chunk>::Builder to, const chunk* first) {
  for (kj::uint i = 0; i < to.size(); ++i) {
    const auto& from = first[i];
    to[i].setPartition(from.partition);
    to[i].setBatch(data_of(from.batch.view()));
    to[i].setPublished(millis(from.published));
    to[i].setTopicId(from.topic.value);
    to[i].setEpoch(from.origin.written.value);
    to[i].setEpochMark(from.origin.mark);
    to[i].setRedriven(from.origin.is_redriven);
    auto deliveries = to[i].initDeliveries(static_cast<kj::uint>(from.messages.size()));
    for (kj::uint k = 0; k < deliveries.size(); ++k) {
      deliveries[k].setOffset(from.messages[k].offset.value);
      deliveries[k].setPosition(from.messages[k].position);
      deliveries[k].setAttempt(from.messages[k].attempt);
      deliveries[k].setFirst(from.messages[k].is_first);
    }
  }
}

void write(wire::TakeOutcome::Builder to, const client_answer& from) {
  const auto* found = expect<taken_message>(to, from);
  if (!found)
    return;
  if (!found->offset)
    return to.setNone();
  auto ok = to.initOk();
  ok.setPartition(found->partition);
  ok.setOffset(found->offset->value);
  ok.setReady(found->ready);
}

void write(wire::CloseOutcome::Builder to, const client_answer& from) {
  const auto* found = expect<close_result>(to, from);
  if (found && found->verdict == close_verdict::closed)
    to.setClosed();
  else if (found)
    to.setNotEmpty();
}

} // namespace waybill::rpc
