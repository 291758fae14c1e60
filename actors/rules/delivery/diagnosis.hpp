// Explains why a group does not settle the messages of one partition. A finding names the stuck
// messages, the time, the consumers, and a remedy. Pure. Source: docs/consuming.md.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"
#include "actors/rules/delivery/group_watch.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// Messages that failed for the same reason. Reasons that differ only in numbers count as the same.
struct repeated_failure {
  failed_because why = failed_because::nack;
  std::string reason; ///< of the first message
  std::uint64_t messages = 0;
  message_offset first;
  std::uint32_t attempts = 0; ///< of the first message, so far
  wall_time next{};           ///< when the first message comes again
};

/// A leader's facts about a group in its partition.
struct group_facts {
  std::string topic;
  std::uint32_t partition = 0;
  group_view state; ///< with the group's name
  wall_time now{};
  std::string waits_for{};               ///< a sentence on why the partition confirms nothing
  std::optional<message_offset> first{}; ///< the first unsettled message that is due
  std::vector<consumer_view> consumers{};
  std::vector<repeated_failure> failures{}; ///< the most frequent first
  std::optional<message_offset> next_delayed{};
  wall_time delayed_until{};         ///< of `next_delayed`
  std::vector<std::string> passed{}; ///< exceeded limits that hold the group back
  std::optional<pace_watch::pace> pace{};
  std::optional<message_offset> fetch_stops_at{}; ///< a delayed or undecided message
  std::optional<std::uint32_t> gate_partition{};  ///< as in `closed_gate`, like the next
  std::optional<message_offset> gate_message{};
  std::optional<message_offset> first_undecided{};
  wall_time undecided_since{};     ///< of `first_undecided`
  milliseconds without_settling{}; ///< how long messages have been due, and none was settled
};

/// The result of a diagnosis, in words for people.
struct finding {
  enum class cause : std::uint8_t {
    nothing = 1, ///< nothing is stuck
    no_leader,
    waits_for_replicas,
    no_consumer,
    consumers_hold, ///< and settle nothing
    fails,          ///< with one reason, again and again
    behind_key,     ///< behind a message of their key
    waits_for_time,
    held_back,            ///< by a limit
    slow,                 ///< more messages arrive than are settled, or there is a backlog
    waits_for_transaction ///< `first` is its message. Since cluster version 12
  };
  cause why = cause::nothing;
  std::string says;           ///< sentences
  std::string command{};      ///< a command to type; empty: none
  std::uint64_t messages = 0; ///< the messages concerned
  std::optional<message_offset> first{};
  wall_time since{};
  std::vector<consumer_view> consumers{}; ///< those concerned; at most `consumers_told`
};
inline constexpr std::size_t consumers_told = 10;

/// The first reason that fits.
[[nodiscard]] finding diagnose(const group_facts& of);
/// For a partition without a leader. `why`: a sentence, or empty.
[[nodiscard]] finding diagnose_leaderless(const std::string& topic, std::uint32_t partition,
                                          const std::string& why);
/// @param attempts of the unsettled messages
[[nodiscard]] std::vector<repeated_failure>
failures_by_reason(const std::map<message_offset, attempts_state>& attempts);
/// Stable words: `no-leader`, `fails`, …
[[nodiscard]] std::string_view to_string(finding::cause why) noexcept;

} // namespace waybill
