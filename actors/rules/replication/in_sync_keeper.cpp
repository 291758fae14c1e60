// Proposals of an in-sync set, and what the coordinator answers to them.
#include "actors/rules/replication/in_sync_keeper.hpp"

#include "actors/rules/replication/leader.hpp"
#include "actors/rules/replication/spread.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

in_sync_keeper::in_sync_keeper(leader& of)
    : leader_{of}, record_{of.terms().record}, set_{record_.current,
                                                    {of.terms().version, record_.current,
                                                     names_of(record_.in_sync)}},
      replicas_{of.terms().replicas} {}

// ---- Who belongs in the set ---------------------------------------------------------------------

bool in_sync_keeper::holds_leavers() const {
  const auto leaves = [this](const member_record& m) {
    return !has_node(record_.replicas, m.node);
  };
  if (std::ranges::none_of(record_.in_sync, leaves))
    return false;
  std::vector<std::string> members, absent;
  for (const auto& each : record_.in_sync)
    members.push_back(each.node);
  for (const auto& [node, f] : leader_.followers().all())
    if (f.is_gone ||
        (!f.follows && f.silent_for(leader_.time().steady()) > leader_.pace().replica_lag))
      absent.push_back(node);
  return !may_leave(record_.replicas, members, absent);
}

set_question in_sync_keeper::question_of_set() const {
  const auto& commits = leader_.commits();
  const auto lag_max = leader_.pace().replica_lag;
  set_question q{leader_.terms().self,        set_.known().in_sync, {},
                 leader_.terms().min_in_sync, commits.start(),      commits.committed()};
  const bool is_held = holds_leavers();
  for (const auto& [node, f] : leader_.followers().all()) {
    replica_state each;
    each.name = f.name;
    if (f.name.copy == copy_id{}) { // the node has never answered: its state is its member's
      const auto member = std::ranges::find(q.recorded, node_number(node), &replica_name::node);
      if (member == q.recorded.end())
        continue;
      each.name = *member;
    }
    // A former member's last answer may still be all there is. But commits would wait for its node
    // to start, so it joins only once it follows again.
    if (f.follows || contains(q.recorded, each.name))
      each.stored = commits.on_disk(each.name);
    each.is_gone = f.is_gone;
    const auto silent_for = f.silent_for(leader_.time().steady());
    each.is_late = silent_for > lag_max;
    each.is_slow = silent_for > lag_max / 2;
    each.is_wanted =
        has_node(record_.replicas, node) || (is_held && has_node(record_.in_sync, node));
    q.others.push_back(each);
  }
  return q;
}

void in_sync_keeper::look() {
  if (leader_.has_ended())
    return;
  if (held_up_)
    look_at_wait(); // this event may have ended the wait
  if (leader_.followers().all().empty())
    return tell_health();
  if (set_.is_proposing())
    return;
  auto& commits = *leader_.commits_;
  auto q = question_of_set();
  bool moved = false;
  for (const auto& each : q.others) {
    if (contains(q.recorded, each.name))
      continue;
    if (is_nearly_in_sync(q, each, leader_.log().last().index, leader_.pace().near_entries))
      commits.count(each.name);
    else if (commits.counts(each.name))
      moved = commits.uncount(each.name) || moved;
  }
  q.committed = commits.committed(); // it may just have moved, and a new member needs all of it
  if (const auto next = next_in_sync(q); next && leader_.coordinator_.is_up())
    propose(*next);
  tell_health();
  leader_.succession_.look();
  if (moved)
    leader_.commit();
}

/// An added replica counts before anybody can read of it. A removed one counts until the proposal
/// is settled.
void in_sync_keeper::propose(const std::vector<replica_name>& next) {
  for (const auto& each : next)
    leader_.commits_->count(each);
  set_.propose(next);
  proposed_ = record_;
  proposed_.committed = std::max(proposed_.committed, leader_.state().at());
  proposed_.in_sync.clear();
  for (const auto& name : next) {
    const auto known = std::ranges::find(record_.in_sync, name, name_of);
    if (known != record_.in_sync.end()) {
      proposed_.in_sync.push_back(*known);
      continue;
    }
    const auto* const added = leader_.followers().find(name);
    WAYBILL_ASSERT(added);
    WAYBILL_ASSERT(leader_.commits().on_disk(name) >= leader_.commits().committed());
    proposed_.in_sync.push_back({added->node, name.copy, added->process});
  }
  write();
}

// ---- The record ---------------------------------------------------------------------------------

/// The write is repeated over the same version until the record is seen at a higher one.
void in_sync_keeper::write() {
  WAYBILL_ASSERT(set_.is_proposing() && proposed_.current == leader_.leading());
  is_writing_ = true;
  leader_.coordinator_.write(set_.known().version, proposed_,
                             leader_.time().on_answer([this](const result<seen_record>& found) {
                               is_writing_ = false;
                               if (found)
                                 saw(*found);
                               else
                                 leader_.look_soon();
                             }));
}

void in_sync_keeper::look_again() {
  const auto now = leader_.time().steady();
  if (read_again_at_ && *read_again_at_ <= now)
    record_changed();
  else if (read_again_at_)
    leader_.look_at(*read_again_at_);
  if (set_.is_proposing())
    leader_.look_at(now + leader_.pace().look_interval);
  if (set_.is_proposing() && !is_writing_)
    write();
  look_at_wait();
  look();
}

void in_sync_keeper::record_changed() {
  const auto later = [this] {
    read_again_at_ = leader_.time().steady() + leader_.pace().try_again;
    leader_.look_at(*read_again_at_);
  };
  if (!leader_.has_begun())
    return later();
  read_again_at_.reset();
  leader_.succession_.urge();
  read_record([later](bool is_answered) {
    if (!is_answered)
      later();
  });
}

void in_sync_keeper::read_record(std::function<void(bool)> then) {
  leader_.coordinator_.read(
      leader_.time().on_answer([this, then = std::move(then)](const result<seen_record>& found) {
        if (found)
          saw(*found);
        then(bool{found});
      }));
}

void in_sync_keeper::look_whether_replaced() {
  const auto now = leader_.time().steady();
  const auto patience = leader_.pace().session_timeout;
  if (!leader_.coordinator_.is_up() || is_writing_ || leader_.followers().can_commit() ||
      now - leader_.followers().heard_at() < patience || now - looked_at_record_ < patience / 8)
    return;
  looked_at_record_ = now;
  read_record([](bool) {}); // after a failure the next look reads again
}

void in_sync_keeper::saw(const seen_record& found) {
  if (leader_.has_ended())
    return;
  if (found.unreadable)
    return leader_.step_down(*found.unreadable);
  const recorded_set::record seen{found.version, found.value.current,
                                  names_of(found.value.in_sync)};
  if (leader_.recovery_.takes(seen))
    return;
  switch (set_.saw(seen)) {
  case recorded_set::next_step::step_down:
    return leader_.step_down_for_another();
  case recorded_set::next_step::repeat:
    return leader_.look_soon();
  case recorded_set::next_step::go_on:
    break;
  }
  if (found.version == set_.known().version) {
    record_ = found.value;
    leader_.followers_.take_replicas(record_);
  }
  const bool moved = leader_.commits_->settled(set_.known().in_sync);
  look();
  if (moved)
    leader_.commit();
}

// ---- For people ---------------------------------------------------------------------------------

wait_question in_sync_keeper::question_of_wait() const {
  const auto now = leader_.time().steady();
  wait_question q{{}, leader_.terms().min_in_sync, small_since_, now, leader_.pace().replica_lag};
  for (const auto& [node, f] : leader_.followers().all()) {
    if (f.is_let_go)
      continue;
    awaited_replica each{node, has_node(record_.in_sync, node)};
    // Another copy on a member's node has to join first.
    const bool follows =
        f.follows && (!each.is_member || contains(leader_.commits().recorded(), f.name));
    const auto silent_for = follows ? f.stream.waiting(now) : now - f.absent_since;
    if (!follows || silent_for > milliseconds{})
      each.silent_since = now - silent_for;
    q.others.push_back(std::move(each));
  }
  return q;
}

void in_sync_keeper::look_at_wait() {
  auto found = find_wait(question_of_wait());
  if (!found) {
    held_up_text_.clear();
    if (std::exchange(held_up_, std::nullopt))
      leader_.tell(&leader_observer::held_up, held_up_text_);
    return;
  }
  if (held_up_ && held_up_->nodes == found->nodes && held_up_->needed == found->needed)
    return;
  if (held_up_)
    found->since = std::min(found->since, held_up_->since);
  const auto& now = leader_.time().get();
  const auto* const undone = leader_.terms().confirms == durability::local
                                 ? " has delivered nothing new"
                                 : " has confirmed nothing";
  held_up_text_ = to_text(*found, leader_.subject() + undone, leader_.terms().min_in_sync,
                          now.wall - (now.steady - found->since));
  held_up_ = std::move(found);
  leader_.tell(&leader_observer::held_up, held_up_text_);
}

/// A shortage is told after `replica_lag`: new replicas and restarted nodes are back sooner.
void in_sync_keeper::tell_health() {
  set_health health{.members = set_.known().in_sync.size(),
                    .wanted = std::max<std::size_t>(record_.replicas.size(), replicas_),
                    .placed = record_.replicas.size(),
                    .is_held_up = held_up_.has_value()};
  for (const auto& each : set_.known().in_sync)
    health.member_sum += each.node;
  const auto now = leader_.time().steady();
  const auto grace = leader_.pace().replica_lag;
  if (health.members >= health.wanted)
    small_since_.reset();
  else if (!small_since_)
    small_since_ = now;
  if (small_since_ && now - *small_since_ < grace)
    return leader_.look_at(*small_since_ + grace);
  if (std::exchange(told_, health) != health)
    leader_.tell(&leader_observer::set_changed, health);
}

} // namespace waybill
