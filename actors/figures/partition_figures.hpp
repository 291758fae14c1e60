// The figures that a leader reports about its partition: plain values. Counters run from the start
// of the leadership.
#pragma once

#include "actors/figures/histogram.hpp"
#include "storage/model/records.hpp"
#include "storage/model/types.hpp"

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace waybill {

/// By `failed_because`, whose numbers begin with 1.
using counts_by_reason = std::array<std::uint64_t, 7>;
inline constexpr std::array<std::string_view, 7> reason_names{
    "nack", "lease-expired", "disconnected", "leader-changed", "expired", "filter", "overflow"};
[[nodiscard]] constexpr std::size_t place_of(failed_because why) noexcept {
  return static_cast<std::size_t>(why) - 1;
}

/// What producers have sent.
struct topic_counters {
  std::uint64_t messages = 0, bytes = 0; ///< committed; bytes as they are kept
  std::uint64_t batches = 0;             ///< committed
  std::uint64_t repeated = 0;            ///< batches that came again, and were not taken twice
  std::uint64_t prepared = 0, committed = 0, rolled_back = 0; ///< transactional messages
  std::uint64_t expired = 0;   ///< those that retention has rolled back
  std::uint64_t conflicts = 0; ///< commits of messages that were rolled back
  std::uint64_t groups_expired = 0;
  topic_counters& operator+=(const topic_counters& other) noexcept;
};

/// How long things took.
struct leader_durations {
  quick_histogram own_disk;  ///< each entry, until the leader's disk had it
  quick_histogram committed; ///< and until it was committed
  slow_histogram delivered;  ///< each message, from then until a group first got it
  slow_histogram settled;    ///< and until that group's acknowledgement was committed
  leader_durations& operator+=(const leader_durations& other) noexcept;
};

struct group_counters {
  std::uint64_t first = 0, again = 0; ///< deliveries
  std::uint64_t acknowledged = 0;
  std::uint64_t redriven = 0, purged = 0; ///< dead letters
  counts_by_reason failed{};              ///< deliveries
  counts_by_reason dead{};                ///< messages that became dead letters
  std::uint64_t filtered = 0;
  std::uint64_t refused = 0; ///< by the length limit
  group_counters& operator+=(const group_counters& other) noexcept;
};

/// A group's current state: in one partition, or summed over several.
struct group_figures {
  group_counters counted;
  std::uint64_t ready = 0, leased = 0, delayed = 0;
  std::uint64_t dead_held = 0;
  std::uint64_t on_their_way = 0, in_doubt = 0; ///< redrives to other partitions
  std::uint64_t consumers = 0;
  std::uint64_t held_back = 0; ///< partitions in which it gets nothing new
  wall_time oldest{}; ///< when the oldest due message was published; the clock's epoch: none is due
  group_figures& operator+=(const group_figures& other) noexcept;
};

/// Limits that a leader sees fill, as keys of the configuration.
inline constexpr std::array<std::string_view, 10> leader_limits{
    "partitions.waiting-max",      "delivery.groups-max",    "producers.producers-max",
    "delivery.timed-max",          "delivery.undecided-max", "delivery.rolled-back-ranges-max",
    "delivery.settled-ranges-max", "delivery.waiting-max",   "delivery.behind-max",
    "delivery.consumers-max"};

struct audited_partition;
struct partition_view;

/// The last audit of one replica.
struct books_check {
  std::string node;
  wall_time at{};
  std::shared_ptr<const audited_partition> books{}; ///< null: they could not be read
  std::string why_unread{};
};
using books_checks = std::vector<books_check>;

/// A consumer that has unacknowledged messages of a partition, or is silent.
struct lease_holder {
  std::string group, name;
  std::uint64_t unacked = 0;
  wall_time since{}; ///< when it got the message with the lowest offset
  bool is_silent = false;
};

/// A stretch of a log.
struct log_volume {
  std::uint64_t messages = 0, bytes = 0;
};

struct partition_figures {
  std::string topic;
  /// Without what only the store knows: `first` is `next`, and `held` counts dropped messages too.
  /// Null: the leader has told nothing yet.
  std::shared_ptr<const partition_view> view;
  std::chrono::milliseconds told{}; ///< by the steady clock
  topic_counters counted;
  leader_durations took;
  std::vector<std::pair<std::string, group_figures>> groups; ///< by name
  bool is_under_replicated = false;
  bool is_at_minimum = false; ///< the partition waits if one more replica fails
  bool is_waiting = false;    ///< it confirms nothing now
  /// For each other replica: its node, and the entries that it lacks.
  std::vector<std::pair<std::string, std::uint64_t>> behind;
  /// For limits of a group: the fullest group.
  std::array<std::uint64_t, leader_limits.size()> fill{};
  std::vector<lease_holder> holders{};
  /// All that was ever published, split at the first of retention's marks.
  log_volume unmarked{}, marked{};

  /// The size of the newest `messages`. The store counts no bytes by partition, so this is exact
  /// only until some message has been deleted.
  [[nodiscard]] std::uint64_t bytes_of_newest(std::uint64_t messages) const noexcept;
};

} // namespace waybill
