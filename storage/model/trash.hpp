// Why unacknowledged messages are discarded, and what is said about those in the trash. Plain
// values. Source: docs/trash.md.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// The numbers are on disk.
enum class discard_cause : std::uint8_t {
  none = 0, ///< the record is older than the trash, or discards nothing
  seek = 1,
  purge = 2,
  dead_letter_purge = 3,
  delete_records = 4, ///< Kafka's DeleteRecords
  group_deleted = 5,
  retention = 6,
  time_to_live = 7,
  length_limit = 8,
  group_expired = 9,
  filter = 10,
  start_at_end = 11,     ///< a Kafka group's first commit lies beyond records that nobody fetched
  unfetched_commit = 12, ///< a later commit does
  /// Before cluster version 12, which has history: a commit of records that it may not have read.
  unverified_commit = 13,
  rejected = 14 ///< by a consumer of a queue that has no dead-letter exchange
};

/// The cause's stable name, for JSON and metrics: `dead-letter-purge`.
[[nodiscard]] std::string_view cause_name(discard_cause cause);

/// Routine causes come from settings and from clients' defaults, and discard all day long. Their
/// items give way first.
[[nodiscard]] constexpr bool is_routine(discard_cause cause) {
  using enum discard_cause;
  return cause == time_to_live || cause == length_limit || cause >= group_expired;
}

/// Nobody asked for a deletion, so a seek back and a new group get these messages too.
[[nodiscard]] constexpr bool is_seekable(discard_cause cause) {
  return cause >= discard_cause::filter && cause <= discard_cause::unverified_commit;
}

/// What a request says about the messages that it discards.
struct discard_options {
  std::string user{};        ///< who asks; empty: no login was needed
  bool is_permanent = false; ///< they do not go to the trash
  /// Set if the node itself discards, because of `setting`. Otherwise the request is the cause.
  discard_cause cause = discard_cause::none;
  std::string setting{};
};

/// What a record says about the messages that it discards.
struct discard_terms {
  discard_cause cause = discard_cause::none;
  std::string authority{}; ///< the user or the setting
  wall_time at{};
  wall_time until{};  ///< when they leave the trash; the clock's epoch: they do not enter it
  bool joins = false; ///< they may join an item with the same group, cause, authority and `until`
  /// No person has asked for it, so the item gives way before any that a person has caused.
  bool is_automatic = false;
  friend bool operator==(const discard_terms&, const discard_terms&) = default;
};

/// Why an item has left the trash. The numbers are on disk.
enum class trash_exit : std::uint8_t {
  expired = 0,
  restored = 1, ///< by a restore, or a seek back
  emptied = 2,  ///< by `trash empty`, or a permanent discard
  evicted = 3,  ///< a node needed the disk space
  limit = 4,    ///< the partition's trash had too many items or ranges
  replaced = 5  ///< its messages were rolled back, or moved to a later item
};
[[nodiscard]] std::string_view exit_name(trash_exit why);

/// An item that has left the trash, as remembered for error messages.
struct ended_item {
  std::uint64_t id = 0;
  std::string group{};
  discard_cause cause = discard_cause::none;
  trash_exit why = trash_exit::expired;
  wall_time at{};
  std::string user{}; ///< who emptied or restored it
  friend bool operator==(const ended_item&, const ended_item&) = default;
};

/// An item of one partition's trash, without its offsets.
struct trash_entry {
  std::uint64_t id = 0; ///< counted from 1 in each partition
  std::string group{};  ///< empty: no group had the messages
  discard_cause cause = discard_cause::none;
  std::string authority{};
  std::uint64_t messages = 0;
  std::uint64_t dead_letters = 0; ///< beside `messages`
  std::uint64_t bytes = 0;        ///< an estimate
  offset_range offsets{};         ///< all of them lie in this range
  wall_time discarded{};          ///< the last of them
  wall_time until{};
  bool is_exact = true; ///< else a restore may also bring messages that were acknowledged
};

/// An item of one of a node's replicas, as of its newest checkpoint. `item.bytes` is the disk space
/// that the item alone keeps from being reclaimed.
struct trash_usage {
  partition_id partition{};
  trash_entry item{};
  std::uint64_t letter_bytes = 0; ///< the part of `item.bytes` that dead letters take
};

/// A deleted topic waits in the trash under this name.
[[nodiscard]] std::string trash_topic_name(topic_id id);
[[nodiscard]] bool is_trash_topic_name(std::string_view name);

/// Why a topic is in the trash, and what it held then.
struct topic_deletion {
  std::string cause{"topic-deleted"};
  std::string by{};             ///< the user; empty: the node, or a client without a login
  std::string queue{}, vhost{}; ///< for people; empty: it was no AMQP queue
  std::string definitions{};    ///< the records of that queue and of its bindings, a line each
  // The partition supervisor fills in the rest.
  std::string name{}; ///< that the topic had
  wall_time at{};
  std::uint64_t messages = 0, dead_letters = 0;
  std::uint64_t bytes = 0; ///< of one replica of each partition; an estimate
};

} // namespace waybill
