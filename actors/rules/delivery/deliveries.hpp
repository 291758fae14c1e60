// The leader's half of a partition's delivery state: consumers, leases, credit, and what is
// proposed and not committed. It reads the replicated half and cannot change it. Pure.
// Source: docs/internals/delivery.md.
//
// A leader drives it in turns:
//   1. Events come in: consumers join, settle and leave, time passes, entries commit.
//   2. `propose` answers what must become an entry. The leader fills in the messages of dead
//      letters, and appends it.
//   3. `deliver` answers what may be sent now, within credit. A due `tick` comes first, or a
//   message
//      could go out in the moment in which it expires.
// A message is in one place: ready, leased, waiting for its time, in a proposal, or settled.
#pragma once

#include "actors/rules/delivery/groups_state.hpp"

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace waybill {

class arrival_times;
class body_sizes;

/// A dead letter takes its message's size twice on the disk. So on a full disk the message waits
/// instead, and is delivered to nobody; only its failed attempt is recorded.
enum class burials : std::uint8_t { proposed, postponed };

class deliveries {
public:
  /// No consumer holds anything. A delivery that `state` records as begun counts as failed
  /// (`leader_changed`) at the first `propose`.
  /// @param state outlives this @param last_stamp of the newest entry that `state` has applied
  deliveries(const groups_state& state, wall_time last_stamp);
  ~deliveries();
  deliveries(deliveries&&) noexcept;
  deliveries& operator=(deliveries&&) noexcept;

  /// The listener for the next committed entry. Every entry must be applied with one.
  /// @param own the proposal that the entry's record was, if this leader proposed it; else 0
  [[nodiscard]] groups_listener* listener(const moment& now, proposal_number own = {});
  /// The latest time that this was told. An entry with an earlier stamp would make retries wait
  /// longer under the next leader.
  [[nodiscard]] wall_time latest() const;
  /// `latest` is at least that from now on.
  void advance(wall_time to);
  /// Has all messages with times. Whoever needs the age of others notes them.
  [[nodiscard]] arrival_times& arrivals() const;

  // ---- Consumers
  /// A second join of the same group sets name and credit.
  /// @errors `unknown_group`, `limit_reached` (consumers, credit), `bad_argument` (the consumer is
  /// in another group)
  [[nodiscard]] result<void> join(const std::string& group, consumer_id who, std::string name,
                                  std::uint32_t credit_messages, std::uint64_t credit_bytes);
  /// Credit is cut to what a consumer may have. An unknown consumer changes nothing.
  void set_credit(consumer_id who, std::uint32_t messages, std::uint64_t bytes);
  /// A consumer that takes gets the next ready message, whatever its credit, and then takes no
  /// more. @pre the consumer has joined, for this and for `may_get_soon`
  void set_taking(consumer_id who, taking now);
  /// The consumer gets messages only while no higher one has room. @pre it has joined
  void set_priority(consumer_id who, std::int32_t priority);
  /// A client times its extensions by the lease that it was told, so a shorter policy must not
  /// apply to it. @pre it has joined
  void set_lease_min(consumer_id who, milliseconds lease);
  /// After `deliver`: whether a message for the consumer may only wait for a read, a commit or the
  /// group's filter.
  [[nodiscard]] bool may_get_soon(consumer_id who) const;
  /// @param random 0 .. 1, for the jitter of messages that a vanished consumer held
  void leave(consumer_id who, leaving how, const moment& now, double random = 0.5);
  /// Leases that ran out since the last call. Their consumers must be told: deliveries still on
  /// their way are void, and the consumer is to give a sign of life.
  [[nodiscard]] std::vector<lapsed_leases> take_lapsed();
  /// Consumers whose group was removed since the last call. They hold nothing any more.
  [[nodiscard]] std::vector<consumer_id> take_ended();

  // ---- Settling
  [[nodiscard]] settling ack(consumer_id who, std::span<const offset_range> ranges);
  /// Ends the leases for a transaction. The caller appends the hold of those that were not lost.
  /// @pre the consumer has joined, and `may_propose`
  [[nodiscard]] settling hold(consumer_id who, std::span<const offset_range> ranges);
  /// Whether a transaction holds acks or a position of the group.
  [[nodiscard]] bool has_holds(std::string_view group) const;
  /// @param delay none: by the group's policy @param reason cut to `reason_bytes_max`, marked by
  /// '…'
  [[nodiscard]] settling nack(consumer_id who, message_offset offset,
                              std::optional<milliseconds> delay, std::string reason,
                              const moment& now, double random,
                              after_failure then = after_failure::again);
  /// Leases run for `lease` from now (0: the group's; at most `lease_max`).
  [[nodiscard]] settling extend(consumer_id who, std::span<const offset_range> ranges,
                                milliseconds lease, const moment& now);
  /// As `extend`, and the leases go to `to`. It joins with the name of `who`, and without credit.
  /// @pre `who` has joined, and `to` has not @errors `limit_reached` (consumers)
  [[nodiscard]] result<settling> lend(consumer_id who, std::span<const offset_range> ranges,
                                      consumer_id to, milliseconds lease, const moment& now);
  /// @param attempt of the deliveries that are meant; 0: any. After a lease has expired, the
  /// consumer may hold the message again without knowing it yet. That lease stays, and is reported
  /// as lost.
  [[nodiscard]] settling give_back(consumer_id who, std::span<const offset_range> ranges,
                                   std::uint32_t attempt = 0);
  /// Notes, for people, that the consumer has acknowledged a message or failed at one.
  void worked(consumer_id who, wall_time now);
  /// None: this consumer does not hold the message.
  [[nodiscard]] std::optional<held_message> held(consumer_id who, message_offset offset) const;
  [[nodiscard]] std::vector<offset_range> held_by(consumer_id who) const;

  // ---- A turn
  /// Leases that ran out fail, and delayed messages become ready. A consumer whose lease ran out
  /// gets nothing until its next settling call, even an empty one. @param random 0 .. 1, for jitter
  void tick(const moment& now, double random);
  /// When `tick` has something to do next; none: never.
  [[nodiscard]] std::optional<milliseconds> next_tick() const;
  /// This leader has appended the record. A seek or a purge stops proposals until it is applied. A
  /// purge also stops its group's deliveries, so that no consumer holds what it takes.
  void appended(const group_record& r);
  /// This leader has appended the record that closes the partition.
  [[nodiscard]] bool is_closing() const;
  /// False while a seek or a purge is not applied: a proposal could reach a message that the seek
  /// opens again. A proposal that came out earlier waits as well.
  [[nodiscard]] bool may_propose() const;
  /// Applies the groups' filters to at most `most` messages, with or without consumers. A group
  /// with a filter delivers only what was examined, and the next `propose` settles what does not
  /// match. Nothing happens before the first `propose`. Messages that are not found go to `wanted`.
  /// @returns how many it has examined; `most`: call again in the next turn
  std::size_t examine(const moment& now, const filter_lookup& look, std::size_t most,
                      const gap_lookup& gap_end = std::identity{});
  /// Only an ordered group heeds it. @pre the group exists
  void set_gate(std::string_view group, gate_state now);
  /// After `examine`: in each group with priorities, looks up at most `most` ready messages. Those
  /// that are not found go to `wanted`. @returns whether to call again in the next turn
  [[nodiscard]] bool rank(const moment& now, const priority_lookup& look, std::size_t most);
  /// The oldest changes that must be committed, in a record of bounded size; none: there are none,
  /// or it may not propose. The first call takes over from earlier leaders, and nothing is
  /// delivered before it. @pre the entries of earlier epochs are applied
  [[nodiscard]] std::optional<proposal> propose(const moment& now, double random,
                                                burials letters = burials::proposed);
  /// At most `most` messages that may go out now, by group, priority and offset. A consumer that
  /// holds nothing gets one message whatever its size. A redelivery comes out only after its
  /// `attempt_started` is committed.
  [[nodiscard]] std::vector<delivery_order> deliver(const moment& now, const message_lookup& look,
                                                    std::size_t most);
  /// Messages that `deliver` did not find since the last call: they must be read.
  [[nodiscard]] std::vector<message_offset> wanted();

  // ---- Length limits. A group that does not exist is empty.
  [[nodiscard]] group_length backlog_of(std::string_view group, const body_sizes& sizes) const;
  /// After `deliver`, for `overflow_mode::dead_letter`: the oldest messages beyond the limit are to
  /// become dead letters. @returns how many
  std::uint64_t drop_oldest(std::string_view group, const body_sizes& sizes);
  /// Likewise these messages, which have just arrived.
  void overflow(std::string_view group, offset_range messages);
  /// Prepares the dead letters of expired and dropped messages that are in memory. Their sizes are
  /// known, so far more fit a proposal than `propose` alone puts there.
  void bury_loaded(const moment& now, const message_lookup& look);

  // ---- For people and for the books. None or empty: there is no such group.
  [[nodiscard]] std::vector<group_view> views() const;
  [[nodiscard]] std::vector<group_view> views(std::span<const std::string> groups) const;
  /// Ascending. The others are Kafka's, and cost the leader no work.
  [[nodiscard]] std::vector<std::string> active_groups() const;
  [[nodiscard]] std::vector<out_view> out() const;
  /// @pre the message is in the log
  [[nodiscard]] std::vector<standing> standings_of(message_offset offset) const;
  /// What a purge of the messages before `before` would take.
  [[nodiscard]] std::optional<purge_effect> purge_of(std::string_view group,
                                                     message_offset before) const;
  /// Without `unused_for`, which the leader fills in.
  [[nodiscard]] std::optional<group_count> count_of(std::string_view group) const;
  /// Whether the group holds dead letters, or has messages that are about to become some.
  [[nodiscard]] bool has_letters(std::string_view group) const;
  /// The group of a consumer. @pre it has joined
  [[nodiscard]] const std::string& group_of(consumer_id who) const;
  [[nodiscard]] std::optional<group_fill> fill_of(std::string_view group) const;
  [[nodiscard]] std::vector<consumer_view> consumers_of(std::string_view group,
                                                        const moment& now) const;
  /// As `dispatch::holder_views`.
  [[nodiscard]] std::vector<consumer_view> holders_of(std::string_view group) const;
  /// The message whose time comes next, and when.
  [[nodiscard]] std::optional<std::pair<message_offset, wall_time>>
  next_delayed(std::string_view group, const moment& now) const;
  /// The names of the limits that hold the group back.
  [[nodiscard]] std::vector<std::string> passed_limits(std::string_view group) const;

  /// For tests: it reads the whole state. @returns the first violation, as a sentence
  [[nodiscard]] std::optional<std::string> check_invariants() const;

private:
  friend struct planted_mistakes; // of the simulation
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
