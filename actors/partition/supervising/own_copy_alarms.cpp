// Finds out why a partition has no leader or a replica has failed, and raises the alarms.
#include "actors/partition/supervising/own_copy.hpp"

#include "actors/partition/supervising/supervisor_state.hpp"
#include "actors/rules/books/lost_list.hpp"
#include "actors/rules/replication/offline_reason.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

failure offline_for_good(const std::string& subject, const failure& why,
                         const std::string& missing) {
  std::string words = subject + " is offline: " + why.detail;
  if (!missing.empty())
    words += "; missing: " + missing;
  if (why.code == ec::damaged)
    words += "; other partitions are not affected: restore the data directory from a backup, or "
             "delete the topic";
  return {ec::partition_offline, std::move(words)};
}

} // namespace

/// The first living node raises the alarm. So does each node whose replica has lost something.
void own_copy::look_at_leaderless() {
  const auto timeout = 2 * scope_.node->cluster.session_timeout;
  if (is_wound_up() || !leaderless_since_ || offline_ ||
      scope_.now().steady - *leaderless_since_ < timeout)
    return;
  if (keeper_.is_given_up())
    return tell_offline();
  const auto& nodes = all_.peers.listed();
  if (!nodes.empty() && nodes.begin()->first != scope_.node->node)
    return wake_after(timeout); // that node may go as well
  record_.read([this](const result<seen_record>& found, const moment&) {
    tell_leaderless(found ? *found : seen_record{});
  });
}

/// The record says who could lead. Without one, the alarm tells what is known already.
void own_copy::tell_leaderless(const seen_record& found) {
  if (is_wound_up() || !leaderless_since_ || offline_)
    return;
  const auto& members = found.value.in_sync;
  const auto is_here = [this](const member_record& each) {
    return each.node == scope_.node->node || all_.peers.view().is_up(each.node);
  };
  if (!members.empty() && std::ranges::none_of(members, is_here)) {
    std::string missing;
    for (const auto& each : members)
      missing += (missing.empty() ? "node " : " or node ") + each.node;
    all_.leaders.lose(
        id_, {ec::partition_offline,
              keeper_.subject() +
                  " has no leader, because no node with a complete replica can be reached: start " +
                  missing});
  }
  tell_offline();
}

/// Every node asks, because every node explains the partition to its clients. It asks again, since
/// the replicas find out one by one what they lack.
void own_copy::look_at_replicas() {
  const auto timeout = scope_.node->cluster.session_timeout;
  const auto now = scope_.now().steady;
  if (is_wound_up() || is_out_of_service_ || !leaderless_since_ ||
      now < std::max(*leaderless_since_ + 2 * timeout, asks_replicas_at_))
    return;
  asks_replicas_at_ = now + timeout;
  wake_after(2 * timeout);
  record_.read([this](const result<seen_record>& found, const moment&) {
    if (!found || found->unreadable)
      return;
    if (found->version != 0)
      ask_replicas(found->value);
    else if (!keeper_.record()) // otherwise the replica reports it when it tries to claim
      lack_record();
  });
}

void own_copy::ask_replicas(const partition_record& record) {
  const auto& here = scope_.node->node;
  std::set<std::string> others(record.replicas.begin(), record.replicas.end());
  for (const auto& each : record.in_sync) {
    if (each.node != here && !all_.peers.view().is_up(each.node))
      return; // that member may have everything
    others.insert(each.node);
  }
  const auto ends = std::make_shared<std::map<std::string, replica_end>>();
  if (others.erase(here) > 0)
    if (const auto own = keeper_.end_of_log())
      ends->emplace(here, *own);
  std::erase_if(others, [this](const auto& each) { return !all_.peers.view().is_up(each); });
  const auto missing = std::make_shared<std::size_t>(others.size() + 1);
  const auto one_less = [this, record, ends, missing] {
    if (--*missing > 0 || is_wound_up() || is_out_of_service_ || !leaderless_since_)
      return;
    auto why = older_than_record(topic_.name, id_.number, record, *ends);
    if (why && !given_up_because_.empty())
      *why += ". This node's replica was discarded: " + given_up_because_;
    if (why && *why != why_.detail)
      change_reason({ec::partition_offline, *why});
  };
  for (const auto& node : others)
    ask_log_end(node, [node, ends, one_less](const result<replica_end>& end, const moment&) {
      if (end)
        ends->emplace(node, *end);
      one_less();
    });
  one_less();
}

void own_copy::tell_offline() {
  if (!offline_)
    offline_.emplace(alarms_of(*scope_.self), "partition-offline", name(), alarm_level::critical);
  offline_->raise(why_.detail);
}

void own_copy::change_reason(const failure& why) {
  all_.leaders.lose(id_, why);
  if (offline_)
    tell_offline();
}

// ---- Troubles -----------------------------------------------------------------------------------

void own_copy::tell(copy_trouble trouble, const failure& why) {
  switch (trouble) {
  case copy_trouble::out_of_service:
    return go_offline(why);
  case copy_trouble::failed:
    if (is_renamed_)
      return wake_after(milliseconds{0});
    tell_event(*scope_.self, {"leader-restarted", name(), alarm_level::warning,
                              "the leader of " + keeper_.subject() +
                                  " stopped and is being restarted: " + why.detail});
    if (why.code ==
        ec::disk_full) { // the node must serve meanwhile, so that a person can make room
      has_begun_ = true;
      all_.desk.partition_begun(topic_);
    }
    return scope_.restart(id_, why);
  case copy_trouble::given_up:
    return tell_given_up(why);
  case copy_trouble::lacks_a_word:
  case copy_trouble::lacks_a_record:
    if (why_.detail == why.detail)
      return; // the replica judges again and again
    all_.leaders.lose(id_, why);
    if (trouble == copy_trouble::lacks_a_word)
      tell_offline();
    return;
  case copy_trouble::kept:
    return raise_alarm(*scope_.self,
                       {"unknown-copy", name(), alarm_level::critical, why.detail, true});
  }
}

void own_copy::go_offline(const failure& why) {
  has_begun_ = is_out_of_service_ = true;
  all_.leaders.lose(id_, offline_for_good(keeper_.subject(), why, {}));
  tell_offline();
  all_.desk.partition_begun(topic_);
  if (why.code != ec::damaged)
    return;
  // No leader can tell which messages are gone, so the log is read for it. After a failure a start
  // or an audit asks again.
  const auto auditor = find_role<storage_reader_actor>(scope_.self->system(), role::auditor);
  when_answered<std::string>(
      scope_.self->request(auditor, caf::infinite, atom::lost_v, id_, topic_.name),
      gate_(
          host_answer<std::string>{[this, why](const result<std::string>& missing, const moment&) {
            if (missing && !missing->empty() && is_out_of_service_)
              all_.leaders.lose(id_, offline_for_good(keeper_.subject(), why, *missing));
          }}));
}

void own_copy::tell_given_up(const failure& why) {
  given_up_because_ = why.detail;
  tell_event(*scope_.self,
             {"copy-renewed", name(), alarm_level::warning,
              "this node's replica of " + keeper_.subject() +
                  " was discarded, and is being rebuilt from its leader: " + why.detail});
  if (!knows_leader())
    change_reason({ec::partition_offline, keeper_.subject() + " has no leader, and node " +
                                              scope_.node->node +
                                              "'s replica was discarded: " + why.detail});
}

/// After a restore no other replica may know what is gone, so it is listed here. A person waits for
/// this command, so the supervisor may wait for the disk. The reader of the lists raises the alarm.
void own_copy::forced(const forced_leader& how) {
  const auto& node = scope_.node->node;
  tell_event(
      *scope_.self,
      {"leader-forced", name(), alarm_level::critical,
       "node " + node + " was made the leader of " + keeper_.subject() + " by force, in epoch " +
           std::to_string(how.leading.value) +
           ": messages that were confirmed without it are lost, as is everything from offset " +
           std::to_string(how.next_offset.value) + " on"});
  if (how.has_committed)
    return;
  lost_list list{topic_.name, id_.number, lost_list::kind::forced};
  const bool is_other_log = how.last >= how.committed.index;
  const auto line = list.add_beyond(how.next_offset, is_other_log, how.committed.index);
  if (!scope_.node->data->append_lost(list.file_name(), line))
    raise_alarm(*scope_.self, list.alarm(node, {}));
}

} // namespace waybill
