// What a partition's committed entries amount to: groups, producers, retention. This state is the
// same on every replica, and checkpoints hold it. Leader and follower apply entries by the same
// call, so a follower can lead at once. Pure. Source: docs/internals/replication.md ("Follower").
#pragma once

#include "actors/rules/books_marks.hpp"
#include "actors/rules/delivery/groups_state.hpp"
#include "actors/rules/delivery/producers.hpp"
#include "actors/rules/delivery/request_keys.hpp"
#include "actors/rules/delivery/retention.hpp"
#include "actors/rules/delivery/sequence_table.hpp"
#include "actors/rules/delivery/timed_waits.hpp"
#include "actors/rules/replication/replica_calls.hpp"
#include "config/limits.hpp"
#include "storage/model/entry.hpp"
#include "storage/store.hpp"

#include <cstddef>
#include <map>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace waybill {

/// What the leader that has appended an entry knows of it, so that nothing is read twice. Whoever
/// does not know it comes to the same state.
struct own_entry {
  proposal_number proposal{};          ///< that its record was; 0: none of this leader's
  std::optional<hash128> batch_hash{}; ///< by which a repeat is known; none: the batch is read
  std::uint32_t timed = 0;             ///< messages in that batch that came with a time
  std::uint32_t timed_counted = 0;     ///< of those, how many count against `delivery.timed-max`
};

/// What an entry was, and has changed.
struct applied_entry {
  /// Of a decision, only the part that took effect.
  std::variant<std::monostate, delivery_record, group_record, retention_record, transfer_record,
               decision_record>
      record{};
  shared_bytes batch{}; ///< of its messages, as it came; inside the entry's body where it can be
  letter_changes letters{}; ///< dead letters that come and go, for the store, in order
  /// Those that it has ended or left in doubt, as they were.
  std::map<log_index, transfer_state> transfers{};
  /// Of the group that goes on from another place, or is purged; none: there is no such group.
  std::optional<group_counts> before_seek{};
  /// Of the state before this entry, where all replicas make one.
  std::optional<books_mark> mark{};
  /// Unsettled messages that retention or the removal of a group has taken, for each group. Also
  /// those that were kept for a first group, and that it starts behind.
  std::uint64_t unread = 0;
  std::uint64_t expired_transactions = 0; ///< undecided messages that retention has rolled back
  letter_changes pages{};     ///< new pages of rollbacks, which the store takes as dead letters
  bool has_compacted = false; ///< it is a piece, and not void
};

/// The messages and dead letters that a replica keeps by this checkpoint.
[[nodiscard]] std::uint64_t held_by(const checkpoint& of);

class replicated_state {
public:
  static constexpr std::size_t epochs_max = 1'000; ///< that are remembered, the newest
  static constexpr milliseconds full_disk_interval{10'000};

  replicated_state(const limits& bounds, const partition_snapshot& from, milliseconds now);

  /// The next committed entry. @pre it follows `at()`, and its hash was checked
  /// @param listener the leader's half of the delivery state; a follower has none
  applied_entry apply(const entry& e, const own_entry& known, groups_listener* listener);

  /// The last entry applied.
  [[nodiscard]] const log_position& at() const noexcept { return at_; }
  /// After the last message applied.
  [[nodiscard]] message_offset next_offset() const noexcept { return next_offset_; }
  /// Where each epoch began to write, the newest `epochs_max`.
  [[nodiscard]] const std::vector<epoch_begin>& epochs() const noexcept { return epochs_; }
  /// Messages committed since the partition began.
  [[nodiscard]] std::uint64_t confirmed() const noexcept { return confirmed_.count; }

  [[nodiscard]] wall_time last_stamp() const noexcept { return last_stamp_; }

  /// Retention, or a request, has dropped all earlier messages.
  [[nodiscard]] message_offset dropped_below() const noexcept { return dropped_below_; }

  /// Read-only: `apply` alone changes the groups.
  [[nodiscard]] const groups_state& groups() const noexcept { return groups_; }
  [[nodiscard]] const growth_state& growth() const noexcept { return growth_; }
  [[nodiscard]] producers& senders() noexcept { return senders_; }
  [[nodiscard]] request_keys& requests() noexcept { return requests_; }
  [[nodiscard]] sequence_table& sequences() noexcept { return sequences_; }
  [[nodiscard]] retention& keeper() noexcept { return keeper_; }

  /// An estimate of the memory for producers and idempotency keys, also in a checkpoint.
  [[nodiscard]] std::uint64_t producer_bytes() const;

  /// So old a message will be when the time comes that it waits for, the most of those that wait.
  /// The first question looks at all of them.
  [[nodiscard]] milliseconds longest_wait();

  [[nodiscard]] partition_snapshot snapshot() const;
  /// When a checkpoint is due, perhaps long since; none: the last one says it all.
  [[nodiscard]] std::optional<milliseconds> next_checkpoint() const;
  /// Likewise on a full disk, where only a checkpoint frees what was settled: never later than
  /// `full_disk_interval` after the last one.
  [[nodiscard]] std::optional<milliseconds> next_checkpoint_on_full_disk() const;
  /// With the offsets that some group may still need, and those in the trash.
  [[nodiscard]] checkpoint make_checkpoint(milliseconds now);
  /// The checkpoint that was made last found no room, so another one is due after the interval.
  void checkpoint_refused() noexcept { ++bytes_since_checkpoint_; }
  /// Makes a checkpoint due, because only a checkpoint frees space.
  void hurry_checkpoint() noexcept { bytes_since_checkpoint_ += bounds_.checkpoint_bytes; }

private:
  [[nodiscard]] std::size_t transaction_names() const;
  void note_epoch(const entry& e);
  [[nodiscard]] std::optional<books_mark> mark_before(const entry& e) const;
  void apply_messages(const entry& e, const own_entry& known, groups_listener* listener,
                      applied_entry& into);
  void apply_retention(const entry& e, groups_listener* listener, applied_entry& into);
  void apply_decision(const entry& e, groups_listener* listener, applied_entry& into);
  void apply_opening(const entry& e);
  void apply_growth(const entry& e);
  void apply_delivery(const entry& e, groups_listener* listener, applied_entry& into);
  void apply_group(const entry& e, groups_listener* listener, applied_entry& into);
  void apply_redrive(const entry& e, applied_entry& into);
  void apply_transfer(const entry& e, applied_entry& into);

  partition_limits bounds_;
  groups_state groups_;
  producers senders_;
  request_keys requests_;
  sequence_table sequences_;
  retention keeper_;
  growth_state growth_;
  std::optional<timed_waits> waits_; ///< none: nobody has asked yet
  log_position at_;
  message_offset next_offset_, dropped_below_;
  wall_time last_stamp_{};
  tally confirmed_;
  bool has_sums_ = true;
  std::vector<epoch_begin> epochs_;
  milliseconds checkpointed_at_;
  std::uint64_t bytes_since_checkpoint_ = 0;
};

} // namespace waybill
