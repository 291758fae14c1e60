// Keeps a copy equal to its leader's log, one epoch after the other, and applies what is committed.
// Pure: the product and the simulation run this class, each with its own hosts.
// Source: docs/internals/replication.md ("Follower").
#pragma once

#include "actors/rules/replication/follower_log.hpp"
#include "actors/rules/replication/hosts.hpp"
#include "actors/rules/replication/replicated_state.hpp"
#include "actors/rules/replication/stored_log.hpp"

#include <optional>
#include <string>

namespace waybill {

class follower_host {
public:
  /// To the leader that was followed last.
  virtual void answer(const replica_answer& answer) = 0;
  virtual void applied(const entry& e, const applied_entry& changes) = 0;
  /// The disk has what `follower::await` asked for under this number.
  virtual void has_caught_up(std::uint64_t number) = 0;
  /// Calls `follower::tick` after that time.
  virtual void wake_after(milliseconds span) = 0;
  /// The follower's last call. @param why `damaged`: the copy cannot go on; `disk_full`: it can
  /// later
  virtual void end(const failure& why) = 0;

protected:
  ~follower_host() = default;
};

struct follower_terms {
  partition_id partition;
  std::string topic; ///< for people
  replica_name self;
  durability confirms = durability::replicated;
  std::uint64_t replay_bytes = replication_pace{}.replay_bytes;
};

class follower {
public:
  /// The hosts and `bounds` outlive the follower.
  follower(follower_terms terms, const limits& bounds, disk_host& disk, follower_host& host)
      : terms_{std::move(terms)}, bounds_{bounds}, disk_{disk}, host_{host} {}
  follower(const follower&) = delete;
  follower& operator=(const follower&) = delete;

  // ---- Events, from the host
  /// Promises the epoch on the disk, and then answers where the log stands.
  /// @errors `not_leader`: a higher epoch was promised; those of the disk
  void follow(const follow_wish& wish, answer_to<replica_stand> answer, const moment& now);
  void replicate(const replication& message, const moment& now);
  /// Asks for `has_caught_up` once the disk has the leader's log up to `committed`.
  /// @param number not 0
  void await(log_index committed, std::uint64_t number);
  /// A leader's checkpoint is about to replace the copy, and the follower takes nothing more.
  /// @param up_to the checkpoint's state; null: it is not known
  /// @errors `not_allowed`: the copy has all that the checkpoint stands for, and stays
  [[nodiscard]] result<void> make_way(const partition_snapshot* up_to, const moment& now);
  void tick(const moment& now);

  // ---- Questions
  /// Null: no leader was followed yet, or a checkpoint replaces the copy.
  [[nodiscard]] const replicated_state* state() const {
    return state_ && !is_replaced_ ? &*state_ : nullptr;
  }
  [[nodiscard]] const follower_log& log() const noexcept { return log_; }
  [[nodiscard]] const follower_terms& terms() const noexcept { return terms_; }
  /// The partition, for people.
  [[nodiscard]] std::string subject() const;

private:
  friend struct planted_mistakes; // defined by the simulation alone

  void promised(const follow_wish& wish, const result<recovered_partition>& found,
                const answer_to<replica_stand>& answer);
  [[nodiscard]] std::uint64_t held_on_full_disk(const recovered_partition& found) const;
  [[nodiscard]] bool is_making_room(const replication& message);
  [[nodiscard]] entry_reader reader() const;
  void answer(const replication& to, replica_answer::kind kind, const log_position& at);
  void take(const replication& message, entries came, const follower_log::verdict& verdict);
  void tell_if_caught_up();
  [[nodiscard]] bool may_be_confirmed(epoch written) const;
  void apply();
  void apply(const entry& e);
  void read_to_apply();
  void checkpoint_if_due();
  void checkpointed(const result<void>& written);
  void wake_later();

  follower_terms terms_;
  const limits& bounds_;
  disk_host& disk_;
  follower_host& host_;
  event_time time_;

  follower_log log_;
  stored_log stored_;
  std::optional<replicated_state> state_;
  epoch forced_;              ///< the newest epoch whose leader a person made
  std::size_t promising_ = 0; ///< epochs on their way to the disk: no message is taken meanwhile
  bool is_reading_ = false, is_checkpointing_ = false, is_woken_ = false, is_replaced_ = false;
  bool must_make_room_ = false; ///< it began on a full disk, and has written no checkpoint yet
  log_index awaited_;
  std::uint64_t awaited_as_ = 0; ///< 0: nothing is awaited
};

} // namespace waybill
