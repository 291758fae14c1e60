// Groups, their policies and positions, as administrative calls take and return them.
#pragma once

#include "storage/model/types.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;

/// By the numbers of `group_kind`.
inline constexpr std::array<std::string_view, 2> group_kind_names{"leases", "offsets"};

/// Absent: unchanged, or the default.
struct policy_change {
  std::optional<milliseconds> lease, delay, delay_max;
  std::optional<std::uint32_t> attempts_max;
  std::optional<double> factor, jitter;
  /// One message of each key at a time, in order, and a key's messages to one consumer.
  std::optional<bool> ordered;
  /// Only messages that match this expression are delivered (docs/filters.md). Empty: all.
  std::optional<std::string> filter{};
  /// The group is deleted, with its messages and dead letters, after this long without a consumer.
  /// 0: never.
  std::optional<milliseconds> expires{};
  /// Limits on the messages that wait in each partition, and on the bytes of their bodies. 0 is a
  /// limit; `no_length_limit` removes one. In an answer, absent means no limit.
  std::optional<std::uint64_t> max_length{}, max_bytes{};
  std::optional<overflow_mode> overflow{};
  /// Higher priorities, up to this one, are delivered first (`priority_header`). 0: none.
  std::optional<std::uint32_t> priorities{};
  /// Only one consumer at a time gets the messages of a partition.
  std::optional<bool> single_active{};
  /// After `attempts_max`, a message is retried about once a second until it has failed so long.
  std::optional<milliseconds> fail_for{};
  /// Kafka's clients turn a group to `offsets`. Other consumers need `leases`.
  std::optional<group_kind> kind{};
  /// The other settings, by their names in definitions: `claims_nothing`. The values are `true`,
  /// `false`, or whole numbers; durations are in milliseconds.
  std::map<std::string, std::string> further{};
  friend bool operator==(const policy_change&, const policy_change&) = default;
};
struct group_partition_info {
  std::uint32_t partition = 0;
  message_offset start, floor;
  std::uint64_t ready = 0, leased = 0, delayed = 0, acked = 0, dead = 0;
  std::uint32_t consumers = 0, settled_ranges = 0;
  std::uint64_t behind = 0; ///< of `ready`: behind a message of the same key (an ordered group)
  std::uint64_t dropped_unread = 0; ///< by the topic's retention, ever
  std::uint64_t dropped_seen = 0;   ///< of `dropped_unread`: those that a person has seen
  std::uint64_t skipped = 0;     ///< skipped unread by seeks; they return if the group seeks back
  wall_time skipped_until{};     ///< from then on the first skipped messages cannot return
  std::uint64_t filtered = 0;    ///< settled because they did not match the filter, ever
  std::uint64_t undecided = 0;   ///< prepared messages: neither ready, leased nor delayed
  std::uint64_t rolled_back = 0; ///< ever
  std::uint64_t unexamined = 0;  ///< of `ready`: the filter has not seen them yet
  /// Where Kafka's consumers continue; none: they have not committed an offset.
  std::optional<message_offset> committed{};
  std::uint64_t skipped_ever = 0; ///< by seeks and purges, also those that have come back
  std::uint64_t reopened = 0;     ///< no longer settled after seeks backwards, ever
};
struct group_info {
  std::string name;
  policy_change policy; ///< all present, but for limits that the group does not have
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

} // namespace waybill
