// Words for partitions that wait for a node, or for a person.
#include "actors/rules/replication/offline_reason.hpp"

#include "actors/rules/replication/election.hpp"

#include <algorithm>
#include <tuple>

namespace waybill {

namespace {

// A partition's description has no field for these findings. The `waybill` command looks for the
// words, and so does that of 0.3.0, so they must not change.
constexpr std::string_view older_than_record_words = " is older than ZooKeeper's record";
constexpr std::string_view advised_leader_words = "The longest log is on node ";

std::string listed_nodes(const std::set<std::string>& nodes, const std::string& between) {
  std::string text;
  for (const auto& each : nodes)
    text.append(text.empty() ? "" : between).append("node ").append(each);
  return text;
}

} // namespace

std::string with_awaited_nodes(std::string reason, const offline_replicas& nodes) {
  const std::string_view repeat = reason.ends_with("; try again") ? "; try again" : "; repeat";
  if (!reason.ends_with(repeat) && !reason.ends_with("no leader yet"))
    return reason;
  const auto is_up = [&nodes](const std::string& each) { return nodes.reachable.contains(each); };
  std::set<std::string> down(nodes.in_sync.begin(), nodes.in_sync.end());
  if (down.empty() || std::ranges::any_of(down, is_up)) {
    down.insert(nodes.replicas.begin(), nodes.replicas.end());
    if (std::erase_if(down, is_up) >= nodes.min_in_sync || down.empty())
      return reason;
  }
  if (reason.ends_with(repeat))
    reason.resize(reason.size() - repeat.size());
  return reason + "; it waits for " + listed_nodes(down, " or ") +
         ", which cannot be reached: start " + (down.size() == 1 ? "that node" : "one of them");
}

std::optional<std::string> older_than_record(const std::string& topic, std::uint32_t partition,
                                             const partition_record& record,
                                             const std::map<std::string, replica_end>& ends) {
  const auto is_short = [&record](const auto& each) {
    return each.second.last.index < record.committed.index;
  };
  const auto cannot_lead = [&](const member_record& member) {
    const auto end = ends.find(member.node);
    return end != ends.end() && is_short(*end) && end->second.who != name_of(member);
  };
  if (record.in_sync.empty() || !std::ranges::all_of(record.in_sync, cannot_lead))
    return std::nullopt;
  std::set<std::string> silent(record.replicas.begin(), record.replicas.end());
  std::erase_if(silent, [&ends](const std::string& each) { return ends.contains(each); });
  const bool is_every = silent.empty() && std::ranges::all_of(ends, is_short);
  const auto finding = partition_text(topic, partition) + " has no leader: every replica" +
                       (is_every ? "" : " that was in sync") +
                       std::string{older_than_record_words} +
                       " or damaged, as after a restore of the nodes alone. ";
  const auto command = "`waybill partition force-leader " + topic + " " + std::to_string(partition);
  if (!silent.empty())
    return finding + "Start " + listed_nodes(silent, " and ") + ", which may have more; or " +
           command + " NODE` continues without waiting";
  const auto best = std::ranges::max_element(ends, {}, [](const auto& each) {
    return std::tuple{each.second.last.written, each.second.last.index, each.second.who.copy};
  });
  // A damaged replica tells no end, and forcing it would discard what is left of it.
  if (best->second.last == log_position{} && best->second.who.copy == copy_id{})
    return finding + "Waiting does not help: restore a node, or " + command +
           " NODE` continues with what that node has";
  return finding + "Waiting does not help. " + std::string{advised_leader_words} + best->first +
         ": " + command + " " + best->first +
         "` continues with it, and `waybill partition force-leader --all` does so for all such "
         "partitions";
}

bool says_older_than_record(std::string_view reason) {
  return reason.find(older_than_record_words) != reason.npos;
}

std::string advised_leader(std::string_view reason) {
  const auto at = reason.find(advised_leader_words);
  if (at == reason.npos || !says_older_than_record(reason))
    return {};
  reason.remove_prefix(at + advised_leader_words.size());
  return std::string{reason.substr(0, reason.find(": "))};
}

} // namespace waybill
