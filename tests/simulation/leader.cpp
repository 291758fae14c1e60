// A leader's beginning, its end, and its log.
#include "leader.hpp"

#include "node.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <array>

namespace waybill::simulation {

leader::leader(scene& s, host& at, const facts& won, log_position lacking,
               std::optional<partition_snapshot> applied)
    : scene_{s}, at_{at}, leading_{won.current}, self_{won.leader}, record_{won}, lacking_{lacking},
      applied_{std::move(applied)}, min_in_sync_{s.makes(mistake::commits_with_small_set)
                                                     ? 1
                                                     : s.how.min_in_sync} {}

// ---- The beginning and the end
// -------------------------------------------------------------------

void leader::start() {
  const auto found = std::make_shared<recovered_partition>();
  if (at_.fenced() > leading_)
    return step_down({ec::not_leader, "a higher epoch was promised"});
  at_.fence(leading_);
  at_.write(
      [partition = scene_.partition, leading = leading_, found](model_store& disk) -> result<void> {
        const auto here = disk.current(partition);
        if (!here)
          return here.error();
        *found = *here;
        return disk.write({.entries = {}, .records = {}, .promises = {{partition, leading}}});
      },
      if_alive([this, found](const result<void>& outcome) {
        if (!outcome)
          step_down(outcome.error());
        else
          begin(*found);
      }));
}

void leader::begin(const recovered_partition& found) {
  if (found.damage)
    return step_down(*found.damage);
  if (found.last.index < lacking_.index)
    return step_down({ec::damaged, "this copy ends at entry " +
                                       std::to_string(found.last.index.value) + ", and entry " +
                                       std::to_string(lacking_.index.value) + " was committed"});
  log_.emplace(scene_.partition, leading_, found);
  auto from = found.checkpointed.value_or(partition_snapshot{});
  if (applied_ && applied_->at.index >= from.at.index && applied_->at.index <= found.last.index)
    from = *applied_;
  if (scene_.makes(mistake::forgets_attempts))
    for (auto& group : from.groups)
      group.attempts.clear();
  state_.emplace(scene_.bounds, from, at_.now().steady);
  start_ = log_index{found.last.index.value + 1};
  if (const auto there = position_at(lacking_.index); there && *there != lacking_)
    return step_down({ec::damaged, "this copy lacks what was committed"});
  scene_.eyes.leader_begins(at_, leading_);
  commits_.emplace(commit_rule::options{min_in_sync_, leading_, self_, record_.in_sync, start_,
                                        state_->at().index});
  set_.emplace(leading_, recorded_set::record{record_.version, leading_, record_.in_sync});
  lives_.emplace(std::to_string(at_.number), found.last.index);
  heard_at_ = scene_.time.now();
  append(entry_kind::epoch_start, 0, {}, {});
  meet_followers();
}

void leader::step_down(const failure& why) {
  if (has_ended())
    return;
  end();
  for (auto& [index, who] : waits_) {
    for (const auto& each : who.publishers)
      each({ec::not_leader, {}, {}});
    if (who.then)
      who.then(ec::not_leader);
  }
  for (auto& [number, who] : settles_)
    who.first({.why = ec::not_leader, .lost = {}, .leading = leading_});
  at_.process->leader_ended(why);
}

std::optional<ec> leader::refusal() const {
  return is_ready_ ? std::nullopt : std::optional{ec::partition_offline};
}

// ---- The log
// -------------------------------------------------------------------------------------

log_index leader::append(entry_kind kind, std::uint32_t messages, shared_bytes body, waiting who) {
  const auto now = std::max(at_.now().wall, state_->groups().latest());
  const auto e = log_->append(kind, messages, std::move(body), now);
  commits_->appended(position_of(e));
  lives_->appended(e);
  waits_.emplace(e.index, std::move(who));
  const auto done = if_alive([this, up_to = e.index](const result<void>& outcome) {
    if (!outcome)
      step_down(outcome.error());
    else
      stored(up_to);
  });
  at_.write(
      [is_fenced = leading_ < at_.fenced(), e](model_store& disk) -> result<void> {
        if (is_fenced)
          return failure{ec::not_leader, "a higher epoch was promised"};
        return disk.write({.entries = {e}, .records = {}, .promises = {}});
      },
      done);
  if (scene_.makes(mistake::confirms_before_sync))
    at_.soon({}, if_alive([this, up_to = e.index] { stored(up_to); }));
  replicate();
  return e.index;
}

void leader::stored(log_index up_to) {
  lives_->stored_here(up_to, at_.now());
  if (commits_->stored(up_to) || scene_.makes(mistake::commits_at_majority))
    committed();
}

log_index leader::committed_index() const {
  auto up_to = commits_->committed();
  if (!scene_.makes(mistake::commits_at_majority) || commits_->recorded().size() < min_in_sync_)
    return up_to;
  std::vector<log_index> stored;
  for (const auto& each : commits_->recorded())
    stored.push_back(commits_->on_disk(each));
  std::ranges::sort(stored, std::greater{});
  const auto most = stored[stored.size() / 2];
  return most >= start_ ? std::max(up_to, most) : up_to;
}

void leader::committed() {
  if (has_ended())
    return;
  if (is_ready_)
    commit();
  else if (committed_index() >= start_)
    replay();
}

/// The epoch's start is on disk at every member, so all before it is committed.
void leader::replay() {
  while (state_->at().index.value + 1 < start_.value) {
    const auto next = at_.disk->entry_at(scene_.partition, log_index{state_->at().index.value + 1});
    if (!next || !*next)
      return step_down({ec::damaged, "there is a hole in the log"});
    apply(**next, {});
  }
  is_ready_ = true;
  scene_.time.tell([&] {
    return "node " + std::to_string(at_.number) + " leads epoch " + std::to_string(leading_.value) +
           " from entry " + std::to_string(start_.value);
  });
  commit();
}

void leader::commit() {
  lives_->committed(committed_index(), at_.now());
  while (const auto e = log_->take(committed_index()))
    apply(*e, waits_.extract(e->index).mapped());
  turn();
}

void leader::apply(const entry& e, const waiting& who) {
  scene_.eyes.leader_applies(at_, leading_, e);
  const auto what = state_->apply(e, who.known, at_.now());
  scene_.eyes.keeps_books(*state_);
  if (!what.letters.empty())
    at_.write(
        [letters = what.letters](model_store& disk) { return disk.write_dead_letters(letters); },
        [](const result<void>&) {});
  if (e.kind == entry_kind::retention)
    is_retaining_ = false;
  if (e.kind == entry_kind::group) {
    const auto& record = std::get<group_record>(what.record);
    scene_.time.tell([&] {
      static constexpr std::array<const char*, 8> words{"",
                                                        "begins",
                                                        "has another policy",
                                                        "ends",
                                                        "goes on from ",
                                                        "lets go of what it skipped",
                                                        "knows what was dropped",
                                                        "is purged"};
      return "entry " + std::to_string(e.index.value) + ": " + record.group + " " +
             words[std::size_t(record.action)] +
             (record.action == group_action::seek ? std::to_string(record.start.value) : "");
    });
    if (record.action == group_action::let_go)
      is_letting_go_ = false;
    scene_.eyes.group_changed(record, state_->snapshot(), e.index);
  }
  for (const auto& each : who.publishers)
    each({ec::none, e.first_offset, position_of(e)});
  if (who.known.proposal != proposal_number{}) {
    --proposals_;
    const auto [first, last] = settles_.equal_range(who.known.proposal);
    for (auto each = first; each != last; ++each) {
      each->second.second.entry = e.index;
      each->second.first(each->second.second);
    }
    settles_.erase(first, last);
  }
  if (who.then)
    who.then(ec::none);
}

void leader::checkpoint_if_due() {
  const auto due = state_->next_checkpoint();
  if (!due || *due > at_.now().steady || is_checkpointing_)
    return;
  is_checkpointing_ = true;
  at_.write_checkpoint(
      state_->make_checkpoint(at_.now().steady), if_alive([this](const result<void>& outcome) {
        is_checkpointing_ = false;
        if (!outcome && outcome.error().code != ec::disk_full) // the old one stands
          step_down(outcome.error());
      }));
}

void leader::tick() {
  if (!commits_)
    return;
  meet_followers();
  look_at_set();
  if (has_ended())
    return;
  tell_commit();
  if (!is_ready_)
    return;
  std::vector<consumer_id> gone; // their connections broke
  for (const auto& [who, each] : consumers_)
    if (!each.is_there() && scene_.time.chance(200))
      gone.push_back(who);
  for (const auto who : gone)
    leave(who, leaving::vanished);
  if (std::ranges::find(record_.replicas, at_.number) == record_.replicas.end() &&
      scene_.time.chance(100))
    hand_over(); // it shall have no replica any more
  turn();
}

void leader::turn() {
  if (!is_ready())
    return;
  const auto now = at_.now();
  if (const auto due = state_->groups().next_tick(); due && *due <= now.steady)
    state_->groups().tick(now, scene_.time.draw());
  // Whoever had them is asked for a sign of life: here a consumer gives one now and then unasked.
  scene_.seen.saw("lease that ran out", state_->groups().take_lapsed().size());
  propose();
  deliver();
  if (!is_retaining_ && !scene_.retention.is_off()) {
    const auto seen =
        state_->keeper().look(scene_.retention, state_->groups().kept_from(), now.wall);
    if (seen.change) {
      is_retaining_ = true;
      append(entry_kind::retention, 0, shared_bytes{encode(*seen.change)}, {});
    }
  }
  let_go_of_skipped(now.wall);
  write_lives();
  checkpoint_if_due();
}

void leader::let_go_of_skipped(wall_time now) {
  const auto next = state_->groups().next_let_go();
  if (!next || next->first > now || is_letting_go_)
    return;
  is_letting_go_ = true;
  scene_.seen.saw("skipped messages let go");
  const group_record record{group_action::let_go, std::string{next->second}, {}, {}, next->first};
  append(entry_kind::group, 0, shared_bytes{encode(record)}, {});
}

void leader::write_lives() {
  // Now and then before its time, as one that stops does: histories are short.
  if (const auto due = lives_->due(); !due || (*due > at_.now().steady && !scene_.time.chance(2)))
    return;
  scene_.seen.saw("lives of messages written down");
  waiting who;
  who.then = [this](ec why) {
    if (why == ec::none)
      lives_->written();
  };
  append(entry_kind::history, 0, shared_bytes{encode(lives_->take())}, std::move(who));
}

} // namespace waybill::simulation
