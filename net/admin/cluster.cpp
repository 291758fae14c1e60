// Writes the answers of a cluster's commands as JSON, and prepares those that are final.
#include "net/admin/cluster.hpp"

#include "actors/rules/replication/offline_reason.hpp"
#include "net/admin/moving.hpp"
#include "net/admin/text.hpp"
#include "net/admin/topics.hpp"
#include "net/client/ask.hpp"
#include "net/model/backups.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

constexpr milliseconds look_for_leaders_again{200};

/// Warns of the cost of making this node's replica the leader.
std::string force_warning(const std::string& name, const std::string& node,
                          const partition_info& now) {
  const auto replica = "The replica of " + name + " on node " + node;
  auto others = now.in_sync;
  const bool is_in_sync = std::erase(others, node) > 0;
  const auto would = joined(others, ", ") + " would have " + (is_in_sync ? "it" : "them") +
                     ", up to entry " + grouped(now.commit.index.value) + " at least.";
  const auto who = std::string{others.size() == 1 ? "node " : "nodes "};
  if (is_in_sync)
    return replica +
           " is in sync, but it is unknown whether its disk has lost the end of its log. If so, "
           "making it the leader loses those messages permanently; " +
           who + would;
  return replica +
         " is not in sync. Making it the leader permanently loses every message that was confirmed "
         "without it; " +
         who + would;
}

struct node_ban {
  std::string_view node;
  bool banned = false;
};
WAYBILL_TABLE(node_ban, "NodeStanding", "",
              {WAYBILL_JSON(node, "node"), WAYBILL_JSON(banned, "banned")});

struct forced_partition {
  std::string_view topic;
  std::uint32_t partition = 0;
  std::string_view leader;
  forced_info forced;
};
WAYBILL_TABLE(forced_partition, "ForceLeaderAnswer", "",
              {
                  WAYBILL_JSON(topic, "topic"),
                  WAYBILL_JSON(partition, "partition"),
                  WAYBILL_JSON(leader, "leader"),
                  WAYBILL_JSON(forced, "*"),
              });

struct adopted_topics {
  const adoption_info* plan = nullptr;
  const std::vector<std::string>* not_leading = nullptr;
};
WAYBILL_TABLE(adopted_topics, "Adoption", "",
              {WAYBILL_JSON(plan, "*"), WAYBILL_JSON(not_leading, "not_leading",
                                                     "Adopted partitions that have no leader yet")
                                            .or_absent()});

} // namespace

WAYBILL_TABLE(node_alarm, "", "", {WAYBILL_JSON(alarm, "*"), WAYBILL_JSON(node, "node")});

void add_cluster_schemas(schema_set& to) {
  to.add<node_ban, forced_partition, adopted_topics, backup_status>();
}

json backup_json(const backup_status& backup) { return json_of(backup); }

std::vector<backup_status> list_backups(admin_api& cluster) {
  return ask(cluster, model::list_backups_request{});
}

json alarm_json(const alarm_info& a, const std::string& node) {
  return json_of(node_alarm{a, node});
}

json set_standing(admin_api& depot, const std::string& node, node_standing how) {
  depot.set_node_standing(node, how);
  return json_of(node_ban{node, how == node_standing::banned});
}

std::string warning_of_force(admin_api& depot, const std::string& topic, std::uint32_t number,
                             const std::string& node) {
  const auto name = partition_text(topic, number);
  const auto now = find_partition(depot, topic, number);
  if (now.state == "leading")
    throw client_error{{ec::not_allowed, name + " is led by node " + now.leader +
                                             ": there is no need to force a leader."}};
  if (says_older_than_record(now.detail)) {
    const auto best = advised_leader(now.detail);
    return "No replica of " + name + " that was in sync has all that ZooKeeper records as " +
           "committed, so waiting does not help. As the leader, node " + node +
           " permanently loses every message that its log lacks." +
           (best.empty() || best == node ? "" : " The longest log is on node " + best + ".");
  }
  std::string living; // waiting for a living node may be enough
  for (const auto& each : live_nodes(depot.list_nodes()))
    if (each != node && std::ranges::find(now.in_sync, each) != now.in_sync.end())
      living = " Node " + each +
               " is running: wait for it, unless its replica is damaged or was also restored; "
               "`waybill topic describe` shows that within half a minute.";
  return force_warning(name, node, now) + living;
}

json forced_json(const std::string& topic, std::uint32_t number, const std::string& node,
                 const forced_info& forced) {
  return json_of(forced_partition{topic, number, node, forced});
}

json adoption_json(const adoption_info& told, const std::vector<std::string>* not_leading) {
  return json_of(adopted_topics{&told, not_leading});
}

bool is_hindered(const adopted_topic_info& topic) { return !topic.hindrance.empty(); }

std::vector<std::string> wait_for_leaders(admin_api& depot, const adoption_info& told,
                                          milliseconds within, const stop_check& is_stopped) {
  const auto end = std::chrono::steady_clock::now() + within;
  for (;;) {
    std::vector<std::string> missing;
    for (const auto& topic : told.topics) {
      if (is_hindered(topic) || topic.was_deleted)
        continue;
      std::vector<partition_info> now;
      try {
        now = depot.describe_topic(topic.name).partitions;
      } catch (const client_error& e) { // the node has not heard of the topic yet
        if (e.code() != ec::unknown_topic)
          throw;
      }
      for (const auto& p : topic.partitions)
        if (p.leader.empty() || p.partition >= now.size() || now[p.partition].state != "leading")
          missing.push_back(partition_text(topic.name, p.partition));
    }
    if (missing.empty() || std::chrono::steady_clock::now() > end || is_stopped())
      return missing;
    pause(look_for_leaders_again, is_stopped);
  }
}

} // namespace waybill::admin
