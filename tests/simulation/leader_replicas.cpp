// A leader's followers, and its in-sync set.
#include "actors/rules/replication/log_match.hpp"
#include "leader.hpp"
#include "node.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

constexpr milliseconds replica_lag{60}, ask_again{20}, session_timeout{150};
constexpr std::uint64_t near_entries = 16;
constexpr std::uint64_t message_bytes = 1'500;

} // namespace

// ---- Followers
// -----------------------------------------------------------------------------------

/// Who shall have a replica follows, and who is a member still; links that broke are noticed.
void leader::meet_followers() {
  const auto now = scene_.time.now();
  for (std::uint64_t number = 1; number <= scene_.hosts.size(); ++number) {
    if (number == at_.number || !record_.has(number)) {
      if (const auto left = places_.find(number); left != places_.end() && left->second.follows)
        lose(left->second);
      continue;
    }
    auto& f = places_.try_emplace(number, follower_place{.absent_since = now}).first->second;
    auto& other = scene_.node(number);
    const bool is_reached = other.process && scene_.can_talk(at_.number, number);
    // Where a message can be lost, silence is all that tells of it.
    const bool is_stuck = f.follows && (f.stream.is_begun() ? f.stream.waiting(now) > 2 * ask_again
                                                            : now - f.asked > 2 * ask_again);
    if (f.follows && (!is_reached || f.process != other.id || is_stuck))
      lose(f);
    f.process = other.process ? other.id : process_id{};
    if (is_reached && !f.follows && now - f.asked >= ask_again)
      ask_to_follow(number);
    else if (f.follows)
      replicate(number);
  }
  const bool is_alone = now - heard_at_ > session_timeout && !scene_.is_coordinator_near(at_);
  if (set_->known().in_sync.size() > 1 && is_alone)
    step_down({ec::not_leader, "neither the coordinator nor a follower answers"});
}

void leader::lose(follower_place& f) {
  const auto now = scene_.time.now();
  f.absent_since = now - f.stream.waiting(now);
  f.follows = false;
  f.stream.lose();
}

void leader::ask_to_follow(std::uint64_t number) {
  auto& f = places_.at(number);
  f.asked = scene_.time.now();
  const auto told = if_alive([this, number](const following& how) { follows(number, how); });
  scene_.send(at_.number, number,
              [&s = scene_, &other = scene_.node(number), number, own = at_.number,
               leading = leading_, anew = std::exchange(f.begin_anew, false), told] {
                other.process->follow(leading, anew, [&s, number, own, told](const following& how) {
                  s.send(number, own, [told, how] { told(how); });
                });
              });
}

void leader::follows(std::uint64_t number, const following& how) {
  if (how.promised > leading_)
    return step_down({ec::not_leader, "a replica has promised a higher epoch"});
  const auto found = places_.find(number);
  if (found == places_.end())
    return;
  auto& f = found->second;
  if (how.is_damaged) {
    f.begin_anew = true;
    return;
  }
  if (f.follows && f.name == how.who)
    return; // the second answer would send all again
  const bool moved = f.name != how.who && !set_->is_proposing() && commits_->uncount(f.name);
  f.name = how.who;
  f.follows = true;
  f.is_filled = false;
  commits_->lost(f.name, how.last.index);
  match(number, how.last, how.committed);
  if (moved)
    committed();
}

void leader::match(std::uint64_t number, const log_position& last, const log_position& known) {
  auto& f = places_.at(number);
  const auto now = scene_.time.now();
  heard_at_ = now;
  ++f.stream_number;
  const auto found =
      match_logs({last, known, contains(commits_->recorded(), f.name)},
                 {log_->last(), epoch{}, [this](log_index index) { return position_at(index); },
                  [this] { return at_.disk->dropped(scene_.partition); }});
  if (const auto* const both = std::get_if<log_position>(&found)) {
    lives_->begins(std::to_string(number), both->index);
    f.stream.begin(*both, now);
    if (f.stream.is_even_with(log_->last()))
      send(number, *both, {});
    return replicate(number);
  }
  f.stream.lose();
  switch (std::get<log_mismatch>(found)) {
  case log_mismatch::was_dropped:
    return install(number);
  case log_mismatch::leader_lacks:
    return step_down({ec::damaged, "it lacks entry " + std::to_string(known.index.value) +
                                       ", which a member knows as committed"});
  case log_mismatch::was_given_up: // nobody is made the leader by force here
    return;
  case log_mismatch::is_unknown: // people are told
    if (const auto there = at_.disk->entry_at(scene_.partition, known.index); !there)
      cannot_send(there.error());
    return;
  }
}

std::optional<log_position> leader::position_at(log_index index) const {
  return log_->position_at(index, state_->at(), [this](log_index each) {
    return at_.disk->entry_at(scene_.partition, each);
  });
}

void leader::replicate() {
  for (const auto& [number, f] : places_)
    if (f.follows)
      replicate(number);
}

void leader::replicate(std::uint64_t number) {
  auto& f = places_.at(number);
  while (const auto after = f.stream.next(log_->last())) {
    const log_index first{after->index.value + 1};
    if (const auto kept = log_->piece_from(first, message_bytes); !kept.empty()) {
      send(number, *after, {kept.begin(), kept.end()});
      continue;
    }
    const auto read = at_.disk->read(scene_.partition, first, message_bytes);
    if (!read)
      return cannot_send(read.error());
    const auto next = entries_behind(*after, *read);
    if (next.empty())
      return install(number);
    send(number, *after, {next.begin(), next.end()});
  }
}

void leader::cannot_send(const failure& why) {
  std::vector<replica_name> following;
  for (const auto& [number, f] : places_)
    if (f.follows)
      following.push_back(f.name);
  if (why.code == ec::damaged && has_heir(commits_->recorded(), self_, following))
    step_down(why);
}

void leader::send(std::uint64_t number, const log_position& after, std::vector<entry> what) {
  auto& f = places_.at(number);
  std::uint64_t bytes = 0;
  for (const auto& e : what)
    bytes += e.body.size();
  const auto committed = committed_index();
  f.stream.sent(what.empty() ? after : position_of(what.back()), committed, bytes,
                scene_.time.now());
  const replication message{leading_, f.stream_number, after, committed, std::move(what)};
  const auto told =
      if_alive([this, number](const replica_answer& answer) { answered(number, answer); });
  scene_.send(at_.number, number,
              [&s = scene_, &other = scene_.node(number), number, own = at_.number, message, told] {
                other.process->replicate(message,
                                         [&s, number, own, told](const replica_answer& answer) {
                                           s.send(number, own, [told, answer] { told(answer); });
                                         });
              });
}

void leader::answered(std::uint64_t number, const replica_answer& answer) {
  if (answer.promised > leading_)
    return step_down({ec::not_leader, "a replica has promised a higher epoch"});
  const auto found = places_.find(number);
  if (found == places_.end() || found->second.name != answer.who || answer.leading != leading_ ||
      answer.stream != found->second.stream_number)
    return;
  auto& f = found->second;
  heard_at_ = scene_.time.now();
  if (answer.what != replica_answer::kind::stored)
    return match(number, answer.at, answer.committed);
  const bool is_believed =
      scene_.makes(mistake::answers_end_of_log) && answer.at.index <= log_->last().index;
  const auto at = is_believed ? position_at(answer.at.index).value_or(answer.at) : answer.at;
  if (!f.stream.answered(at, heard_at_) && !is_believed)
    return;
  const bool moved = commits_->stored(f.name, answer.leading, at);
  lives_->stored(std::to_string(number), at.index, at_.now());
  replicate(number);
  look_at_set();
  if (moved || scene_.makes(mistake::commits_at_majority))
    committed();
}

/// What it lacks was dropped: it gets the newest checkpoint, and follows again when it has it.
void leader::install(std::uint64_t number) {
  auto& f = places_.at(number);
  f.stream.lose();
  const auto newest = at_.disk->newest_checkpoint(scene_.partition);
  const auto dropped = at_.disk->dropped(scene_.partition);
  if (f.is_filled || !newest || !*newest || !dropped)
    return;
  f.is_filled = true;
  whole_copy whole{.up_to = **newest, .dropped = *dropped, .entries = {}, .letters = {}};
  for (log_index next{1}; next <= whole.up_to.state.at.index;) {
    const auto log = at_.disk->read(scene_.partition, next, SIZE_MAX / 2);
    if (!log)
      return cannot_send(log.error());
    if (log->empty())
      break;
    for (const auto& e : *log)
      if (e.index <= whole.up_to.state.at.index)
        whole.entries.push_back(e);
    next = log_index{log->back().index.value + 1};
  }
  const auto letters = at_.disk->checkpoint_letters(scene_.partition, whole.up_to, 0, SIZE_MAX);
  if (!letters)
    return cannot_send(letters.error());
  whole.letters = *letters;
  scene_.send(
      at_.number, number,
      [&other = scene_.node(number), leading = leading_, whole] {
        if (auto* to = other.process->follows())
          to->install(leading, whole);
      },
      wire::once);
}

/// So that followers apply what is committed, and can lead at once.
void leader::tell_commit() {
  for (const auto& [number, f] : places_)
    if (f.follows && f.stream.must_hear(log_->last(), committed_index()))
      send(number, log_->last(), {});
}

void leader::hand_over() {
  std::uint64_t best = 0;
  for (const auto& [number, f] : places_)
    if (f.follows && contains(set_->known().in_sync, f.name) &&
        (best == 0 || commits_->on_disk(f.name) > commits_->on_disk(places_.at(best).name)))
      best = number;
  if (best == 0 || !is_ready_)
    return;
  scene_.seen.saw("hand-over");
  scene_.time.tell([&] { return "the leader asks node " + std::to_string(best) + " to lead"; });
  scene_.send(at_.number, best,
              [&other = scene_.node(best), in = leading_] { other.process->claim_soon(in); });
}

// ---- The in-sync set
// -----------------------------------------------------------------------------

set_question leader::question_of_set() {
  const auto now = scene_.time.now();
  set_question q{self_, set_->known().in_sync, {}, min_in_sync_, start_, committed_index()};
  const auto is_wanted = [this](std::uint64_t number) {
    return std::ranges::find(record_.replicas, number) != record_.replicas.end();
  };
  const bool is_complete =
      std::size_t(std::ranges::count_if(q.recorded, is_wanted, &replica_name::node)) ==
      record_.replicas.size();
  for (const auto& [number, f] : places_) {
    replica_state each;
    each.name = f.name;
    if (f.name.copy == copy_id{}) {
      const auto member = std::ranges::find(q.recorded, number, &replica_name::node);
      if (member == q.recorded.end())
        continue;
      each.name = *member;
    }
    each.stored = commits_->on_disk(each.name);
    each.is_gone = !scene_.node(number).is_listed(scene_.node(number).id);
    const auto silent_for = f.follows ? f.stream.waiting(now) : now - f.absent_since;
    each.is_late = silent_for > replica_lag;
    each.is_slow = silent_for > replica_lag / 2;
    // Who leaves stays until all of those that come are in.
    each.is_wanted = is_wanted(number) || (contains(q.recorded, each.name) && !is_complete);
    q.others.push_back(each);
  }
  return q;
}

void leader::look_at_set() {
  if (has_ended() || is_writing_set_)
    return;
  if (set_->is_proposing())
    return write_set();
  auto q = question_of_set();
  bool moved = false;
  for (const auto& each : q.others) {
    if (contains(q.recorded, each.name))
      continue;
    if (!scene_.makes(mistake::counts_addition_late) &&
        is_nearly_in_sync(q, each, log_->last().index, near_entries))
      commits_->count(each.name);
    else if (commits_->counts(each.name))
      moved = commits_->uncount(each.name) || moved;
  }
  q.committed = committed_index(); // nobody waits for some of them any more
  if (const auto next = next_in_sync(q))
    propose_set(*next);
  if (moved)
    committed();
}

void leader::propose_set(const std::vector<replica_name>& next) {
  if (scene_.makes(mistake::stops_counting_removed)) {
    auto kept = set_->known().in_sync;
    std::erase_if(kept, [&](const replica_name& each) { return !contains(next, each); });
    if (commits_->settled(kept))
      committed();
    if (has_ended())
      return;
  }
  for (const auto& each : next)
    if (!scene_.makes(mistake::counts_addition_late))
      commits_->count(each);
  scene_.seen.saw(next.size() < set_->known().in_sync.size() ? "replica leaves the set"
                                                             : "replica joins the set");
  auto added = next;
  std::erase_if(added,
                [this](const replica_name& each) { return contains(set_->known().in_sync, each); });
  if (scene_.record.current == leading_)
    scene_.eyes.joins(added);
  set_->propose(next);
  write_set();
}

void leader::write_set() {
  auto next = record_;
  next.version = set_->known().version + 1;
  next.in_sync = *set_->proposed();
  next.committed = std::max(next.committed, state_->at());
  is_writing_set_ = true;
  scene_.ask_coordinator(at_, next, if_alive([this](const facts* found) {
                           is_writing_set_ = false;
                           if (found)
                             return saw_record(*found);
                           scene_.seen.saw("proposal without an answer");
                           if (!scene_.makes(mistake::takes_silence_for_refusal))
                             return;
                           for (const auto& each : *set_->proposed())
                             (void)commits_->uncount(each);
                           set_ = recorded_set{leading_, set_->known()};
                           committed();
                         }));
}

void leader::tell_committed(reply<log_index> answer) {
  if (set_)
    scene_.ask_coordinator(at_, std::nullopt, if_alive([this, answer](const facts* found) {
                             if (!found)
                               return;
                             saw_record(*found);
                             if (!has_ended())
                               answer(is_ready_ ? committed_index() : log_index{});
                           }));
}

void leader::saw_record(const facts& found) {
  if (has_ended() || !set_)
    return;
  const auto known = set_->known().version;
  switch (set_->saw({found.version, found.current, found.in_sync})) {
  case recorded_set::next_step::step_down:
    return step_down({ec::not_leader, "another replica leads by now"});
  case recorded_set::next_step::repeat:
    return;
  case recorded_set::next_step::go_on:
    break;
  }
  if (set_->known().version == known)
    return;
  record_ = found;
  if (scene_.makes(mistake::counts_addition_late))
    for (const auto& each : found.in_sync)
      commits_->count(each);
  if (commits_->settled(set_->known().in_sync))
    committed();
}

} // namespace waybill::simulation
