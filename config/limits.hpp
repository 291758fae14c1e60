// The page of limits: every bound of a node, with its default. Each is a key of the configuration
// (`config/limits.cpp` names key, unit, range and what happens at the limit). A test walks that
// table and drives each limit to its end (tests/node/limits_test.cpp). Nothing is dropped in
// silence. Source: docs/internals/architecture.md.
#pragma once

#include "config/link_limits.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>

namespace waybill {

using std::chrono::milliseconds;

struct net_limits {
  std::uint64_t message_bytes_max = 17u << 20; ///< key, headers, and a body of at most 16 MiB
  std::uint64_t batch_bytes_max = 18u << 20;   ///< a serialised batch; >= message_bytes_max + 4 KiB
  std::uint64_t batch_messages_max = 10'000;
  std::uint64_t connections_max = 10'000;         ///< further ones are closed at once
  std::uint64_t sessions_max = 10'000;            ///< producers and subscriptions of one connection
  std::uint64_t in_flight_max = 1'000;            ///< unanswered publishes of one producer
  std::uint64_t connection_bytes_max = 64u << 20; ///< of unanswered calls of one connection
  milliseconds login_timeout{10'000}; ///< a connection that has not logged in by then ends
};

struct http_limits {
  std::uint64_t connections_max = 1'000;    ///< further ones are closed at once
  std::uint64_t metrics_topics_max = 1'000; ///< led by this node; beyond it only sums are told
  std::uint64_t waiting_max = 500;          ///< requests that wait for messages
  milliseconds wait_max{30'000};            ///< of one such request
  std::uint64_t series_bytes = 64u << 20;   ///< the history of all charts
};

/// A size that the node derives from its disk.
inline constexpr std::uint64_t automatic_bytes = UINT64_MAX;

struct storage_limits {
  std::uint64_t generation_bytes = 1u << 30;    ///< a generation is sealed beyond it
  std::uint64_t generation_entries = 1'000'000; ///< or beyond so many entries
  std::uint64_t write_buffer_bytes = 16u << 20; ///< LevelDB's, per open generation
  std::uint64_t block_cache_bytes = 32u << 20;  ///< LevelDB's, for all
  std::uint64_t open_generations_max = 16;      ///< kept open for reading
  /// Tables of contents of sealed generations in memory.
  std::uint64_t tables_bytes_max = 64u << 20;
  std::uint64_t group_commit_bytes = 4u << 20;  ///< of one synced write
  std::uint64_t pending_bytes_max = 256u << 20; ///< waiting to be written; further: overloaded
  std::uint64_t empty_below_percent = 10;   ///< a generation with a smaller live share is emptied
  std::uint64_t disk_free_min = 1ull << 30; ///< below it publishing is refused
  std::uint64_t tail_bytes_max = 64u << 20; ///< newest entries kept in memory, all partitions
  milliseconds request_timeout{30'000};     ///< of one write or read
  std::uint64_t history_bytes = automatic_bytes; ///< automatic: two fifths of the disk
  milliseconds erase_interval{43'200'000};       ///< between rewrites without deleted messages

  /// Of the newest journal, which stays even when nothing needs it.
  [[nodiscard]] std::uint64_t dead_tail_bytes() const {
    return history_bytes == automatic_bytes ? 1U << 30U : history_bytes;
  }
};

struct delivery_limits {
  milliseconds lease{30'000}; ///< default of a new group, as the next five
  std::uint64_t attempts_max = 16;
  milliseconds delay{1'000};
  double factor = 2.0;
  milliseconds delay_max{300'000};
  double jitter = 0.1;
  std::uint64_t settled_ranges_max = 100'000;  ///< per group and partition; beyond: held back
  std::uint64_t waiting_max = 1'000'000;       ///< messages with attempts, per group and partition
  std::uint64_t timed_max = 200'000;           ///< messages published with a time, per partition
  std::uint64_t behind_max = 200'000;          ///< behind another of their key, likewise
  std::uint64_t keys_max = 100'000;            ///< idle keys whose consumer is remembered, likewise
  std::uint64_t groups_max = 1'000;            ///< per partition
  std::uint64_t consumers_max = 10'000;        ///< per group and partition
  std::uint64_t reason_bytes_max = 1'024;      ///< of a nack; longer ones are cut, marked by '…'
  std::uint64_t credit_messages_max = 100'000; ///< of one consumer
  std::uint64_t credit_bytes_max = 256u << 20;
  milliseconds lease_max{24 * 3'600'000};
  /// How long messages that a seek skipped unread can come back.
  milliseconds skipped_kept{24 * 3'600'000};
  /// Of skipped messages, per group and partition; beyond: refused.
  std::uint64_t skipped_ranges_max = 100'000;
  milliseconds stuck_after{600'000}; ///< nothing settled for so long: an alarm; 0: never
  /// This many more than at the last look: an alarm; 0: never.
  std::uint64_t dead_letters_alarm = 1;
  std::uint64_t filter_ahead_max = 10'000; ///< matching messages that wait, per group and partition
  std::uint64_t undecided_max = 10'000;    ///< prepared messages without a decision, per partition
  std::uint64_t rolled_back_ranges_max = 100'000; ///< per partition; beyond: prepares are refused
  milliseconds undecided_alarm_after{300'000};    ///< 0: never
  std::uint64_t ranked_max = 1'000'000;           ///< sorted by priority, per group and partition
};

struct producer_limits {
  std::uint64_t producers_max = 10'000;     ///< per partition; beyond: new names are refused
  std::uint64_t remembered_batches = 1'024; ///< per producer and partition
  milliseconds age_max{7 * 24 * 3'600'000}; ///< unused for so long: forgotten, unless chosen
  std::uint64_t request_keys_max = 100'000; ///< remembered per partition: `Idempotency-Key`
};

struct partition_limits {
  std::uint64_t topics_max = 10'000;
  std::uint64_t partitions_max = 10'000;       ///< of one topic
  std::uint64_t partitions_total_max = 50'000; ///< of one node
  std::uint64_t waiting_max = 100'000;         ///< requests of one partition not yet committed
  std::uint64_t checkpoint_bytes = 64u << 20;  ///< log written since the last checkpoint
  milliseconds checkpoint_interval{10'000};
  milliseconds retention_interval{60'000}; ///< between two retention checks
  milliseconds audit_interval{600'000};    ///< between two automatic audits; 0: none
};

struct supervision_limits {
  /// Failures of a child in the next span; beyond: the parent fails.
  std::uint64_t restarts_max = 5;
  milliseconds restarts_within{60'000}; ///< the span in which failures are counted
  std::uint64_t restarts_alarm = 2;     ///< beyond so many of one part in that span: an alarm
};

struct extension_limits {
  milliseconds interceptor_timeout{1'000}; ///< for one batch; then it is refused, to be repeated
  milliseconds redelivery_timeout{1'000};  ///< for one failed message; then by the group's policy
  milliseconds listener_timeout{5'000};    ///< of a listener, for one alarm or dead letter
  std::uint64_t waiting_max = 1'000;       ///< events that wait for one listener
};

/// Per user and node, unless the user's record has its own limits; 0: no limit.
struct user_limits {
  std::uint64_t connections_max = 0;
  std::uint64_t partitions_max = 0; ///< of the topics that the user manages, in the whole cluster
  std::uint64_t publish_bytes_max = 0; ///< a second
  std::uint64_t deliver_bytes_max = 0; ///< likewise
};

struct amqp_limits {
  std::uint64_t channels_max = 2'047; ///< of one connection
  std::uint64_t frame_max = 131'072;  ///< bytes of one frame
  milliseconds heartbeat{60'000};     ///< offered to clients, in whole seconds; 0: none
  std::uint64_t exchanges_max = 10'000;
  std::uint64_t bindings_max = 100'000;
  milliseconds confirm_timeout{30'000};         ///< of a publish, or of another call to a queue
  milliseconds consumer_timeout{1'800'000};     ///< from a delivery to its acknowledgement
  milliseconds fail_for{3'600'000};             ///< of a queue without `x-delivery-limit`
  std::uint64_t exclusive_bytes_max = 1u << 30; ///< of the queues in one node's memory
};

/// Of a cluster.
inline constexpr std::size_t amqp_vhosts_max = 1'000, amqp_policies_max = 1'000;

struct kafka_limits {
  std::uint64_t partitions = 1;      ///< of a new topic, unless the client says; likewise the next
  milliseconds retain_age{0};        ///< 0: off
  milliseconds group_expiry{0};      ///< of a group without members and commits; 0: never
  milliseconds rebalance_delay{500}; ///< for further members to join an empty group
  std::uint64_t request_bytes_max = 32u << 20;
  std::uint64_t batch_records_max = 200'000;
  std::uint64_t fetch_bytes_max = 16u << 20;
  milliseconds fetch_wait_max{30'000};
  std::uint64_t members_max = 1'000; ///< of one group
  std::uint64_t groups_max = 10'000;
  milliseconds group_grace{604'800'000}; ///< of a group without members and a commit; 0: none
  milliseconds transaction_timeout_max{3'600'000};
};

struct trash_limits {
  milliseconds keep{86'400'000};              ///< 0: there is no trash
  std::uint64_t bytes_max = 0;                ///< of one node; 0: a tenth of its disk
  std::uint64_t dead_letters_max = 1'000'000; ///< likewise
};

struct memory_limits {
  /// Of all caches and buffers together (config/memory_plan.hpp); 0: half of what the process may
  /// use.
  std::uint64_t bytes_max = 0;
};
/// `memory.bytes-max` has room for at least so many of the largest batch.
inline constexpr std::uint64_t memory_batches_least = 16;

struct limits {
  net_limits net;
  http_limits http;
  storage_limits storage;
  delivery_limits delivery;
  producer_limits producers;
  partition_limits partitions;
  link_limits links;
  supervision_limits supervision;
  extension_limits extensions;
  user_limits users{};
  amqp_limits amqp{};
  memory_limits memory{};
  kafka_limits kafka{};
  trash_limits trash{};
};

/// A limit's value: a count, a span of time, or a factor.
using limit_value = std::variant<std::uint64_t, milliseconds, double>;
/// Finds the member that a key stands for; its type is the limit's type.
using limit_member =
    std::variant<std::uint64_t& (*)(limits&), milliseconds& (*)(limits&), double& (*)(limits&)>;

/// Whether people are told before a limit bites.
enum class limit_alarm : std::uint8_t {
  /// A resource of the node fills: `limit-near`, at four fifths (actors/rules/alarms/near_limit).
  near,
  each,     ///< every step towards the limit raises an alarm of its own
  answered, ///< the limit bounds one peer's requests: that peer gets an error code
  none,     ///< the limit refuses nothing: it says how the work is done
  memory,   ///< `memory-full`, as soon as one publisher is held back
};

/// One line of the page of limits. The default is what `limits{}` holds.
struct limit_key {
  std::string_view key;  ///< `net.message-bytes-max`: group and member, dashes for underscores
  std::string_view unit; ///< `bytes`, `messages`, `milliseconds`, …
  limit_member member;
  limit_value low; ///< the allowed range, both ends allowed; same type as the member
  limit_value high;
  std::string_view bounds; ///< one sentence: what it bounds
  std::string_view at_end; ///< one sentence: what happens there, by error code or alarm
  limit_alarm alarm;

  [[nodiscard]] limit_value read(const limits& from) const;
  /// @pre `value` has the member's type; it may lie out of range (tests drive limits to their ends)
  void write(limits& to, limit_value value) const;
  [[nodiscard]] bool in_range(const limit_value& value) const;
};

/// Every limit, group by group, in the order of the structs above.
[[nodiscard]] std::span<const limit_key> limit_keys();
/// One sentence for people: the alarm that comes before the limit, or why there is none.
[[nodiscard]] std::string_view to_text(limit_alarm what);
/// Null when there is no such limit.
[[nodiscard]] const limit_key* find_limit(std::string_view key);

/// The limits, with the sizes that are at their defaults made to fit the others. They rise to hold
/// a size that was raised. The largest batch and message fall, to 4 MiB and 1 MiB at the least, to
/// fit a buffer that was lowered. What does not fit then is for `find_conflict`.
[[nodiscard]] limits with_dependent_sizes(const limits& configured);

/// Two limits, each in its range, that contradict each other.
struct limit_conflict {
  std::string_view key;
  std::string_view other;
  std::string detail; ///< one sentence: both values, and what must hold between them
};
/// The first contradiction, if there is one.
[[nodiscard]] std::optional<limit_conflict> find_conflict(const limits& values);

/// As in a configuration file: `1048576`, `30s`, `500ms`, `2.0`.
[[nodiscard]] std::string to_string(const limit_value& value);

} // namespace waybill
