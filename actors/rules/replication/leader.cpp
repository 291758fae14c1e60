// A leader's beginning, its log, and its end.
#include "actors/rules/replication/leader.hpp"

#include "actors/rules/delivery/arrival_times.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

leader::leader(leader_terms terms, const limits& bounds, hosts with, std::function<void()> turn)
    : terms_{std::move(terms)}, bounds_{bounds}, disk_{with.disk},
      coordinator_{with.coordinator}, host_{with.own}, turn_{std::move(turn)} {
  WAYBILL_ASSERT(contains(in_sync_.set().known().in_sync, terms_.self));
}

std::string leader::subject() const {
  return partition_text(terms_.topic, terms_.partition.number);
}

// ---- The beginning ------------------------------------------------------------------------------

/// The order is claim, promise on disk, first entry.
void leader::start(const moment& now) {
  time_.set(now);
  disk_.promise(leading(), time_.on_answer([this](const result<recovered_partition>& found) {
    if (!found)
      step_down(found.error());
    else if (const auto loss = loss_in(*found))
      step_down(*loss);
    else
      begin(*found);
  }));
}

std::optional<failure> leader::loss_in(const recovered_partition& found) const {
  if (found.damage)
    return failure{ec::damaged, found.damage->detail};
  if (found.last.index >= terms_.committed.index)
    return std::nullopt;
  return failure{ec::damaged, subject() + ": this replica has lost at least entries " +
                                  std::to_string(found.last.index.value + 1) + " to " +
                                  std::to_string(terms_.committed.index.value) +
                                  ", which were committed: messages from offset " +
                                  std::to_string(found.next_offset.value) + " on"};
}

void leader::begin(const recovered_partition& found) {
  const partition_snapshot empty;
  const auto& checkpointed = found.checkpointed ? *found.checkpointed : empty;
  // The former follower's state is as good as a checkpoint, and newer.
  const auto applied = std::exchange(terms_.applied, nullptr);
  const bool is_newer = applied && applied->at.index >= checkpointed.at.index &&
                        applied->at.index <= found.last.index;
  log_.emplace(terms_.partition, leading(), found);
  state_.emplace(bounds_, is_newer ? *applied : checkpointed, time_.steady());
  if (!is_newer) // the letters may stem from entries that this log lacks
    disk_.rewind_letters();
  leases_.emplace(state_->groups(), state_->last_stamp());
  if (const auto there = position_at(terms_.committed.index); there && *there != terms_.committed)
    return step_down({ec::damaged, "entry " + std::to_string(terms_.committed.index.value) +
                                       " of " + subject() + " is not the one that was committed"});
  commits_.emplace(commit_rule::options{.min_in_sync = terms_.min_in_sync,
                                        .leading = leading(),
                                        .self = terms_.self,
                                        .in_sync = in_sync_.set().known().in_sync,
                                        .start = log_index{found.last.index.value + 1},
                                        .committed = state_->at().index});
  tell(&leader_observer::begun);
  followers_.take_replicas(in_sync_.record());
  in_sync_.look();
  look_soon(); // a node that never shows up brings no news
  append(entry_kind::epoch_start, 0, shared_bytes{std::string{epoch_start_body}});
}

/// The epoch's start is on every member's disk, so all entries before it are committed.
void leader::replay() {
  if (state_->at().index.value + 1 == commits_->start().value) {
    phase_ = phase::leading;
    tell(&leader_observer::leads);
    return commit();
  }
  disk_.read(log_index{state_->at().index.value + 1}, pace().replay_bytes,
             time_.on_answer([this](const result<entry_list>& piece) {
               if (piece)
                 take_replayed(**piece);
               else
                 step_down(piece.error());
             }));
}

void leader::take_replayed(const entries& piece) {
  if (piece.empty())
    return step_down({ec::damaged, subject() + " has no entry at index " +
                                       std::to_string(state_->at().index.value + 1)});
  for (const auto& e : piece) {
    if (e.index.value != state_->at().index.value + 1 || e.previous != state_->at().hash)
      return step_down({ec::damaged, subject() + " has a gap or a broken chain after index " +
                                         std::to_string(state_->at().index.value)});
    apply(e, {});
    if (e.index.value + 1 == commits_->start().value)
      break;
  }
  replay();
}

// ---- The log ------------------------------------------------------------------------------------

wall_time leader::stamp() const { return std::max(time_.wall(), leases_->latest()); }

message_offset leader::held_for(milliseconds duration) const {
  if (stamp() == time_.wall())
    return {};
  leases_->arrivals().note(state_->next_offset(), time_.steady());
  return leases_->arrivals().older_than(duration, time_.steady());
}

log_index leader::append(entry_kind kind, std::uint32_t messages, shared_bytes body, on_commit then,
                         const own_entry& known) {
  const auto e = log_->append(kind, messages, std::move(body), stamp());
  commits_->appended(position_of(e));
  waits_.push_back({known, std::move(then)});
  for (auto* const each : batch_observers_)
    each->appended(e);
  unwritten_.push_back(e);
  if (!is_gathering_)
    write();
  return e.index;
}

void leader::write() {
  WAYBILL_ASSERT(!unwritten_.empty());
  const auto written = [this, last = unwritten_.back().index](const result<log_index>& up_to,
                                                              const moment& now) {
    time_.set(now);
    WAYBILL_ASSERT(!up_to || *up_to >= last); // the answer covers what was handed over
    stored(up_to);
  };
  disk_.append(std::exchange(unwritten_, {}), written);
  followers_.replicate();        // the followers write the entries at the same time
  if (!followers_.all().empty()) // a follower that never answers brings no event
    look_at(time_.steady() + pace().look_interval);
}

void leader::stored(const result<log_index>& up_to) {
  if (has_ended())
    return;
  // `disk_full` tells a client that nothing was stored, but a follower may have the entries.
  if (!up_to && up_to.error().code == ec::disk_full && followers_.all().empty())
    return end(up_to.error(), up_to.error());
  if (!up_to) // after a failed sync nobody knows what is on the disk: it is never tried again
    return step_down(up_to.error());
  const bool moved = commits_->stored(*up_to);
  for (auto* const each : batch_observers_)
    each->stored(*up_to);
  if (moved)
    commit();
}

void leader::commit() {
  if (is_recovering())
    return replay();
  if (!is_serving())
    return;
  const auto committed = commits_->committed();
  WAYBILL_ASSERT(committed >= state_->at().index); // the commit index never falls
  if (!followers_.all().empty())
    look_at(time_.steady() + pace().tell_commit_after);
  for (auto* const each : batch_observers_)
    each->committed(committed);
  while (const auto e = is_serving() ? log_->take(committed) : std::nullopt) {
    const auto who = std::move(waits_.front());
    waits_.pop_front();
    apply(*e, who);
  }
  turn_();
}

void leader::apply(const entry& e, const waiting& who) {
  const auto stamped = std::max(time_.wall(), e.stamped); // the log's time never falls
  const moment now{time_.steady(), stamped, stamped - time_.wall()};
  const result<applied_entry> outcome{
      state_->apply(e, who.known, leases_->listener(now, who.known.proposal))};
  // The letters go first: a client that hears of the entry may ask the store for them.
  if (!outcome->letters.empty())
    disk_.write_letters(outcome->letters);
  if (!outcome->pages.empty())
    disk_.write_letters(outcome->pages);
  for (auto* const each : e.kind == entry_kind::messages ? batch_observers_ : observers_)
    each->applied(e, *outcome, who.known);
  if (who.then)
    who.then(outcome);
}

std::optional<log_position> leader::position_at(log_index index) const {
  return log_->position_at(index, state_->at(), [this](log_index each) {
    return disk_.data().entry_at(terms_.partition, each);
  });
}

/// The epochs of the whole log, also of entries that are not applied yet. Epochs never fall in a
/// log, so halving finds where the next one begins.
std::vector<epoch_begin> leader::epochs_of_log() const {
  auto epochs = state_->epochs();
  for (auto from = state_->at(); from.written < leading();) {
    auto low = from.index.value + 1, high = commits_->start().value;
    while (low < high) {
      const auto middle = low + (high - low) / 2;
      const auto there = position_at(log_index{middle});
      if (there && there->written == from.written)
        low = middle + 1;
      else
        high = middle;
    }
    const auto next = position_at(log_index{low});
    if (!next || next->written <= from.written)
      break; // the entry is unreadable: the rest counts as another log's
    epochs.push_back({next->written, next->index, {}});
    from = *next;
  }
  return epochs;
}

void leader::end_turn() {
  const auto due =
      disk_.is_full() ? state_->next_checkpoint_on_full_disk() : state_->next_checkpoint();
  if (due && !is_checkpointing_ && is_leading()) {
    if (*due <= time_.steady())
      checkpoint();
    else // the disk may run full meanwhile
      wake_at(std::min(*due, time_.steady() + replicated_state::full_disk_interval));
  }
  stop_if_idle();
}

void leader::checkpoint() {
  tell(&leader_observer::checkpoints);
  is_checkpointing_ = true;
  disk_.write_checkpoint(state_->make_checkpoint(time_.steady()),
                         time_.on_answer([this](const result<void>& written) {
                           is_checkpointing_ = false;
                           // On a full disk the old checkpoint stands, and nothing is dropped.
                           if (!written && written.error().code != ec::disk_full)
                             return step_down(written.error());
                           if (!written && is_leading())
                             state_->checkpoint_refused();
                           turn_();
                         }));
}

// ---- Replicas -----------------------------------------------------------------------------------

void leader::answered(const replica_answer& answer, const moment& now) {
  time_.set(now);
  if (!has_ended())
    followers_.answered(answer);
}

void leader::hear(const peer_sight& peer, const moment& now) {
  time_.set(now);
  if (followers_.hear(peer))
    in_sync_.look();
}

void leader::follower_lost(const std::string& node, const moment& now) {
  time_.set(now);
  followers_.lose(node);
}

void leader::checkpoint_sent(const std::string& node, const failure& how, const moment& now) {
  time_.set(now);
  followers_.checkpoint_sent(node, how);
}

void leader::record_changed(const moment& now) {
  time_.set(now);
  if (!has_ended())
    in_sync_.record_changed();
}

void leader::set_replicas(std::uint32_t replicas, const moment& now) {
  time_.set(now);
  in_sync_.set_replicas(replicas);
  if (has_begun())
    in_sync_.look();
}

void leader::tell_committed(answer_to<log_index> answer, const moment& now) {
  time_.set(now);
  const auto tell_asker = [this, answer = std::move(answer)](bool is_read) {
    if (!is_read || recovery_.is_lost() || has_ended())
      answer(failure{ec::partition_offline, "it is not yet known whether the record of " +
                                                subject() + " is out of date; repeat"});
    else
      answer(is_recovering() ? log_index{} : commits_->committed());
  };
  if (has_begun() && !has_ended())
    in_sync_.read_record(tell_asker);
  else
    tell_asker(false);
}

void leader::cannot_read(const failure& why) {
  if (why.code == ec::damaged && has_begun() &&
      has_heir(commits_->recorded(), terms_.self, followers_.following()))
    step_down(why);
}

// ---- Time ---------------------------------------------------------------------------------------

void leader::wake_at(milliseconds when) {
  if (wakes_at_ && *wakes_at_ <= when)
    return;
  wakes_at_ = when;
  host_.wake_at(when);
}

void leader::look_at(milliseconds when) {
  looks_at_ = std::min(looks_at_.value_or(when), when);
  wake_at(when);
}

void leader::tick(const moment& now) {
  time_.set(now);
  // A tick that an earlier one has replaced must not start a second chain of ticks.
  if (!wakes_at_ || *wakes_at_ > now.steady)
    return;
  wakes_at_.reset();
  if (!has_begun() || has_ended())
    return;
  if (looks_at_ && *looks_at_ <= now.steady)
    look_at_replicas();
  if (looks_at_)
    wake_at(*looks_at_);
  turn_();
}

/// Time alone shows a replica that hangs, and a leader that nobody hears.
void leader::look_at_replicas() {
  looks_at_.reset();
  followers_.look();
  in_sync_.look_again();
  if (has_ended())
    return;
  if (is_stopping() && !followers_.can_commit()) // clients repeat their calls elsewhere
    return step_down({ec::stopping, "the node is stopping, and so are those of its followers"});
  const bool has_others = commits_->recorded().size() > 1;
  // Rule 7: nobody else would tell this leader's clients to look elsewhere.
  if (has_others && !coordinator_.is_up() && followers_.is_cut_off())
    return step_down(
        {ec::not_leader,
         "neither the coordinator nor most replicas have responded within the session timeout"});
  if (has_others && (!coordinator_.is_up() || !followers_.can_commit()))
    look_at(time_.steady() + pace().look_interval);
  in_sync_.look_whether_replaced();
}

// ---- The end ------------------------------------------------------------------------------------

std::optional<failure> leader::refusal() const {
  switch (phase_) {
  case phase::recovering:
    return failure{ec::partition_offline, subject() + " is recovering; repeat"};
  case phase::leading:
    if (const auto parent = awaited_parent())
      return failure{ec::partition_offline, subject() + " is new, and waits for " +
                                                partition_text(terms_.topic, parent->number) +
                                                "; try again"};
    return std::nullopt;
  case phase::stopping:
    return failure{ec::stopping, "the node of " + subject() +
                                     " is stopping; try another node, or try again later"};
  case phase::ended:
    break;
  }
  return failure{ec::not_leader, "this leader of " + subject() + " has stopped; repeat"};
}

void leader::stop(const moment& now) {
  time_.set(now);
  if (!is_serving())
    return step_down({ec::stopping, "the node is stopping"});
  phase_ = phase::stopping;
  if (!followers_.all().empty())
    look_soon();
  turn_();
}

/// The last checkpoint leaves the next start less to read.
void leader::stop_if_idle() {
  if (!is_stopping() || log_->uncommitted() > 0 || is_checkpointing_)
    return;
  if (!followers_.all().empty() && !succession_.has_handed_over())
    return;
  if (state_->next_checkpoint())
    return checkpoint();
  end({ec::stopping, "the node is stopping; work in progress resumes when it restarts"},
      {ec::none, {}});
}

void leader::step_down(const failure& why) {
  const bool is_for_clients =
      why.code == ec::storage_failed || why.code == ec::stopping || why.code == ec::unknown_topic;
  if (!has_ended())
    end(perhaps_applied({is_for_clients ? why.code : ec::not_leader, why.detail}), why);
}

void leader::step_down_for_another() {
  step_down({ec::not_leader, "another replica leads " + subject() + " now"});
}

/// A caller that is not told now would wait for ever.
void leader::end(const failure& told, const failure& why) {
  phase_ = phase::ended;
  for (const auto& each : std::exchange(waits_, {}))
    if (each.then)
      each.then(told);
  tell(&leader_observer::ends, told);
  host_.end(why);
}

} // namespace waybill
