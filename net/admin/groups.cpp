// Writes groups as JSON, and finds them.
#include "net/admin/groups.hpp"

#include <algorithm>

namespace waybill::admin {

json policy_json(const policy_change& p) {
  return {{"lease_ms", p.lease.value_or(milliseconds{0}).count()},
          {"attempts", p.attempts_max.value_or(0)},
          {"delay_ms", p.delay.value_or(milliseconds{0}).count()},
          {"factor", p.factor.value_or(0)},
          {"max_delay_ms", p.delay_max.value_or(milliseconds{0}).count()},
          {"jitter", p.jitter.value_or(0)},
          {"ordered", p.ordered.value_or(false)}};
}

json group_json(const std::string& topic, const group_info& group) {
  json partitions = json::array();
  for (const auto& p : group.partitions)
    partitions.push_back(
        {{"partition", p.partition},
         {"start", p.start.value},
         {"floor", p.floor.value},
         {"ready", p.ready},
         {"leased", p.leased},
         {"delayed", p.delayed},
         {"acked", p.acked},
         {"dead", p.dead},
         {"consumers", p.consumers},
         {"settled_ranges", p.settled_ranges},
         {"behind", p.behind},
         {"dropped_unread", p.dropped_unread},
         {"dropped_seen", p.dropped_seen},
         {"skipped", p.skipped},
         {"skipped_until", p.skipped > 0 ? json(iso_time(p.skipped_until)) : json(nullptr)}});
  return {{"topic", topic},
          {"group", group.name},
          {"policy", policy_json(group.policy)},
          {"partitions", std::move(partitions)}};
}

group_info find_group(client& depot, const std::string& topic, const std::string& group) {
  auto groups = depot.list_groups(topic);
  const auto found = std::ranges::find(groups, group, &group_info::name);
  if (found != groups.end())
    return std::move(*found);
  const auto unknown = "Cannot determine whether topic " + topic + " has a group `" + group + "`: ";
  for (const auto& p : depot.describe_topic(topic).partitions)
    if (p.state != "leading")
      throw client_error{{ec::partition_offline, unknown + partition_text(topic, p.number) +
                                                     " is " + p.state +
                                                     (p.detail.empty() ? "." : ": " + p.detail)}};
  throw client_error{{ec::unknown_group, "Topic " + topic + " has no group `" + group +
                                             "`; `waybill group list " + topic +
                                             "` lists its groups."}};
}

json why_json(const std::string& topic, const std::string& group, const group_finding& f) {
  json consumers = json::array();
  for (const auto& each : f.consumers)
    consumers.push_back({{"consumer", each.name},
                         {"held", each.held},
                         {"first", each.held > 0 ? json(each.first.value) : json(nullptr)},
                         {"since", time_json(each.since)},
                         {"until", time_json(each.until)},
                         {"settled", time_json(each.settled)},
                         {"silent", each.is_silent}});
  return {{"topic", topic},
          {"group", group},
          {"partition", f.partition},
          {"cause", f.cause},
          {"says", f.says},
          {"command", f.command},
          {"messages", f.messages},
          {"first", f.first ? json(message_id(topic, f.partition, *f.first)) : json(nullptr)},
          {"since", time_json(f.since)},
          {"consumers", std::move(consumers)}};
}

bool is_new_group(client& depot, const std::string& topic, const std::string& group) {
  try {
    (void)find_group(depot, topic, group);
    return false;
  } catch (const client_error& e) {
    if (e.code() != ec::unknown_group)
      throw;
    return true;
  }
}

json see_dropped(client& depot, const std::string& topic, const std::string& group) {
  std::uint64_t dropped = 0;
  for (const auto& p : find_group(depot, topic, group).partitions)
    dropped += p.dropped_unread - std::min(p.dropped_unread, p.dropped_seen);
  depot.saw_dropped(topic, group);
  return {{"topic", topic}, {"group", group}, {"dropped_unread", dropped}};
}

json delete_group(client& depot, const std::string& topic, const std::string& group) {
  depot.delete_group(topic, group);
  return {{"topic", topic}, {"group", group}, {"deleted", true}};
}

} // namespace waybill::admin
