// The replicated half of one group in one partition: settled messages, failed attempts, dead
// letters, and the counts. Only committed entries change it, so it is the same on every replica.
// Pure. Source: docs/internals/delivery.md, docs/internals/audit.md.
#pragma once

#include "actors/rules/delivery/groups_state.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/records.hpp"
#include "storage/model/types.hpp"

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace waybill {

/// Whether a change took effect. A change comes too late if its message is settled, or its attempt
/// is recorded already. It then changes nothing, on every replica alike.
enum class effect : std::uint8_t { none, changed };

/// Invariants:
/// - `settled` holds every offset below the start.
/// - `attempts` names only unsettled messages.
/// - arrived + reopened = acked + for_others + dead + skipped + dropped_unread + filtered +
///   rolled_back + compacted + unsettled. Redriven and purged letters are part of `dead`.
/// - A dead letter that a transfer locks is held, and no other transfer locks it.
/// - Messages that a seek skipped and that may come back are settled.
class group {
public:
  /// A new group. It does not get `settled_by_all`, which may be dropped, nor messages `addressed`
  /// to other groups.
  /// @param next the partition's next offset; everything below it is in the log
  group(const group_record& created, const offset_set& settled_by_all,
        std::span<const addressed_range> addressed, message_offset next);
  explicit group(const group_snapshot& from);
  [[nodiscard]] group_snapshot snapshot() const;

  /// A group that turns to the kind `offsets` gets its floor as its position.
  void set_policy(const group_policy& policy);
  void set_position(group_position position) { position_ = std::move(position); }
  /// From now on the group counts the messages up to `next` as arrived, so that a batch costs the
  /// same with any number of groups. @param next the partition's next offset; it outlives this
  void follow(const message_offset& next);
  /// Settles messages that have just arrived for another group.
  void pass_over(offset_range messages);
  /// @returns the number of newly settled messages
  std::uint64_t ack(offset_range range);
  /// Settles undecided messages. If a seek had skipped them, none brings them back.
  void roll_back(offset_range range);
  /// Settles offsets whose messages compaction has removed.
  void pass_compacted(offset_range range) { counts_.compacted += settle(range); }
  effect start(const attempt_started& what);
  effect fail(const attempt_failed& what);
  effect bury(const dead_letter& what);
  /// Reopens the settled messages of `rest`, except `may_be_gone`, messages for other groups, and
  /// held dead letters. @param rest ends with the log @returns those messages, ascending
  std::vector<offset_range> reopen(offset_range rest, const offset_set& may_be_gone,
                                   std::span<const addressed_range> addressed);
  /// As `reopen`. A group of the kind `offsets` then continues at its floor.
  std::vector<offset_range> go_back(offset_range rest, const offset_set& may_be_gone,
                                    std::span<const addressed_range> addressed);
  /// Dead letters return from the trash, unless their messages are to be delivered anyway.
  void hold_again(offset_range dead_letters, wall_time now);
  /// No seek of this group brings these purged messages back, until `unhide`.
  void hide(offset_range range) { purged_.add(range); }
  void unhide(offset_range range) { purged_.remove(range); }
  [[nodiscard]] const offset_set& hidden() const noexcept { return purged_; }
  /// No seek of this group brings these skipped messages back.
  void forget_skipped(offset_range range);
  /// Gives up the skipped messages that were kept until `due` or earlier: they no longer come back.
  void let_go(wall_time due);
  /// A person has noted that this many messages were dropped unread.
  void saw_dropped(std::uint64_t many);
  enum class fate : std::uint8_t { redriven, purged };
  /// @returns the dead letters that were held and not locked by a transfer
  std::vector<message_offset> release(std::span<const message_offset> dead_letters, fate what);
  /// A transfer that begins locks all its dead letters. If one is not held or is locked already,
  /// none is locked and the transfer does not exist. A transfer that goes on or ends must exist.
  /// @param at the index of the record's entry
  /// @returns the dead letters that leave
  std::vector<message_offset> apply(const transfer_record& r, log_index at);

  [[nodiscard]] const std::string& name() const noexcept { return name_; }
  [[nodiscard]] const group_policy& policy() const noexcept { return policy_; }
  [[nodiscard]] const group_position& position() const noexcept { return position_; }
  /// Whether it has a position that is an offset.
  [[nodiscard]] bool has_started() const;
  [[nodiscard]] message_offset start_offset() const noexcept { return start_; }
  [[nodiscard]] message_offset floor() const { return settled_.floor(); }
  [[nodiscard]] const offset_set& settled() const noexcept { return settled_; }
  /// Ranges of settled messages above the floor.
  [[nodiscard]] std::uint64_t settled_ranges() const;
  /// Messages settled by a seek that skipped them, by the time until which a seek back reopens
  /// them.
  [[nodiscard]] const std::map<wall_time, offset_set>& skipped() const noexcept { return skipped_; }
  [[nodiscard]] std::uint64_t skipped_ranges() const;
  /// Whether the message is settled, and no seek of this group brings it back.
  [[nodiscard]] bool is_done_with(message_offset offset) const;
  /// The lowest offset for which `is_done_with` is false.
  [[nodiscard]] message_offset first_needed() const;
  /// A digest of the counts, and of how many messages are settled, failed, held and in transfer.
  /// Equal wherever the same records were applied. `has_sums`: as in `partition_snapshot`.
  [[nodiscard]] std::uint64_t digest(bool has_sums) const;
  [[nodiscard]] const std::map<message_offset, attempts_state>& attempts() const noexcept {
    return attempts_;
  }
  [[nodiscard]] group_counts counts() const;
  /// When each died.
  [[nodiscard]] const std::map<message_offset, wall_time>& deaths() const noexcept {
    return dead_letters_;
  }
  [[nodiscard]] std::uint64_t dead_held() const noexcept { return dead_letters_.size(); }
  [[nodiscard]] std::vector<offset_range> dead_letter_ranges() const;
  [[nodiscard]] bool holds_letter(message_offset offset) const {
    return dead_letters_.contains(offset);
  }
  /// By the index of the entry that began them.
  [[nodiscard]] const std::map<log_index, transfer_state>& transfers() const noexcept {
    return transfers_;
  }
  /// The number of transfers of which nobody knows whether they arrived.
  [[nodiscard]] std::uint64_t in_doubt() const;
  /// The messages before `end` that the group may still get, now or after a seek, without
  /// `in_hand`.
  [[nodiscard]] offset_set purgeable(message_offset end,
                                     std::span<const offset_range> in_hand) const;
  /// Messages below `next` that are not settled.
  [[nodiscard]] std::uint64_t unsettled(message_offset next) const;
  /// The members of `some` before `end` that are not settled.
  [[nodiscard]] offset_set unsettled_of(const offset_set& some, message_offset end) const;

private:
  friend struct planted_mistakes;      // of the simulation
  friend struct groups_state::content; // whose `discard` is the only way to this one
  /// Settles messages without an acknowledgement, and counts them by their cause.
  /// @param kept_until of a seek: see `skipped` @param released gets the messages that this changes
  void discard(offset_range range, discard_cause cause, wall_time kept_until,
               std::vector<offset_range>& released);
  /// @returns the newly settled messages
  tally settle(offset_range range);
  tally& count_of(discard_cause cause);
  void begin(const transfer_state& what, log_index at);
  std::string name_;
  group_policy policy_;
  message_offset start_;
  offset_set settled_;
  std::map<message_offset, attempts_state> attempts_;
  std::map<message_offset, wall_time> dead_letters_;
  std::map<log_index, transfer_state> transfers_;
  std::set<message_offset> locked_; ///< the dead letters of all transfers
  std::map<wall_time, offset_set> skipped_;
  offset_set purged_;
  group_counts counts_; ///< `arrived` ends at `counted_to_`
  message_offset counted_to_;
  const message_offset* log_end_ = nullptr;
  group_position position_;
};

/// Kafka's clients may commit a negative number, to read it back. It settles nothing.
[[nodiscard]] constexpr bool is_negative(message_offset position) {
  return static_cast<std::int64_t>(position.value) < 0;
}

/// Whether such a discard also takes the messages that a seek has skipped.
[[nodiscard]] bool takes_skipped(discard_cause cause);

/// Whether a message becomes a dead letter when this delivery has failed. Only a consumer's failure
/// ends the time of `fail_for`, so other callers leave `failing_for` out.
[[nodiscard]] bool is_last_attempt(const group_policy& policy, std::uint32_t attempt,
                                   milliseconds failing_for = {});

/// How long a message waits after its failed delivery number `attempt`: the policy's delay, grown,
/// bounded, and then varied both ways by the jitter. `random`: 0 .. 1; 0.5 means no jitter.
/// Beyond the policy's attempts it is at least a second.
[[nodiscard]] milliseconds delay_after(const group_policy& policy, std::uint32_t attempt,
                                       double random);

/// Until when messages that a seek skips now can come back: at least `least` from now. Rounded up,
/// so that the messages of many seeks are let go together.
[[nodiscard]] wall_time skipped_until(wall_time now, milliseconds least);

/// `text`, cut to `bytes_max` bytes between two characters; a text that was cut ends in '…'.
[[nodiscard]] std::string cut_reason(std::string text, std::size_t bytes_max);

} // namespace waybill
