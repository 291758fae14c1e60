// Checks each in-sync set without the node, and words the answer.
#include "actors/rules/replication/can_stop.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr std::size_t told_max = 100;

std::string left_of(const waits_without& each) {
  if (each.is_alone)
    return "it has no other replica";
  if (each.others.empty())
    return "no other replica is in sync";
  std::string nodes;
  for (const auto& other : each.others)
    nodes += (nodes.empty() ? "node " : ", node ") + other;
  return "other replicas in sync: " + nodes + "; required: " + std::to_string(each.min_in_sync);
}

std::string begin_of(const std::string& node, std::span<const waits_without> waiting) {
  const auto count = std::to_string(waiting.size());
  const bool is_one = waiting.size() == 1;
  if (std::ranges::all_of(waiting, &waits_without::is_alone))
    return "Not without downtime: node " + node + " has the only replica of " + count +
           (is_one ? " partition.\nIt is" : " partitions.\nThey are") +
           " unavailable while the node is down.\n";
  return "Not now: without node " + node + ", " + count +
         (is_one ? " partition confirms" : " partitions confirm") +
         " nothing. Wait until their other replicas are in sync; `waybill cluster status` shows "
         "what is missing.\n";
}

} // namespace

std::vector<waits_without> waiting_without(const std::string& node,
                                           std::span<const replica_standing> all,
                                           const std::set<std::string>& away) {
  std::vector<waits_without> found;
  for (const auto& each : all) {
    if (std::ranges::find(each.in_sync, node) == each.in_sync.end())
      continue;
    waits_without left{each.partition, {}, each.min_in_sync, each.is_alone};
    std::ranges::copy_if(
        each.in_sync, std::back_inserter(left.others),
        [&](const std::string& other) { return other != node && !away.contains(other); });
    if (left.others.size() < each.min_in_sync)
      found.push_back(std::move(left));
  }
  return found;
}

std::string to_text(const std::string& node, std::span<const waits_without> waiting) {
  if (waiting.empty())
    return "Node " + node + " can be stopped: every partition stays available without it.\n";
  const auto count = waiting.size();
  auto text = begin_of(node, waiting);
  for (const auto& each : waiting.first(std::min(count, told_max)))
    text += each.partition + " (" + left_of(each) + ")\n";
  if (count > told_max)
    text += "and " + std::to_string(count - told_max) + " more\n";
  return text;
}

stop_verdict judge_stop(const std::string& node, const stop_facts& facts) {
  if (!facts.running && facts.running.error().code == ec::timed_out)
    return {false, "Unknown: ZooKeeper does not answer. No leader can be replaced without it, so "
                   "stop no node now.\n"};
  if (!facts.running)
    return {false, "Unknown: " + facts.running.error().detail + ".\n"};
  if (!facts.running->contains(node))
    return {false, "Unknown: node " + node + " has no session with ZooKeeper.\n"};
  auto away = facts.away;
  for (const auto& each : facts.standings)
    for (const auto& member : each.in_sync)
      if (!facts.running->contains(member)) // links notice later
        away.insert(member);
  auto waiting = waiting_without(node, facts.standings, away);
  if (waiting.empty() && !facts.unreported.empty())
    return {false, "Unknown: no node can currently report which nodes have " + facts.unreported +
                       ". Try again.\n"};
  std::ranges::sort(waiting, {}, &waits_without::partition);
  return {waiting.empty(), to_text(node, waiting),
          !waiting.empty() && std::ranges::all_of(waiting, &waits_without::is_alone)};
}

bool must_wait_for(const stop_reservation& held, const std::string& node,
                   const running_nodes& running, wall_time now) {
  const auto holder = running.find(held.node);
  return held.node != node && now < held.expires && holder != running.end() &&
         holder->second == held.process;
}

} // namespace waybill
