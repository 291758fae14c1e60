// A follower's promises, writes and checkpoints.
#include "actors/rules/replication/follower.hpp"

#include "actors/rules/replication/sure_copy.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/entries_codec.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

std::string follower::subject() const {
  return partition_text(terms_.topic, terms_.partition.number);
}

entry_reader follower::reader() const {
  return [this](log_index index) { return disk_.data().entry_at(terms_.partition, index); };
}

// ---- A leader -----------------------------------------------------------------------------------

void follower::follow(const follow_wish& wish, answer_to<replica_stand> answer, const moment& now) {
  time_.set(now);
  if (wish.leading < log_.promised())
    return answer(failure{ec::not_leader, "a higher epoch of " + subject() + " was promised"});
  ++promising_;
  disk_.promise(wish.leading, time_.on_answer([this, wish, answer = std::move(answer)](
                                                  const result<recovered_partition>& found) {
    WAYBILL_ASSERT(promising_ > 0); // each promise is answered once
    --promising_;
    promised(wish, found, answer);
  }));
}

void follower::promised(const follow_wish& wish, const result<recovered_partition>& found,
                        const answer_to<replica_stand>& answer) {
  if (!found) {
    answer(found.error());
    if (found.error().code == ec::unknown_partition)
      host_.end(found.error()); // half a checkpoint is no copy: another one is begun
    return;
  }
  if (found->damage) {
    answer(*found->damage);
    return host_.end(*found->damage);
  }
  if (!state_) {
    state_.emplace(bounds_, found->checkpointed.value_or(partition_snapshot{}), time_.steady());
    disk_.rewind_letters(); // they may stem from entries that this log lacks
    must_make_room_ = disk_.is_full();
  }
  forced_ = wish.forced;
  log_.begin(wish.leading, found->last, state_->at());
  answer(replica_stand{terms_.self, log_.end(), state_->at(), held_on_full_disk(*found)});
}

/// One at least on a full disk, which the leader learns by that.
std::uint64_t follower::held_on_full_disk(const recovered_partition& found) const {
  if (!disk_.is_full())
    return 0;
  const auto newest = disk_.data().newest_checkpoint(terms_.partition);
  auto held = found.next_offset.value;
  if (newest && *newest)
    held = held - std::min((*newest)->state.next_offset.value, held) + held_by(**newest);
  return std::max<std::uint64_t>(held, 1);
}

void follower::answer(const replication& to, replica_answer::kind kind, const log_position& at) {
  host_.answer({kind, terms_.self, to.leading, to.stream, at, state_->at(), log_.promised(),
                disk_.is_full(), disk_.is_nearly_full()});
}

void follower::replicate(const replication& message, const moment& now) {
  time_.set(now);
  if (!state() || promising_ > 0)
    return; // the leader's next call finds where the logs match
  auto came = decode_entries_in_place(message.entries, message.count);
  if (!came)
    return answer(message, replica_answer::kind::earlier, log_.end()); // the leader sends it again
  const auto verdict =
      log_.judge({message.leading, message.previous, message.committed, *came}, reader());
  if (verdict.unreadable)
    host_.end(*verdict.unreadable);
  else if (!verdict.accepted)
    answer(message, verdict.answer, verdict.at);
  else if (is_making_room(message))
    answer(message, replica_answer::kind::earlier, log_.end()); // the leader sends it again
  else
    take(message, *std::move(came), verdict);
}

/// An entry that finds no room ends the follower. So one that begins on a full disk first writes a
/// checkpoint of what its log has: nothing in its generations can be dropped without one.
/// @pre the log has `message.previous`
bool follower::is_making_room(const replication& message) {
  if (!must_make_room_)
    return false;
  log_.commit(std::min(message.committed, message.previous.index));
  apply();
  must_make_room_ = must_make_room_ && (is_reading_ || is_checkpointing_);
  return must_make_room_;
}

/// Entries that the log has already are answered like new ones: only after a sync has covered them.
void follower::take(const replication& message, entries came,
                    const follower_log::verdict& verdict) {
  const auto drop_after = verdict.accepted->drop_after;
  if (drop_after) {
    const log_index first{drop_after->value + 1};
    WAYBILL_ASSERT(first > state_->at().index); // an applied entry is never dropped
    const auto there = log_.position_at(first, reader());
    if (may_be_confirmed(there ? there->written : epoch{}))
      disk_.list_lost({terms_.partition, terms_.topic, first, {}});
  }
  came = log_.take(*verdict.accepted, std::move(came), message.committed);
  const auto written = [this, to = replication{message.leading, message.stream, {}, {}, 0, {}},
                        kind = verdict.answer, at = verdict.at](const result<log_index>& end) {
    if (!end && end.error().code != ec::not_leader)
      host_.end(end.error());
    if (!end)
      return;
    answer(to, kind, at);
    stored_.covers(to.leading, at);
    tell_if_caught_up();
  };
  disk_.replicate({terms_.partition, message.leading, drop_after, std::move(came)},
                  time_.on_answer(written));
  apply();
}

/// Whether a producer may hold a receipt for an entry that the partition's log lacks. The leader of
/// a `local` topic confirms what it has alone, and a leader by force may lack what was confirmed.
bool follower::may_be_confirmed(epoch written) const {
  return terms_.confirms == durability::local || written < forced_;
}

void follower::await(log_index committed, std::uint64_t number) {
  WAYBILL_ASSERT(number != 0);
  awaited_ = committed;
  awaited_as_ = number;
  tell_if_caught_up();
}

void follower::tell_if_caught_up() {
  if (awaited_as_ != 0 && has_all(stored_.at(), log_.promised(), awaited_))
    host_.has_caught_up(std::exchange(awaited_as_, 0));
}

result<void> follower::make_way(const partition_snapshot* up_to, const moment& now) {
  time_.set(now);
  // A late checkpoint must not replace the copy of a member, whose log others rely on.
  if (up_to && state_ && log_.has(up_to->at, reader())) {
    log_.commit(up_to->at.index);
    apply(); // the leader then finds where the logs match
    return failure{ec::not_allowed,
                   "this replica already has everything that the checkpoint covers"};
  }
  is_replaced_ = true;
  if (up_to && may_be_confirmed(log_.end().written))
    disk_.list_lost({terms_.partition, terms_.topic, log_index{1}, up_to->epochs});
  return {};
}

// ---- What is committed --------------------------------------------------------------------------

void follower::apply() {
  while (log_.has_more_to_apply()) {
    const auto next = log_.next_to_apply();
    if (!next)
      return read_to_apply();
    apply(*next);
  }
  checkpoint_if_due();
}

void follower::apply(const entry& e) {
  auto changes = state_->apply(e, {}, nullptr);
  host_.applied(e, changes);
  if (!changes.letters.empty())
    disk_.write_letters(std::move(changes.letters));
  if (!changes.pages.empty())
    disk_.write_letters(std::move(changes.pages));
}

/// Entries from before this follower began are on the disk alone.
void follower::read_to_apply() {
  if (std::exchange(is_reading_, true))
    return;
  const auto read = [this](const result<entry_list>& piece) {
    is_reading_ = false;
    if (is_replaced_)
      return;
    if (!piece && piece.error().code == ec::damaged)
      return host_.end(piece.error());
    if (!piece)
      return wake_later(); // the reader is being started again
    const auto found = log_.to_apply_of(**piece);
    if (found.empty())
      return host_.end({ec::damaged, subject() + " has no entry at index " +
                                         std::to_string(state_->at().index.value + 1)});
    for (const auto& e : found)
      apply(e);
    apply();
  };
  disk_.read(log_index{state_->at().index.value + 1}, terms_.replay_bytes, time_.on_answer(read));
}

void follower::checkpoint_if_due() {
  const auto due =
      disk_.is_full() ? state_->next_checkpoint_on_full_disk() : state_->next_checkpoint();
  if (is_checkpointing_ || !due)
    return;
  // The answer to a promise may say that applied entries have found no room on the disk.
  if (promising_ > 0 || (*due > time_.steady() && !must_make_room_))
    return wake_later();
  is_checkpointing_ = true;
  disk_.write_checkpoint(
      state_->make_checkpoint(time_.steady()),
      time_.on_answer([this](const result<void>& written) { checkpointed(written); }));
}

void follower::checkpointed(const result<void>& written) {
  is_checkpointing_ = must_make_room_ = false;
  if (!written && written.error().code != ec::disk_full)
    return host_.end(written.error());
  if (!written) // the old checkpoint remains
    state_->checkpoint_refused();
  if (state_->next_checkpoint())
    wake_later();
}

void follower::wake_later() {
  if (!std::exchange(is_woken_, true))
    host_.wake_after(
        std::min(bounds_.partitions.checkpoint_interval, replicated_state::full_disk_interval));
}

void follower::tick(const moment& now) {
  time_.set(now);
  is_woken_ = false;
  if (state())
    apply();
}

} // namespace waybill
