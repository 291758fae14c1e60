// The words of a leader's alarms about its replicas.
#include "actors/partition/leading/replica_alarms.hpp"

#include "actors/rules/alarms/alarms.hpp"
#include "actors/rules/replication/spread.hpp"

namespace waybill {

std::string what_holds_up(const leader& lead) {
  const auto& why = lead.in_sync().held_up();
  return why.empty() ? why : why + ". " + std::string{find_alarm_kind("partition-waits")->advice};
}

replica_alarms::replica_alarms(const leader_scope& scope, const leader& lead)
    : scope_{scope}, leader_{lead}, under_replicated_(alarms_of(*scope.self), "under-replicated",
                                                      scope.name(), alarm_level::warning),
      at_minimum_(alarms_of(*scope.self), "set-at-minimum", scope.name(), alarm_level::critical),
      waits_(alarms_of(*scope.self), "partition-waits", scope.name(), alarm_level::critical),
      one_rack_(alarms_of(*scope.self), "set-in-one-rack", scope.name(), alarm_level::warning) {}

void replica_alarms::check_racks() {
  const auto racks = scope_.node->racks.load();
  const auto rack = only_rack(*racks, leader_.in_sync().record().replicas, in_sync_);
  if (rack && !one_rack_.is_raised())
    one_rack_.raise("all in-sync replicas of " + leader_.subject() + " are in rack " + *rack);
  else if (!rack && one_rack_.is_raised())
    one_rack_.take_back(leader_.subject() + " no longer depends on one rack");
}

void replica_alarms::set_changed(const set_health& health) {
  const auto subject = leader_.subject();
  const auto count = std::to_string(health.members) + " of " + std::to_string(health.wanted) +
                     " replicas of " + subject + " are in sync";
  const bool is_short = health.members < health.wanted;
  if (is_short && !under_replicated_.is_raised())
    under_replicated_.raise(
        "only " + count +
        (health.placed == health.wanted
             ? ""
             : ", and only " + std::to_string(health.placed) + " nodes are assigned one"));
  else if (!is_short && under_replicated_.is_raised())
    under_replicated_.take_back(count + " again");
  const auto least = leader_.terms().min_in_sync;
  const bool is_at_minimum = is_short && health.members <= least && !health.is_held_up;
  if (is_at_minimum && !at_minimum_.is_raised())
    at_minimum_.raise(count + ", and " + std::to_string(least) +
                      " are required to confirm messages: one more failure stops " + subject);
  else if (!is_at_minimum && at_minimum_.is_raised())
    at_minimum_.take_back(count);
  in_sync_.clear();
  for (const auto& each : leader_.in_sync().record().in_sync)
    in_sync_.push_back(each.node);
  check_racks();
}

void replica_alarms::held_up(const std::string& why) {
  if (why.empty())
    waits_.take_back(leader_.subject() + " confirms messages again");
  else
    waits_.raise(why);
}

void replica_alarms::replica_differs(const std::string& node, log_index committed) {
  raise_alarm(*scope_.self,
              {"replica-differs", scope_.name(), alarm_level::critical,
               "the replica of " + leader_.subject() + " on node " + node + " has entry " +
                   std::to_string(committed.value) + " as committed, but the leader's log lacks it",
               true});
}

} // namespace waybill
