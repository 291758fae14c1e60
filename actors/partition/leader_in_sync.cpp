// Who belongs into the in-sync set, as its leader sees it, and how the coordinator's record of it
// is changed.
#include "actors/partition/partition_leader_state.hpp"
#include "actors/rules/alarms/alarms.hpp"
#include "actors/rules/replication/spread.hpp"
#include "storage/model/assert.hpp"

namespace waybill {

namespace {

/// The commit index waits for a replica that lacks so few entries, so that it can be added.
constexpr std::uint64_t near_entries = 64;

/// The preferred leader gets its partition back after so long in sync: who has just come may go
/// again.
constexpr milliseconds preferred_after{10'000};
constexpr milliseconds offer_again{1'000};
constexpr std::size_t hand_overs_max = 4; ///< of a node, at a time

bool contains(const std::vector<std::string>& nodes, const std::string& node) {
  return std::ranges::find(nodes, node) != nodes.end();
}
bool contains(const std::vector<member_record>& members, const std::string& node) {
  return std::ranges::find(members, node, &member_record::node) != members.end();
}

} // namespace

/// Whether a member whose node shall have no replica any more stays, until others have joined.
bool partition_leader_state::holds_leavers(milliseconds now) const {
  const auto leaves = [this](const member_record& m) { return !contains(record.replicas, m.node); };
  if (std::ranges::none_of(record.in_sync, leaves))
    return false;
  std::vector<std::string> members, absent;
  for (const auto& each : record.in_sync)
    members.push_back(each.node);
  for (const auto& [node, f] : followers)
    if (f.is_gone || (!f.follower && now - f.absent_since > args.node->cluster.replica_lag))
      absent.push_back(node);
  return !may_leave(record.replicas, members, absent);
}

set_question partition_leader_state::question_of_set() const {
  const auto now = now_of(*self).steady;
  const auto lag_max = args.node->cluster.replica_lag;
  set_question q{args.self,   in_sync->known().in_sync, {}, args.min_in_sync,
                 start_index, commits->committed()};
  const bool is_held = holds_leavers(now);
  for (const auto& [node, f] : followers) {
    replica_state each;
    each.name = f.name;
    if (f.name.copy ==
        copy_id{}) { // it has never answered: of the member on its node this is known
      const auto member = std::ranges::find(q.recorded, node_number(node), &replica_name::node);
      if (member == q.recorded.end())
        continue;
      each.name = *member;
    }
    each.stored = commits->on_disk(each.name);
    each.is_gone = f.is_gone;
    const auto silent_for = f.follower ? f.stream.waiting(now) : now - f.absent_since;
    each.is_late = silent_for > lag_max;
    each.is_slow = silent_for > lag_max / 2;
    each.is_wanted = contains(record.replicas, node) || (is_held && contains(record.in_sync, node));
    q.others.push_back(each);
  }
  return q;
}

void partition_leader_state::look_at_set() {
  if (now_is == phase::ended)
    return;
  if (held_up)
    look_at_wait(); // perhaps this has ended it
  if (followers.empty())
    return tell_of_set();
  if (in_sync->is_proposing())
    return;
  auto q = question_of_set();
  bool moved = false;
  for (const auto& each : q.others) {
    const bool is_member = std::ranges::find(q.recorded, each.name) != q.recorded.end();
    if (is_member)
      continue;
    if (is_nearly_in_sync(q, each, log->last().index, near_entries))
      commits->count(each.name);
    else if (commits->counts(each.name))
      moved = commits->uncount(each.name) || moved;
  }
  q.committed = commits->committed(); // it may just have moved, and who joins must have all of it
  if (const auto next = next_in_sync(q); next && args.node->coordinator_up)
    propose_set(*next);
  tell_of_set();
  look_at_leadership();
  if (moved)
    committed();
}

/// Who is added counts before anybody can read of it; who is removed counts until it is settled.
void partition_leader_state::propose_set(const std::vector<replica_name>& next) {
  for (const auto& each : next)
    commits->count(each);
  in_sync->propose(next);
  auto proposed = record;
  proposed.committed = std::max(proposed.committed, state->at());
  proposed.in_sync.clear();
  for (const auto& name : next) {
    const auto known = std::ranges::find(record.in_sync, name, name_of);
    if (known != record.in_sync.end()) {
      proposed.in_sync.push_back(*known);
      continue;
    }
    const auto found =
        std::ranges::find(followers, name, [](const auto& each) { return each.second.name; });
    WAYBILL_ASSERT(found != followers.end());
    proposed.in_sync.push_back({found->first, name.copy, found->second.process});
  }
  proposed_record = to_text(proposed);
  write_set();
}

/// Again and again over the same version, until the record was seen at a higher one.
void partition_leader_state::write_set() {
  const auto coordinator = find_role<coordinator_actor>(self->system(), role::coordinator);
  writing_set = true;
  self->request(coordinator, args.node->bounds.storage.request_timeout, atom::put_v,
                partition_key(args.partition), in_sync->known().version, proposed_record)
      .then(
          [this](const versioned_record& found) {
            writing_set = false;
            saw_record(found);
          },
          [this](const caf::error&) {
            writing_set = false;
            look_at_followers_soon();
          });
}

/// Somebody has changed who shall have replicas, or asks again for what is recorded.
void partition_leader_state::read_record() {
  if (now_is == phase::ended)
    return;
  if (!in_sync) // it begins
    return self->delayed_send(self, offer_again, atom::changed_v);
  is_urged = true;
  ask_for_record([this] { self->delayed_send(self, offer_again, atom::changed_v); });
}

void partition_leader_state::ask_for_record(std::function<void()> failed,
                                            std::function<void()> seen) {
  const auto coordinator = find_role<coordinator_actor>(self->system(), role::coordinator);
  self->request(coordinator, args.node->bounds.storage.request_timeout, atom::get_v,
                partition_key(args.partition))
      .then(
          [this, seen = std::move(seen)](const versioned_record& found) {
            saw_record(found);
            seen();
          },
          [failed = std::move(failed)](const caf::error&) { failed(); });
}

void partition_leader_state::saw_record(const versioned_record& found) {
  if (now_is == phase::ended)
    return;
  recorded_set::record seen{found.version, {}, {}};
  partition_record read;
  if (found.version != 0) {
    auto parsed = parse_partition_record(found.value);
    if (!parsed)
      return step_down(parsed.error());
    read = *std::move(parsed);
    seen.current = read.current;
    for (const auto& each : read.in_sync)
      seen.in_sync.push_back(name_of(each));
  }
  if (is_seen_to(seen))
    return;
  switch (in_sync->saw(seen)) {
  case recorded_set::next_step::step_down:
    return step_down({ec::not_leader, "another replica leads " + subject() + " by now"});
  case recorded_set::next_step::repeat:
    return look_at_followers_soon();
  case recorded_set::next_step::go_on:
    break;
  }
  if (found.version == in_sync->known().version) {
    record = std::move(read);
    take_replicas();
  }
  const bool moved = commits->settled(in_sync->known().in_sync);
  look_at_set();
  if (moved)
    committed();
}

wait_question partition_leader_state::question_of_wait(milliseconds now) const {
  wait_question q{{}, args.min_in_sync, small_since, now, args.node->cluster.replica_lag};
  for (const auto& [node, f] : followers) {
    if (f.is_let_go)
      continue;
    awaited_replica each{node, contains(record.in_sync, node)};
    // Another copy of its node is no member: it has to join first.
    const bool follows = f.follower && (!each.is_member || contains(commits->recorded(), f.name));
    const auto silent_for = follows ? f.stream.waiting(now) : now - f.absent_since;
    if (!follows || silent_for > milliseconds{})
      each.silent_since = now - silent_for;
    q.others.push_back(std::move(each));
  }
  return q;
}

/// Also while it recovers: then its parent has to say why nobody leads.
void partition_leader_state::look_at_wait() {
  const auto now = now_of(*self);
  auto found = find_wait(question_of_wait(now.steady));
  if (!found) {
    if (std::exchange(held_up, std::nullopt))
      waits_alarm->take_back(subject() + " confirms again");
    return;
  }
  if (held_up && held_up->nodes == found->nodes && held_up->needed == found->needed)
    return;
  if (held_up)
    found->since = std::min(found->since, held_up->since);
  const auto undone =
      args.confirms == durability::local ? " has delivered nothing new" : " has confirmed nothing";
  held_up_text =
      to_text(*found, subject() + undone, args.min_in_sync, now.wall - (now.steady - found->since));
  held_up = std::move(found);
  waits_alarm->raise(held_up_text);
  if (now_is == phase::recovering)
    self->send(args.parent, atom::announce_v, args.partition, what_holds_up());
}

std::string partition_leader_state::what_holds_up() const {
  return held_up ? held_up_text + ". " + std::string{find_alarm_kind("partition-waits")->advice}
                 : std::string{};
}

/// A topic that was made before that was recorded has as many as its partitions' records name.
std::size_t partition_leader_state::replicas_wanted() const {
  return std::max<std::size_t>(record.replicas.size(), args.replicas);
}

/// Not of what passes: replicas that begin, or whose node is started again, are soon back.
void partition_leader_state::tell_of_set() {
  const auto members = in_sync->known().in_sync.size();
  const auto wanted = replicas_wanted();
  const auto now = now_of(*self).steady;
  const auto grace = args.node->cluster.replica_lag;
  if (members >= wanted)
    small_since.reset();
  else if (!small_since)
    small_since = now;
  if (small_since && now - *small_since < grace) {
    return look_at_followers_at(*small_since + grace);
  }
  const auto count = std::to_string(members) + " of " + std::to_string(wanted) + " replicas of " +
                     subject() + " are in sync";
  const auto nowhere = wanted - record.replicas.size();
  if (members < wanted && !under_replicated->is_raised())
    under_replicated->raise("only " + count +
                            (nowhere == 0 ? ""
                                          : ", and only " + std::to_string(record.replicas.size()) +
                                                " nodes are to have one"));
  else if (members >= wanted && under_replicated->is_raised())
    under_replicated->take_back(count + " again");
  const bool at_minimum = members < wanted && members <= args.min_in_sync && !held_up;
  if (at_minimum && !set_at_minimum->is_raised())
    set_at_minimum->raise(count + ", and it takes " + std::to_string(args.min_in_sync) +
                          " to confirm anything: one more that fails stops " + subject());
  else if (!at_minimum && set_at_minimum->is_raised())
    set_at_minimum->take_back(count);
}

/// The follower that has most claims the next epoch: its clients are served on without a pause.
void partition_leader_state::hand_over() {
  const auto end = [this](auto&&...) {
    if (now_is == phase::ended)
      return;
    handed_over = true;
    stop_if_idle();
  };
  const follower_place* best = nullptr;
  for (const auto& [node, f] : followers)
    if (f.peer && f.follower &&
        std::ranges::find(in_sync->known().in_sync, f.name) != in_sync->known().in_sync.end() &&
        (!best || commits->on_disk(f.name) > commits->on_disk(best->name)))
      best = &f;
  if (!best)
    return end();
  self->request(best->peer, args.node->cluster.session_timeout, atom::claim_v, args.partition,
                args.leading)
      .then([end](done) { end(); }, [end](const caf::error&) { end(); });
}

/// Load stays even: a leader goes back to where it should be, and away from where it shall not be.
void partition_leader_state::look_at_leadership() {
  if (now_is != phase::leading || offering.has_value() || !args.node->coordinator_up ||
      record.replicas.empty() || record.replicas.front() == args.node->node)
    return;
  std::vector<std::string> able;
  for (const auto& each : record.in_sync)
    if (const auto f = followers.find(each.node); f != followers.end() && f->second.peer &&
                                                  f->second.follower &&
                                                  f->second.name == name_of(each))
      able.push_back(each.node);
  const auto next = better_leader(args.node->node, record.replicas, able);
  if (!next)
    return successor.reset();
  const auto now = now_of(*self).steady;
  if (!successor || successor->first != *next)
    successor = {*next, now};
  const bool is_unwanted = !contains(record.replicas, args.node->node);
  if (is_unwanted && holds_leavers(now)) // the preferred one may be among those that join
    return look_at_followers_at(now + offer_again);
  const bool at_once = is_urged || is_unwanted;
  const auto due = successor->second + (at_once ? milliseconds{} : preferred_after);
  if (now < due)
    look_at_followers_at(due);
  else if (args.node->handing_over >= hand_overs_max)
    look_at_followers_at(now + offer_again);
  else
    offer_leadership(*next);
}

/// It goes on leading until the other has won: what producers send in between is a repeat there.
void partition_leader_state::offer_leadership(const std::string& to) {
  offering.emplace(args.node);
  self->request(followers.at(to).peer, args.node->cluster.session_timeout, atom::claim_v,
                args.partition, args.leading)
      .then(
          [this, to](done) {
            step_down({ec::not_leader, "node " + to + " leads " + subject() + " now"});
          },
          [this, to](const caf::error&) {
            offering.reset();
            successor = {to, now_of(*self).steady + offer_again};
            look_at_followers_at(successor->second);
          });
}

} // namespace waybill
