// What a client's administration asks with and is answered: plain copies of the contract's structs
// (net/waybill.capnp). Included by client.hpp, which has the calls.
#pragma once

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
  std::vector<std::string> in_sync;  ///< nodes whose replicas have all that is committed
  std::vector<std::string> replicas; ///< nodes that should have one, the preferred leader first
  std::uint32_t min_in_sync = 1;
  /// So old a message will be when the time comes that it waits for, the most of those that wait: a
  /// shorter `retention_change::age` takes it before.
  milliseconds longest_wait{};
  /// It is led, and confirms nothing now: `detail` says which nodes it waits for, since when, and
  /// what to do.
  bool waiting = false;
};
/// How long a topic's messages stay, beside "until every group has settled them"; 0: off. Absent:
/// as it is, or off for a new topic.
struct retention_change {
  std::optional<milliseconds> keep{}; ///< so long they stay although every group has settled them
  std::optional<milliseconds> age{};  ///< after so long they go, read or not
  std::optional<std::uint64_t>
      bytes{}; ///< with so much published behind them, per partition, likewise
};
/// Who keeps a new topic's messages, in a cluster.
struct replication_choice {
  std::uint32_t replicas = 0;    ///< 0: as the cluster does: 3
  std::uint32_t min_in_sync = 0; ///< with fewer of them nothing is confirmed; 0: 2
  bool local = false; ///< confirmed when the leader alone has it: a failover can lose the
                      ///< last moments
  bool allow_single_replica = false; ///< else one replica is refused
};
/// What a group has before it, in all partitions that are led now.
struct group_backlog {
  std::string group;
  std::uint64_t waiting = 0; ///< ready, and with nobody
  /// About when the oldest message was published that is due and not settled; none: there is none.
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
  bool local = false;         ///< confirmed when the leader alone has it
  std::vector<partition_info> partitions;
  std::uint32_t replicas = 0; ///< that each partition should have; 0: an older topic's, not known
  std::vector<group_backlog> backlog{}; ///< by name; of a node that is older than this: empty
};
/// Absent: as it is, or the default.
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
  std::uint64_t behind = 0;         ///< of `ready`: behind another of their key (an ordered group)
  std::uint64_t dropped_unread = 0; ///< by the topic's retention, ever
  std::uint64_t dropped_seen = 0;   ///< of them: those that a person knows of
  std::uint64_t skipped = 0;        ///< by seeks, unread, and back when the group seeks back
  wall_time skipped_until{};        ///< the first of them no more from then on
};
struct group_info {
  std::string name;
  policy_change policy; ///< all present
  std::vector<group_partition_info> partitions;
};
/// A consumer, and what it has in hand.
struct holding_consumer {
  std::string name;
  std::uint64_t held = 0; ///< messages; without any the next three are 0
  message_offset first;   ///< of them
  wall_time since{};      ///< when it got the one that it has had longest
  wall_time until{};      ///< when the first of its leases ends
  wall_time settled{};    ///< when it last settled something; none: never
  bool is_silent = false; ///< a lease of it ran out, and it has answered nothing since
};
/// Why a group does not settle the messages of one partition.
struct group_finding {
  std::uint32_t partition = 0;
  std::string cause;          ///< stable: `Finding` of net/waybill.capnp; "nothing": it does
  std::string says;           ///< sentences, with names and reasons as clients gave them
  std::string command;        ///< of `waybill`, that helps or tells more; empty: none
  std::uint64_t messages = 0; ///< that it is about
  std::optional<message_offset> first;     ///< of them
  wall_time since{};                       ///< none: not known
  std::vector<holding_consumer> consumers; ///< that it is about
};
/// Where a group goes on reading.
struct seek_to {
  enum class kind : std::uint8_t { earliest, latest, offset, time };
  kind where = kind::earliest;
  message_offset offset{}; ///< for `offset`: of one partition
  wall_time at{};          ///< for `time`: the first message that the node took then or later
  bool only_look = false;  ///< nothing changes: the answer says what would
  bool for_good = false;   ///< what is skipped never comes back, nor what was skipped there before
};
struct sought {
  message_offset offset;
  std::uint64_t skipped = 0, reopened = 0; ///< messages
  /// What is skipped comes back when the group seeks back until then; the clock's epoch: never.
  wall_time back_until{};
};
/// What is to go of one partition of a topic.
struct purge_choice {
  std::string group{}; ///< of this group alone; empty: of all
  /// What lies from this offset on stays. None: what is there now goes.
  std::optional<message_offset> before{};
  bool only_look = false; ///< nothing changes: the answer says what would
};
struct purged {
  struct part {
    std::string group;          ///< empty: the topic has none, and they were nobody's
    std::uint64_t messages = 0; ///< that it had not settled
    std::uint64_t skipped = 0;  ///< that seeks had skipped, and that do not come back any more
    std::uint64_t in_hand = 0;  ///< that stay, with consumers
  };
  message_offset before; ///< for a purge that is to take no more than this look has told of
  std::vector<part> groups;
};
struct dead_letter_info {
  std::uint32_t partition = 0;
  message_offset offset;
  std::uint32_t attempts = 0;
  std::string why, reason, consumer;
  wall_time first_delivered{}, published{}, died{};
  std::string key; ///< a node that is older than this tells it with the body alone
  std::vector<std::pair<std::string, std::string>> headers; ///< empty unless bodies are asked for
  std::string body;                                         ///< likewise
  std::uint32_t bytes = 0;                                  ///< of key, headers and body
  /// On its way to another partition: "under-way", "in-doubt" (nobody knows whether it arrived, and
  /// a person decides), or empty.
  std::string transfer;
  std::string transfer_to;  ///< `topic/partition`
  std::string transfer_why; ///< in doubt: why
};
/// A dead letter that stays one, and why.
struct letter_left {
  message_offset offset;
  failure why;
};
struct redriven {
  std::uint32_t partition = 0;
  std::vector<std::pair<message_offset, std::optional<message_offset>>>
      moved; ///< old; new if redriven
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
/// Which messages a term of the books counts: sums of hashes of their offsets, modulo 2^64
/// (storage/model/tally.hpp). They add up as the counts do.
struct group_sums {
  std::uint64_t arrived = 0, acked = 0, ready = 0, leased = 0, delayed = 0, dead = 0, redriven = 0,
                purged = 0, for_others = 0, skipped = 0, reopened = 0, dropped_unread = 0;
};
struct group_books {
  std::string group;
  std::uint64_t arrived = 0, acked = 0, ready = 0, leased = 0, delayed = 0, dead = 0, redriven = 0,
                purged = 0, for_others = 0;
  std::uint64_t expired = 0;               ///< of all that ever became dead letters here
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
  std::string not_compared; ///< of a follower's: why its groups' books were not held against its
                            ///< leader's; empty: they were
};
/// How far an audit has read a log.
struct audit_progress {
  log_index next, last; ///< entries, ascending; `last` 0: not known yet
};
enum class verdict : std::uint8_t { in_log, dropped, different, unknown, lost };
/// What one replica says of a receipt.
struct replica_verdict {
  std::string node;
  /// `in-log`, `dropped`, `different`, `unknown`, `behind`, `lost`, `unreachable`
  std::string says;
  std::string detail;
};
/// Found is what all replicas together say: what one of them contradicts is not `in_log`.
struct verification {
  verdict found = verdict::unknown;
  std::string detail;
  std::vector<replica_verdict> replicas; ///< the leader's first; empty: it has none now
};
/// Something that happened to a message. What is not told is empty or 0.
struct trace_step {
  wall_time at{};
  std::string what;  ///< "received", "stored", "delivered", … : `StoryStep` of net/waybill.capnp
  std::string group; ///< empty: it concerns the message as such
  std::string who;   ///< the producer, the node or the consumer
  std::uint32_t attempt = 0;
  std::string why, reason;
  wall_time until{};
  std::string id;          ///< where it went or came from, `topic/partition/offset`
  std::uint64_t entry = 0; ///< the index of the entry that tells it; 0: it is not written yet
  std::uint64_t epoch = 0; ///< of that entry
};
struct group_standing {
  std::string group;
  std::string now; ///< "ready", "out" (with a consumer), "delayed", "dead-letter", "settled"
};
struct message_trace {
  message_offset offset;
  bool is_there = false; ///< else its entry was dropped: it has steps and groups alone
  log_position entry;
  std::string producer;                  ///< empty: it came by a redrive
  batch_number number;                   ///< the producer's, of the batch that it came in
  std::uint32_t place = 0, messages = 0; ///< in that batch, of so many
  std::uint32_t bytes = 0;               ///< of key, headers and body
  std::string key;
  std::string came_from; ///< the dead letter that it was before
  std::vector<trace_step> steps;
  std::vector<group_standing> groups; ///< now
  wall_time told_from{};              ///< nothing is told from before; none: all is
  wall_time told_until{};             ///< the node had no time to read on; none: all was read
};
/// Messages with a key, the newest first.
struct key_search {
  std::vector<message_offset> newest;
  std::uint64_t others = 0; ///< older ones
  log_index reached;        ///< the node had no time for entries before it; 0: it has seen all
  wall_time told_from{};    ///< when that one was written
};
/// Of the node's process; two of them with the same `started` tell what lies between them.
struct node_stats {
  std::uint64_t process = 0; ///< its id on its machine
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
  std::string clients; ///< HOST:PORT, where clients connect; empty: it is not in the cluster now
  std::string actors;  ///< HOST:PORT, where other nodes connect
  std::string rack;
  wall_time started{};
  bool reachable = false; ///< from the node that was asked
};
/// A leader that was made by force, and what is known to be lost.
struct forced_info {
  std::uint64_t epoch = 0;      ///< that it leads
  std::uint64_t last_index = 0; ///< where its log ended: all behind it is gone
  log_position committed;       ///< the least that was committed before
  bool has_committed = false;   ///< its log has that entry, and so all up to it
  /// Behind its log's last message: what was confirmed from there on is gone.
  std::uint64_t next_offset = 0;
};
/// Which copies that no node serves are to be taken in again, and how.
struct adoption_wish {
  bool dry_run = false;              ///< only tells what would be done
  std::vector<std::string> topics{}; ///< these alone, by name or id; none: all
  /// Other names for them: the name until now, or the id, and the new one.
  std::vector<std::pair<std::string, std::string>> names{};
  std::uint32_t replicas = 0; ///< of each partition; 0: as many as it had
  std::uint64_t shown = 0;    ///< do this `adoption_info::plan` alone; 0: whatever there is to do
};
struct adopted_partition_info {
  std::uint32_t partition = 0;
  std::string leader;                ///< its node; empty: none has a sound copy
  std::vector<std::string> replicas; ///< nodes, the leader's first
  message_offset next_offset;        ///< behind the last message of that copy
  std::uint32_t found = 0;           ///< sound copies
  bool may_lack = false; ///< copies that were not found may have more that was confirmed
};
struct adopted_topic_info {
  std::uint64_t id = 0;
  std::string was;       ///< its name until now; empty: nobody knows it
  std::string name;      ///< from now on
  std::string hindrance; ///< why it is not taken in; empty: it is, or would be
  std::vector<adopted_partition_info> partitions;
  bool was_deleted = false; ///< as some node remembers: what is left of it ends
};
struct adoption_info {
  std::vector<adopted_topic_info> topics;
  std::vector<std::string> silent; ///< nodes that did not say which copies they have
  std::uint64_t plan = 0;          ///< the number of all of this; 0: an older node
  bool is_other = false;           ///< than the one that was shown: nothing was done
};
/// News of an alarm: that it was raised, or that it is over.
struct alarm_info {
  std::string name;        ///< stable: `disk-full`, `limit-near`, …
  std::string subject;     ///< what it is about: a partition, a group, a limit's key
  std::string level;       ///< `notice`, `warning`, `critical`
  std::string detail;      ///< a sentence: what is so, or why it is over
  std::string advice;      ///< a sentence: what to do
  wall_time since{}, at{}; ///< when it was raised; when this was told
  bool raised = true;
};
struct alarm_list {
  wall_time started{};               ///< the node's process, and the number of its last news:
  std::uint64_t last = 0;            ///< for `alarms_after`
  std::vector<alarm_info> raised;    ///< all that stand, the longest first
  std::uint64_t unlisted = 0;        ///< that stand besides: the list is bounded
  std::vector<alarm_info> changes{}; ///< since what was known, in order
  std::uint64_t missed = 0;          ///< changes that the node does not remember any more
};
enum class memory_peak : std::uint8_t { keep, reset };

} // namespace waybill
