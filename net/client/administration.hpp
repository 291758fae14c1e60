// The arguments and answers of a client's administrative calls: plain copies of the contract's
// structs (net/waybill.capnp). Included by client.hpp, which has the calls.
#pragma once

#include "storage/model/edge_counts.hpp"
#include "storage/model/error.hpp"
#include "storage/model/types.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;

struct partition_info {
  std::uint32_t number = 0;
  std::string state; ///< "leading", "recovering", "offline"
  std::string detail;
  std::string leader;
  std::uint64_t epoch = 0;
  message_offset first_offset, next_offset;
  log_position commit;
  std::uint32_t groups = 0;
  std::uint64_t held_messages = 0;
  std::vector<std::string> in_sync; ///< nodes whose replicas have every committed entry
  /// Nodes that should have a replica, the preferred leader first.
  std::vector<std::string> replicas;
  std::uint32_t min_in_sync = 1;
  /// The highest age that a waiting message will have when it becomes due. A shorter
  /// `retention_change::age` drops that message first.
  milliseconds longest_wait{};
  /// The partition has a leader but confirms nothing now. `detail` says which nodes it waits for,
  /// since when, and what to do.
  bool waiting = false;
};
/// How long a topic's messages stay, beside "until every group has settled them"; 0: off. Absent:
/// unchanged, or off for a new topic.
struct retention_change {
  /// Messages stay this long, even if every group has settled them.
  std::optional<milliseconds> keep{};
  std::optional<milliseconds> age{}; ///< messages go after this long, read or not
  /// Messages go, read or not, once their partition has this many newer bytes.
  std::optional<std::uint64_t> bytes{};
};
/// How a cluster replicates a new topic.
struct replication_choice {
  std::uint32_t replicas = 0;    ///< 0: the cluster's default, 3
  std::uint32_t min_in_sync = 0; ///< with fewer replicas in sync nothing is confirmed; 0: 2
  /// Confirm once the leader alone has a message: a failover can lose the last moments.
  bool local = false;
  bool allow_single_replica = false; ///< else one replica is refused
};
/// A group's backlog, over all partitions that have a leader now.
struct group_backlog {
  std::string group;
  std::uint64_t waiting = 0; ///< ready, and held by no consumer
  /// Roughly when the oldest due, unsettled message was published; none: no such message.
  wall_time oldest{};
  std::uint64_t with_consumers = 0, delayed = 0;
  std::uint64_t dead = 0; ///< dead letters held
  std::uint32_t consumers = 0;
};
struct topic_info {
  std::string name;
  std::uint64_t id = 0;
  wall_time created{};
  retention_change retention; ///< all present
  bool local = false;         ///< confirmed once the leader alone has a message
  std::vector<partition_info> partitions;
  std::uint32_t replicas = 0;           ///< wanted per partition; 0: not known, for an older topic
  std::vector<group_backlog> backlog{}; ///< by name; empty from an older node
};
/// Absent: unchanged, or the default.
struct policy_change {
  std::optional<milliseconds> lease, delay, delay_max;
  std::optional<std::uint32_t> attempts_max;
  std::optional<double> factor, jitter;
  /// One message of each key at a time, in order, and a key's messages to one consumer.
  std::optional<bool> ordered;
};
struct group_partition_info {
  std::uint32_t partition = 0;
  message_offset start, floor;
  std::uint64_t ready = 0, leased = 0, delayed = 0, acked = 0, dead = 0;
  std::uint32_t consumers = 0, settled_ranges = 0;
  std::uint64_t behind = 0; ///< of `ready`: behind a message of the same key (an ordered group)
  std::uint64_t dropped_unread = 0; ///< by the topic's retention, ever
  std::uint64_t dropped_seen = 0;   ///< of `dropped_unread`: those that a person has seen
  std::uint64_t skipped = 0; ///< skipped unread by seeks; they return if the group seeks back
  wall_time skipped_until{}; ///< from then on the first skipped messages cannot return
};
struct group_info {
  std::string name;
  policy_change policy; ///< all present
  std::vector<group_partition_info> partitions;
};
/// A consumer, and the messages that it holds.
struct holding_consumer {
  std::string name;
  std::uint64_t held = 0; ///< messages; if 0, the next three fields are 0
  message_offset first;   ///< the first held message
  wall_time since{};      ///< when the longest-held message was delivered
  wall_time until{};      ///< when the first lease ends
  wall_time settled{};    ///< when the consumer last settled a message; none: never
  bool is_silent = false; ///< a lease ran out, and the consumer has not answered since
};
/// Why a group does not settle the messages of one partition.
struct group_finding {
  std::uint32_t partition = 0;
  std::string cause;   ///< stable: `Finding` of net/waybill.capnp; "nothing": the group does settle
  std::string says;    ///< sentences, with names and reasons as clients gave them
  std::string command; ///< a `waybill` command that helps or tells more; empty: none
  std::uint64_t messages = 0;              ///< messages concerned
  std::optional<message_offset> first;     ///< the first message concerned
  wall_time since{};                       ///< none: not known
  std::vector<holding_consumer> consumers; ///< consumers concerned
};
/// Where a group goes on reading.
struct seek_to {
  enum class kind : std::uint8_t { earliest, latest, offset, time };
  kind where = kind::earliest;
  message_offset offset{}; ///< for `offset`: of one partition
  wall_time at{};          ///< for `time`: the first message that the node took then or later
  bool only_look = false;  ///< changes nothing: the answer says what would change
  bool for_good = false;   ///< skipped messages never come back, nor those skipped there before
};
struct sought {
  message_offset offset;
  std::uint64_t skipped = 0, reopened = 0; ///< messages
  /// Skipped messages come back if the group seeks back by this time; the clock's epoch: never.
  wall_time back_until{};
};
/// The messages to purge from one partition.
struct purge_choice {
  std::string group{}; ///< only this group's; empty: every group's
  /// Messages from this offset on stay. None: all present messages go.
  std::optional<message_offset> before{};
  bool only_look = false; ///< changes nothing: the answer says what would change
};
struct purged {
  struct part {
    std::string group;          ///< empty: the topic has no group
    std::uint64_t messages = 0; ///< messages that the group had not settled
    /// Messages that seeks had skipped, and that cannot come back any more.
    std::uint64_t skipped = 0;
    std::uint64_t in_hand = 0; ///< messages that stay, because consumers hold them
  };
  message_offset before; ///< pass this to a purge that must take no more than this answer lists
  std::vector<part> groups;
};
struct dead_letter_info {
  std::uint32_t partition = 0;
  message_offset offset;
  std::uint32_t attempts = 0;
  std::string why, reason, consumer;
  wall_time first_delivered{}, published{}, died{};
  std::string key; ///< an older node sends the key only with the body
  std::vector<std::pair<std::string, std::string>> headers; ///< empty unless bodies are asked for
  std::string body;                                         ///< likewise
  std::uint32_t bytes = 0;                                  ///< of key, headers and body
  /// The state of a transfer to another partition: "under-way", "in-doubt" (arrival is unknown, and
  /// a person decides), or empty.
  std::string transfer;
  std::string transfer_to;  ///< `topic/partition`
  std::string transfer_why; ///< why the transfer is in doubt
};
/// A dead letter that was left in place, and why.
struct letter_left {
  message_offset offset;
  failure why;
};
struct redriven {
  std::uint32_t partition = 0;
  /// The old offset, and the new one if redriven.
  std::vector<std::pair<message_offset, std::optional<message_offset>>> moved;
  std::vector<letter_left> left;
};
/// Dead letters of one partition that went to another topic or partition.
struct transferred {
  struct moved_letter {
    message_offset from;
    std::uint32_t to_partition = 0;
    message_offset to;
  };
  std::vector<moved_letter> moved;
  std::vector<letter_left> left;
};
/// For each term of the books, the sum of its offsets' hashes, modulo 2^64
/// (storage/model/tally.hpp). The sums tell which messages a term counts, and add up as the counts
/// do.
struct group_sums {
  std::uint64_t arrived = 0, acked = 0, ready = 0, leased = 0, delayed = 0, dead = 0, redriven = 0,
                purged = 0, for_others = 0, skipped = 0, reopened = 0, dropped_unread = 0;
};
struct group_books {
  std::string group;
  std::uint64_t arrived = 0, acked = 0, ready = 0, leased = 0, delayed = 0, dead = 0, redriven = 0,
                purged = 0, for_others = 0;
  std::uint64_t expired = 0;               ///< of all dead letters ever made here
  std::uint64_t skipped = 0, reopened = 0; ///< by seeks; the latter beside `arrived`
  std::uint64_t dropped_unread = 0;        ///< by the topic's retention
  bool balances = false;
  group_sums sums;
};
struct partition_books {
  std::uint32_t partition = 0;
  std::uint64_t confirmed = 0, live = 0, dropped = 0, entries = 0;
  bool balances = false;
  std::vector<std::string> faults;
  std::vector<group_books> groups;
  log_position at;
  std::uint64_t confirmed_sum = 0, live_sum = 0, dropped_sum = 0; ///< as in `group_sums`
  message_offset next_offset;
  /// Epochs that have written, and each one's first offset; ascending, the newest 1,000 at most.
  std::vector<std::pair<std::uint64_t, message_offset>> epochs;
  /// For a follower: why its groups' books were not compared with the leader's; empty: they were.
  std::string not_compared;
};
/// How far an audit has read a log.
struct audit_progress {
  log_index next, last; ///< entries, ascending; `last` 0: not known yet
};
enum class verdict : std::uint8_t { in_log, dropped, different, unknown, lost };
/// One replica's verdict on a receipt.
struct replica_verdict {
  std::string node;
  /// `in-log`, `dropped`, `different`, `unknown`, `behind`, `lost`, `unreachable`
  std::string says;
  std::string detail;
};
/// The joint verdict of all replicas: a receipt that one replica contradicts is not `in_log`.
struct verification {
  verdict found = verdict::unknown;
  std::string detail;
  std::vector<replica_verdict> replicas; ///< the leader's first; empty: no leader now
};
/// An event in a message's life. Unknown fields are empty or 0.
struct trace_step {
  wall_time at{};
  std::string what;  ///< "received", "stored", "delivered", … : `StoryStep` of net/waybill.capnp
  std::string group; ///< empty: the step concerns no single group
  std::string who;   ///< the producer, the node or the consumer
  std::uint32_t attempt = 0;
  std::string why, reason;
  wall_time until{};
  std::string id;          ///< the message's destination or origin, `topic/partition/offset`
  std::uint64_t entry = 0; ///< the index of the entry that records the step; 0: not written yet
  std::uint64_t epoch = 0; ///< of that entry
};
struct group_standing {
  std::string group;
  std::string now; ///< "ready", "out" (with a consumer), "delayed", "dead-letter", "settled"
};
struct message_trace {
  message_offset offset;
  bool is_there = false; ///< false: the entry was dropped, and only steps and groups are known
  log_position entry;
  std::string producer;                  ///< empty: the message came by a redrive
  batch_number number;                   ///< the producer's number of the message's batch
  std::uint32_t place = 0, messages = 0; ///< the place in that batch, and the batch's size
  std::uint32_t bytes = 0;               ///< of key, headers and body
  std::string key;
  std::string came_from; ///< the dead letter that the message was made from
  std::vector<trace_step> steps;
  std::vector<group_standing> groups; ///< now
  wall_time told_from{};  ///< earlier steps are missing; none: no earlier step is missing
  wall_time told_until{}; ///< the node had no time to read further; none: it read everything
};
/// Messages with a key, the newest first.
struct key_search {
  std::vector<message_offset> newest;
  std::uint64_t others = 0; ///< older messages with the key
  log_index reached;        ///< the node had no time for earlier entries; 0: it has seen all
  wall_time told_from{};    ///< when the entry `reached` was written
};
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
  std::string release{};             ///< such as `0.2.0`; empty: not known
  std::uint32_t cluster_version = 0; ///< as far as that node knows; 0: not known
  std::uint32_t format = 0;          ///< of its data directory; 0: not known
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
  std::uint64_t plan = 0;          ///< identifies this plan; 0: an older node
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
};
struct amqp_queue_info {
  std::string name;
  std::string topic;          ///< holds the queue's messages, for the group `queue`
  std::uint32_t bindings = 0; ///< that lead here
  bool exclusive = false;
  bool auto_delete = false;
  std::string arguments; ///< for people
};
struct amqp_info {
  std::vector<amqp_exchange_info> exchanges;
  std::vector<amqp_queue_info> queues;
};
enum class memory_peak : std::uint8_t { keep, reset };

} // namespace waybill
