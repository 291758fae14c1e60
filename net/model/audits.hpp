// The answers of audits, verifications and traces.
#pragma once

#include "net/model/transactions.hpp"
#include "storage/model/compaction.hpp"
#include "storage/model/edge_counts.hpp"
#include "storage/model/types.hpp"

#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// For each term of the books, the sum of its offsets' hashes, modulo 2^64
/// (storage/model/tally.hpp). The sums tell which messages a term counts, and add up as the counts
/// do.
struct group_sums {
  std::uint64_t arrived = 0, acked = 0, ready = 0, leased = 0, delayed = 0, dead = 0, redriven = 0,
                purged = 0, for_others = 0, skipped = 0, reopened = 0, dropped_unread = 0;
  std::uint64_t filtered = 0, undecided = 0, rolled_back = 0, compacted = 0;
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
  std::uint64_t filtered = 0, undecided = 0, rolled_back = 0;
  std::uint64_t overflowed = 0; ///< of all dead letters ever made here
  std::uint64_t held = 0;       ///< of `leased` and `ready`: a transaction holds their acks
  std::uint64_t compacted = 0;  ///< compaction had removed them before the group came to need them
};
/// `covered` is the sum of the others.
struct compaction_books {
  std::uint64_t covered = 0, carried = 0, superseded = 0, tombstones = 0, invisible = 0,
                released = 0;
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
  transaction_totals transactions{}, transaction_sums{}; ///< the sums as in `group_sums`
  compaction_books compaction{};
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
  transaction_state transaction = transaction_state::committed; ///< also of a plain message
  compaction_fate compaction = compaction_fate::none;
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
  std::string
      now; ///< "ready", "out" (with a consumer), "delayed", "dead-letter", "settled", "undecided"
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
  transaction_state transaction = transaction_state::committed; ///< also of a plain message
  std::string transaction_group{}, transaction_id{}; ///< empty: not prepared, or not `is_there`
};
/// Messages with a key, the newest first.
struct key_search {
  std::vector<message_offset> newest;
  std::uint64_t others = 0; ///< older messages with the key
  log_index reached;        ///< the node had no time for earlier entries; 0: it has seen all
  wall_time told_from{};    ///< when the entry `reached` was written
};

} // namespace waybill
