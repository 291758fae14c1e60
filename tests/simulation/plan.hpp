// What a history is made of: how many take part, and how often what goes wrong. Drawn from a seed;
// when a history fails, simpler plans are tried, so that what is left is what matters.
#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::simulation {

using std::chrono::milliseconds;

inline constexpr std::size_t nodes_max = 4;

/// What goes wrong, or is done by people, now and then.
enum class trouble : std::uint8_t {
  crash,            ///< a node's process ends at any step, its machine's power with it
  power_cut,        ///< all of them at once
  pause,            ///< a process stands still for a while
  cut,              ///< a link is cut, one way or both
  wipe,             ///< a disk is empty
  damage,           ///< something that was synced is not what it was
  failing_sync,     ///< a sync fails: the node ends, and nobody knows what is on its disk
  slow_disk,        ///< syncs take long
  full_disk,        ///< below the minimum of free space
  coordinator_away, ///< nobody reaches it
  wrong_news,       ///< a process that lives is taken for gone, or the other way round
  clock_jump,       ///< a node's wall clock
  move,             ///< other nodes shall have the replicas
  hand_over,        ///< a leader's node stops, and a follower takes the partition
  seek,             ///< a group goes on from another place
  group_churn,      ///< a group is deleted, and comes again
  redrive,          ///< dead letters are sent back, or purged
  retention,        ///< the topic keeps messages, or drops them by size
  policy,           ///< a group redelivers otherwise
  transfer,         ///< dead letters go to a second partition
  force,            ///< a person makes a replica the leader while all other nodes are down
  filter,           ///< a group gets another filter, or none
  trash,            ///< an item is restored or emptied, or records are deleted
  count_
};
constexpr auto troubles = static_cast<std::size_t>(trouble::count_);
[[nodiscard]] std::string_view to_string(trouble what);

/// A mistake that is planted to show that the search would find it.
enum class mistake : std::uint8_t {
  none,
  confirms_before_sync,      ///< a leader counts what its own disk has not got yet
  commits_at_majority,       ///< of the in-sync set
  commits_with_small_set,    ///< below `min_in_sync`
  forgets_its_promise,       ///< the epoch is not on disk when the answer goes out
  answers_before_sync,       ///< a follower does
  ignores_previous,          ///< a follower does not look at the entry before
  truncates_committed,       ///< what lies behind a message is dropped, however old that is
  keeps_name_when_wiped,     ///< an empty disk, and a member still
  forgets_producers,         ///< a new leader takes a repeat of its forerunner's batches as new
  acks_before_commit,        ///< an ack is answered when it is proposed
  buries_apart,              ///< a dead letter is not in the entry that settles its message
  takes_silence_for_refusal, ///< of a compare-and-set without an answer
  counts_addition_late,      ///< when the record has it, not before it is proposed
  stops_counting_removed,    ///< when the removal is proposed, not when it is settled
  resumes_epoch,             ///< after a restart, because the record names it
  forgets_attempts,          ///< a new leader begins to count anew
  answers_end_of_log,     ///< instead of the message's last entry; and the index alone is believed
  replaces_whole_copies,  ///< by a leader's checkpoint, although the replica has all of it
  claims_without_asking,  ///< although its log may have been cut short since it answered for it
  flags_first_attempts,   ///< as first deliveries, whatever happened to the message before
  takes_by_credit,        ///< a take grants a credit of one, which stays
  closes_by_count,        ///< by what is committed, although messages are appended
  denies_pending_batches, ///< a leader that ends answers them with "not applied"
  last_decision_wins,     ///< a leader takes a decision that opposes an earlier one
  seek_reopens_rollback,  ///< like any other settled message
  takes_any_first_sequence, ///< of a Kafka producer that the partition has never seen
  reads_position_unchecked, ///< without proof that the leader still leads
  counts_held_as_waiting,   ///< a new leader drops what is beyond a length limit at once
  reclaims_trash,           ///< a checkpoint does not list the trash as needed
  fills_without_trash,      ///< a new replica does not get the dead letters of the trash
  trash_fills_disk,         ///< nothing is ever evicted
  trusts_outdated_settings, ///< a leader is not told that its settings are in doubt
  history_from_publish,     ///< whenever the messages were settled
  forgets_settlement_times, ///< a new leader takes all settled messages for long settled
  planner_takes_owed,       ///< a cut of history frees its generations whole
  restores_closed,          ///< the restore of a topic does not undo the closing of its deletion
  keeps_leased_ready,       ///< a message is in two states
  forgets_delayed,          ///< a message is in no state
  count_
};
[[nodiscard]] std::string_view to_string(mistake what);

struct plan {
  std::uint64_t seed = 0;
  mistake planted = mistake::none;
  std::uint32_t nodes = 3, replicas = 3, min_in_sync = 2;
  std::uint32_t producers = 2, groups = 2, consumers = 2; ///< of each group
  bool ordered = false;                                   ///< the first group
  milliseconds troubled{1'200};                           ///< so long things go wrong
  milliseconds between{60};                               ///< from one trouble to the next, about
  std::uint32_t lost = 0, late = 0, twice = 0;            ///< of a thousand messages
  std::uint32_t failing =
      200; ///< of a thousand deliveries, those that end otherwise than by an ack
  std::array<std::uint32_t, troubles> weights{}; ///< how often, against each other
  std::uint32_t taking = 0; ///< of a thousand subscriptions, those that get messages on request
  bool closes = false;      ///< the troubles go on while a person closes the partition, if empty
  /// Some nodes have a disk that so many bytes fill, and nobody ever makes room on it. 0: none has.
  std::uint32_t small_disk_bytes = 0;
  std::uint32_t small_disk_nodes = 0; ///< one bit for each, node 1 first
  bool filters = false;               ///< messages have headers, and groups have filters
  bool broadcast = false;             ///< two instances come and go, each with an expiring group
  std::uint32_t prepared = 0;         ///< of a thousand batches
  bool limits = false;                ///< groups have length limits
  bool priorities = false;            ///< messages and consumers have priorities
  bool single_active = false;         ///< groups have a single active consumer, most of the time
  bool kafka = false;                 ///< an idempotent producer, and a group that commits offsets
  milliseconds history{};             ///< the topic's period at first; 0: it has none
  std::uint32_t history_bytes = 0;    ///< on each node; 0: only the disk bounds it
  milliseconds finalized{};           ///< when the first node has cluster version 12
  bool copies = false;                ///< the last group claims nothing
  bool deletes = false; ///< amid the troubles the topic goes to the trash, and is restored

  /// A mistake that does not concern the trash must be found by the check that is meant for it.
  [[nodiscard]] bool checks_trash() const {
    return planted == mistake::none || planted >= mistake::reclaims_trash;
  }
};

[[nodiscard]] plan draw_plan(std::uint64_t seed, mistake planted = mistake::none);
/// A line for people.
[[nodiscard]] std::string to_text(const plan& p);
/// Each lacks one thing that this one has, the largest first.
[[nodiscard]] std::vector<plan> simpler_than(const plan& p);

} // namespace waybill::simulation
