// Why a group does not settle the messages of one partition: what is stuck, since when, with whom,
// and what to do. Pure. Source: docs/design.md, section 6.
#pragma once

#include "actors/rules/alarms/group_watch.hpp"
#include "actors/rules/delivery/delivery.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// Messages that have failed, for the same reason: numbers in it are taken as one.
struct repeated_failure {
  failed_because why = failed_because::nack;
  std::string reason; ///< of the first message
  std::uint64_t messages = 0;
  message_offset first;
  std::uint32_t attempts = 0; ///< of that one, so far
  wall_time next{};           ///< when that one comes again
};

/// What a leader knows of a group in its partition.
struct group_facts {
  std::string topic;
  std::uint32_t partition = 0;
  group_view state; ///< with the group's name
  wall_time now{};
  std::string waits_for{};               ///< the partition confirms nothing: why, as a sentence
  std::optional<message_offset> first{}; ///< that is not settled, and due
  std::vector<consumer_view> consumers{};
  std::vector<repeated_failure> failures{}; ///< the most frequent first
  std::optional<message_offset> next_delayed{};
  wall_time delayed_until{};         ///< that one
  std::vector<std::string> passed{}; ///< limits that hold it back
  std::optional<pace_watch::pace> pace{};
};

/// What was found, in words for people.
struct finding {
  enum class cause : std::uint8_t {
    nothing = 1, ///< all goes its way
    no_leader,
    waits_for_replicas,
    no_consumer,
    consumers_hold, ///< and settle nothing
    fails,          ///< with one reason, again and again
    behind_key,     ///< behind a message of their key
    waits_for_time,
    held_back, ///< by a limit
    slow       ///< more comes than is settled, or there was much
  };
  cause why = cause::nothing;
  std::string says;           ///< sentences
  std::string command{};      ///< what to type; empty: nothing
  std::uint64_t messages = 0; ///< that it is about
  std::optional<message_offset> first{};
  wall_time since{};
  std::vector<consumer_view> consumers{}; ///< that it is about, `consumers_told` at the most
};
inline constexpr std::size_t consumers_told = 10;

/// The first reason that fits.
[[nodiscard]] finding diagnose(const group_facts& of);
/// Of a partition that nobody leads. `why`: a sentence, or nothing.
[[nodiscard]] finding diagnose_leaderless(const std::string& topic, std::uint32_t partition,
                                          const std::string& why);
/// `attempts`: of messages that are not settled.
[[nodiscard]] std::vector<repeated_failure>
failures_by_reason(const std::map<message_offset, attempts_state>& attempts);
/// Stable words: `no-leader`, `fails`, …
[[nodiscard]] std::string_view to_string(finding::cause why) noexcept;

} // namespace waybill
