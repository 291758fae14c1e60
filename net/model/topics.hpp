// Topics and partitions, as administrative calls take and return them.
#pragma once

#include "net/model/transactions.hpp"
#include "net/model/trash.hpp"
#include "storage/model/growth.hpp"
#include "storage/model/types.hpp"

#include <optional>
#include <string>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;

struct compaction_info {
  message_offset horizon{};             ///< earlier messages are compacted
  std::uint64_t carried = 0, bytes = 0; ///< that remain below the horizon
  std::uint64_t removed = 0;            ///< ever
  std::string waits_for{};              ///< what keeps it from the log's end; empty: nothing
};

/// Settled messages that only a seek or a Kafka fetch brings.
struct history_info {
  std::uint64_t messages = 0, bytes = 0;
  wall_time since{};   ///< about when the oldest was published; none: there is none
  bool is_cut = false; ///< it would reach further if the disks had more space
};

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
  transaction_totals transactions{};
  compaction_info compaction{};
  history_info history{};
};
/// How long a topic's messages stay, beside "until every group has settled them"; 0: off. Absent:
/// unchanged, or off for a new topic.
struct retention_change {
  /// Messages stay this long, even if every group has settled them.
  std::optional<milliseconds> keep{};
  std::optional<milliseconds> age{}; ///< messages go after this long, read or not
  /// Messages go, read or not, once their partition has this many newer bytes.
  std::optional<std::uint64_t> bytes{};
  /// How long what is discarded stays in the trash; 0: the topic has no trash. Absent in an answer:
  /// as the nodes' `trash.keep` says. `default_trash` returns to that.
  std::optional<milliseconds> trash{};
};
inline constexpr milliseconds default_trash = milliseconds::max();
/// By the numbers of `key_partitioner`.
inline constexpr std::array<std::string_view, 2> partitioner_names{"fnv1a", "murmur2"};
/// A change of `kafka_topic_options`. What it does not name stays.
struct kafka_topic_change {
  std::optional<bool> fetch_ignores_times{};
  std::map<std::string, std::string> configs{}; ///< an empty value means the default
};
struct growth_options {
  std::uint32_t partitions = 0; ///< the new count
  bool break_order = false; ///< else a topic with an ordered group needs a multiple of its count
  /// Ordered groups wait so long for the producers that name no count, such as Kafka's.
  milliseconds grace = default_growth_grace;
  bool dry_run = false;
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
  std::uint64_t undecided = 0;  ///< prepared messages
  std::uint64_t unexamined = 0; ///< of `waiting`: the filter has not seen them yet
};
struct topic_info {
  std::string name;
  std::uint64_t id = 0;
  wall_time created{};
  retention_change retention; ///< all present, except `trash`
  bool local = false;         ///< confirmed once the leader alone has a message
  std::vector<partition_info> partitions;
  std::uint32_t replicas = 0;           ///< wanted per partition; 0: not known, for an older topic
  std::vector<group_backlog> backlog{}; ///< by name
  /// The AMQP queue whose messages it holds, and its virtual host. Both are empty unless the queue
  /// has another name than the topic.
  std::string queue{}, vhost{};
  kafka_topic_options kafka{};
  std::string former_name{};      ///< of a deleted topic in the trash; otherwise empty
  count_history earlier_counts{}; ///< of its partitions, if it has grown
  /// In effect; 0: none. `waybill.history.ms` in `kafka.configs` sets it.
  milliseconds history{};
};
/// The messages to purge from one partition.
struct purge_choice {
  std::string group{}; ///< only this group's; empty: every group's
  /// Messages from this offset on stay. None: all present messages go.
  std::optional<message_offset> before{};
  bool only_look = false; ///< changes nothing: the answer says what would change
  disposal how = disposal::to_trash;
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

} // namespace waybill
