// Nodes, alarms, adopted replicas and AMQP declarations, as administrative calls return them.
#pragma once

#include "storage/model/types.hpp"

#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// Figures of the node's process. Two readings with the same `started` can be subtracted.
struct node_stats {
  std::uint64_t process = 0; ///< the process id on its machine
  std::string machine;       ///< Linux: the boot_id of that machine
  wall_time started{};
  std::chrono::microseconds cpu_user{0}, cpu_system{0};
  std::uint64_t memory_bytes = 0;      ///< resident now; 0: not known
  std::uint64_t memory_peak_bytes = 0; ///< the most since the start, or the last reset
  std::uint64_t syncs = 0;             ///< calls of fdatasync and fsync by the store
};
/// A node of the cluster.
struct node_info {
  std::string name;
  std::string clients; ///< HOST:PORT, where clients connect; empty: not in the cluster now
  std::string actors;  ///< HOST:PORT, where other nodes connect
  std::string rack;
  wall_time started{};
  bool reachable = false;            ///< from the node that was asked
  std::string release{};             ///< such as `0.3.0`; empty: not known
  std::uint32_t cluster_version = 0; ///< as far as that node knows; 0: not known
  std::uint32_t format = 0;          ///< of its data directory; 0: not known
  /// The highest that its release can run; 0: not known.
  std::uint32_t cluster_version_max = 0;
  /// `active`; `draining`: it gets no new replicas; `removed`: it is listed only while it runs.
  /// Empty: not known.
  std::string membership{};
  [[nodiscard]] bool is_leaving() const { return !membership.empty() && membership != "active"; }
};
/// A forced leader, and what is known to be lost.
struct forced_info {
  std::uint64_t epoch = 0;      ///< the new leader's epoch
  std::uint64_t last_index = 0; ///< the end of its log: all later entries are gone
  log_position committed;       ///< at least this much was committed before
  bool has_committed = false;   ///< its log has the entry `committed`, and so all earlier ones
  /// The offset after the log's last message. Messages confirmed from there on are gone.
  std::uint64_t next_offset = 0;
};
/// Which unserved copies to adopt, and how.
struct adoption_wish {
  bool dry_run = false;              ///< only tells what would be done
  std::vector<std::string> topics{}; ///< only these, by name or id; none: all
  /// New names for topics: the old name or the id, and the new name.
  std::vector<std::pair<std::string, std::string>> names{};
  std::uint32_t replicas = 0; ///< per partition; 0: as many as before
  std::uint64_t shown = 0;    ///< carry out only this `adoption_info::plan`; 0: any plan
};
struct adopted_partition_info {
  std::uint32_t partition = 0;
  std::string leader;                ///< the leader's node; empty: no node has a sound copy
  std::vector<std::string> replicas; ///< nodes, the leader's first
  message_offset next_offset;        ///< after the last message of the leader's copy
  std::uint32_t found = 0;           ///< sound copies
  bool may_lack = false; ///< copies that were not found may have more confirmed messages
};
struct adopted_topic_info {
  std::uint64_t id = 0;
  std::string was;       ///< the old name; empty: not known
  std::string name;      ///< the new name
  std::string hindrance; ///< why the topic is not adopted; empty: it is, or would be
  std::vector<adopted_partition_info> partitions;
  bool was_deleted = false; ///< a node remembers the deletion: the topic's remains are ended
};
struct adoption_info {
  std::vector<adopted_topic_info> topics;
  std::vector<std::string> silent; ///< nodes that did not say which copies they have
  std::uint64_t plan = 0;          ///< identifies this plan
  bool is_other = false;           ///< the plan differs from the one shown: nothing was done
};
/// News of an alarm: that it was raised, or that it is over.
struct alarm_info {
  std::string name;        ///< stable: `disk-full`, `limit-near`, …
  std::string subject;     ///< a partition, a group, or a limit's key
  std::string level;       ///< `notice`, `warning`, `critical`
  std::string detail;      ///< a sentence: the condition, or why it is over
  std::string advice;      ///< a sentence: what to do
  wall_time since{}, at{}; ///< when the alarm was raised; when this news was told
  bool raised = true;
  std::uint64_t number = 0; ///< of this event, in the node's process
};
struct alarm_list {
  wall_time started{};               ///< the start of the node's process, for `alarms_after`
  std::uint64_t last = 0;            ///< the number of the node's last news, likewise
  std::vector<alarm_info> raised;    ///< standing alarms, the oldest first
  std::uint64_t unlisted = 0;        ///< further standing alarms: the list is bounded
  std::vector<alarm_info> changes{}; ///< since the known list, in order
  std::uint64_t missed = 0;          ///< changes that the node does not remember any more
};
/// The names of exchanges and queues are their users' bytes, and need not be UTF-8.
struct amqp_exchange_info {
  std::string name; ///< empty: the default exchange
  std::string type;
  std::uint32_t bindings = 0; ///< that begin here
  /// Messages that the answering node has dropped since it started: they had no queue, and were not
  /// mandatory.
  std::uint64_t unroutable = 0;
  std::string vhost{"/"};
};
struct amqp_queue_info {
  std::string name;
  std::string topic;          ///< holds the queue's messages, for the group `queue`
  std::uint32_t bindings = 0; ///< that lead here
  bool exclusive = false;
  bool auto_delete = false;
  std::string arguments; ///< for people
  std::string vhost{"/"};
  std::string policy{}; ///< the name of the one that applies; empty: none
};
struct amqp_info {
  std::vector<amqp_exchange_info> exchanges;
  std::vector<amqp_queue_info> queues;
};
enum class memory_peak : std::uint8_t { keep, reset };

} // namespace waybill
