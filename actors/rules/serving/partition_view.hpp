// A partition and its topic as people see them. Plain values.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"
#include "actors/rules/replication/partition_record.hpp"

#include <string>
#include <vector>

namespace waybill {

/// A partition's transactional messages, ever. `prepared` is the sum of the other counts.
struct transaction_view {
  std::uint64_t prepared = 0, undecided = 0, committed = 0, rolled_back = 0;
  std::uint64_t expired = 0; ///< rolled back by retention
  wall_time oldest{};        ///< when the oldest undecided one was prepared; the epoch: none is
  std::uint64_t held = 0;    ///< acks and positions that transactions hold now
  friend bool operator==(const transaction_view&, const transaction_view&) = default;
};

struct compaction_view {
  message_offset horizon{};
  std::uint64_t carried = 0, bytes = 0; ///< in its pieces now
  std::uint64_t removed = 0;            ///< ever
  std::string waits_for{};              ///< what keeps it from the log's end; empty: nothing
  friend bool operator==(const compaction_view&, const compaction_view&) = default;
};

struct partition_view {
  std::uint32_t number = 0;
  std::string state;  ///< "leading", "recovering", "offline"
  std::string detail; ///< offline: why; leading: it confirms nothing now, and whom it waits for
  epoch leading;
  message_offset first, next;
  log_position commit;
  std::uint64_t held = 0; ///< messages still in the log
  std::vector<group_view> groups;
  std::string leader;               ///< its node
  std::vector<std::string> in_sync; ///< nodes of the in-sync set
  std::vector<std::string>
      replicas; ///< nodes that should have a replica, the preferred leader first
  std::uint32_t min_in_sync = 1;
  /// So old a message will be when the time comes that it waits for: of those that wait, the most.
  milliseconds longest_wait{};
  transaction_view transactions{};
  compaction_view compaction{};
  history_view history{};
};

struct topic_details {
  std::string name;
  topic_id id;
  wall_time created{};
  retention_settings retention;
  durability confirms = durability::replicated;
  std::vector<partition_view> partitions;
  std::uint32_t replicas = 0; ///< that were asked for; 0: nobody knows
  kafka_topic_options kafka{};
  std::string former_name{}; ///< not empty: it is deleted, and in the trash
  count_history earlier_counts{};
};

/// Fills in what the coordinator's record knows of a partition whose leader cannot tell.
inline void add_record(partition_view& view, const partition_record& record) {
  view.leading = record.current;
  view.commit = record.committed;
  view.replicas = record.replicas;
  view.in_sync.clear();
  for (const auto& each : record.in_sync)
    view.in_sync.push_back(each.node);
}

} // namespace waybill
