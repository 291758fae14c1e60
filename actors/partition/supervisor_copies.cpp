// This node's copies of partitions: each follows a leader, claims when there is none, or leads.
// When to claim is decided by actors/rules/replication/election. Source: docs/design.md, section 4
// ("Election").
#include "actors/partition/partition_leader.hpp"
#include "actors/partition/partition_supervisor_state.hpp"
#include "actors/partition/replica_follower.hpp"
#include "actors/rules/replication/lost_record.hpp"

#include <algorithm>
#include <set>

namespace waybill {

namespace {

constexpr milliseconds ask_coordinator_again{500}; ///< for a coordinator that does not answer

} // namespace

partition_supervisor_state::own_copy* partition_supervisor_state::own_of(partition_id id) {
  auto* t = topic_of(id);
  return t && id.number < t->slots.size() && t->slots[id.number].own ? &*t->slots[id.number].own
                                                                     : nullptr;
}

std::string partition_supervisor_state::subject_of(partition_id id) {
  const auto* t = topic_of(id);
  return partition_text(t ? t->name : std::to_string(id.topic.value), id.number);
}

std::string partition_supervisor_state::name_for_alarms(partition_id id) {
  const auto* t = topic_of(id);
  return partition_name(t ? t->name : std::to_string(id.topic.value), id.number);
}

// ---- A copy
// --------------------------------------------------------------------------------------

/// `found`: the partition's record; a single node reads it when it claims.
void partition_supervisor_state::begin_partition(partition_id id, const versioned_record& found) {
  auto& s = topic_of(id)->slots[id.number];
  if (s.own)
    return;
  if (is_clustered()) {
    const auto record = parse_partition_record(found.value);
    if (!record)
      return offline(id, record.error());
    if (!has_replica(*record, node->node)) { // others have it
      s.settled = true;
      return delete_copy(id, found);
    }
    s.own.emplace();
    s.own->record = *record;
    s.own->version = found.version;
    s.own->recorded = record->current;
    remember(*topic_of(id), record->replicas);
  } else {
    s.own.emplace();
  }
  count_copy(id);
  ask_for_copy(id);
}

void partition_supervisor_state::ask_for_copy(partition_id id) {
  self->request(writer, caf::infinite, atom::copy_v, id) // it answers, or the node ends with it
      .then([this, id](copy_id copy) { copy_begun(id, copy); },
            [this, id](const caf::error& why) { offline(id, to_failure(why)); });
}

void partition_supervisor_state::copy_begun(partition_id id, copy_id copy) {
  auto* own = own_of(id);
  if (!own || own->is_ending || topic_of(id)->record.deleted || stopping)
    return;
  own->copy = copy;
  begin_follower(id);
  own->sure.stops_asking();
  ask_what_is_committed(id);
  look(id);
}

void partition_supervisor_state::begin_follower(partition_id id) {
  auto* own = own_of(id);
  if (!is_clustered() || own->follower || own->leader || own->is_given_up || stopping)
    return;
  own->follower = spawn_replica_follower(self->system(), {node,
                                                          id,
                                                          topic_of(id)->name,
                                                          {node_number(node->node), own->copy},
                                                          topic_of(id)->record.confirms,
                                                          self});
  self->monitor(own->follower);
  children[own->follower.address()] = id;
}

// ---- Who leads
// -----------------------------------------------------------------------------------

/// Reads the record before anything is concluded from it.
void partition_supervisor_state::look(partition_id id) {
  auto* own = own_of(id);
  if (!own || stopping || topic_of(id)->record.deleted)
    return;
  if (!own->is_ending && std::exchange(own->lacks_room, false))
    return ask_for_copy(id);
  if ((own->copy == copy_id{} && !own->is_given_up) || own->leader || own->reading || own->claiming)
    return;
  begin_follower(id);
  if (own->asked.empty() && sight_of(own->record.leader).first == leader_sight::heard &&
      own->record.current != epoch{}) {
    own->turn.reset();
    own->asking.reset();
    return;
  }
  own->reading = true;
  self->request(coordinator(), patience(), atom::get_v, partition_key(id))
      .then(
          [this, id](const versioned_record& found) {
            if (auto* asked = own_of(id)) {
              asked->reading = false;
              take_record(id, found);
              judge(id);
            }
          },
          [this, id](const caf::error& why) {
            auto* asked = own_of(id);
            if (!asked)
              return;
            asked->reading = false;
            answer_asked(*asked, to_failure(why));
            self->delayed_send(self, ask_coordinator_again, atom::open_v, id);
          });
}

void partition_supervisor_state::take_record(partition_id id, const versioned_record& found) {
  auto* own = own_of(id);
  if (found.version == 0) {
    own->record = {};
    own->version = 0;
    own->recorded = {};
    return;
  }
  auto record = parse_partition_record(found.value);
  if (!record)
    return offline(id, record.error());
  own->version = found.version;
  own->recorded = record->current;
  if (record->current >=
      own->record.current) // else a newer leader has asked to be followed meanwhile
    own->record = *std::move(record);
}

/// Its turn is counted from the first look that found the epoch without a leader.
void partition_supervisor_state::judge(partition_id id) {
  auto* own = own_of(id);
  const auto& t = *topic_of(id);
  if (t.slots[id.number].out_of_service || stopping || t.record.deleted)
    return;
  if (!is_clustered())
    return claim(id);
  if (own->claiming || own->leader)
    return; // another look was faster
  if (is_outdated(own->recorded, node->data->promised(id)))
    return await_record(id);
  if (own->version == 0)
    return; // the topic is being made, or deleted
  auto c = candidate_of(t, *own, id);
  if (must_ask(c)) {
    ask_for_ends(id);
    c = candidate_of(t, *own, id); // somebody may have been asked just now
  }
  if (const auto other = whom_to_ask(c))
    ask_to_claim(id, *other);
  const auto delay = claim_delay(c);
  if (!delay) {
    own->turn.reset();
    if (lacks_a_word(c))
      tell_lacking_word(id, c);
    return answer_asked(
        *own, failure{ec::not_leader, "this replica of " + subject_of(id) +
                                          " is not in sync, or another one's log is longer"});
  }
  const auto now = now_of(*self).steady;
  if (!own->turn || own->turn->first != own->record.current)
    own->turn = {own->record.current, now + *delay};
  const auto left = std::min(own->turn->second, now + *delay) - now;
  if (left <= milliseconds{0})
    claim(id);
  else
    self->delayed_send(self, left, atom::open_v, id);
}

member_record partition_supervisor_state::self_as_member(const own_copy& own) const {
  return {node->node, own.copy, node->process};
}

std::pair<leader_sight, milliseconds>
partition_supervisor_state::sight_of(const member_record& leader) const {
  const auto now = now_of(*self).steady;
  if (leader.node == node->node)
    return {leader_sight::gone, {}}; // its own former one: it does not lead now
  const auto found = peers.find(leader.node);
  const bool is_listed = !nodes || nodes->contains(leader.node);
  if (found == peers.end() || found->second.now == peer_news::state::lost) {
    const auto since = silent_since.find(leader.node);
    return {is_listed ? leader_sight::silent : leader_sight::gone,
            now - (since == silent_since.end() ? began : since->second)};
  }
  const auto& seen = found->second;
  const bool is_same = seen.process == leader.process;
  return {is_same && seen.now == peer_news::state::up ? leader_sight::heard : leader_sight::gone,
          {}};
}

candidate partition_supervisor_state::candidate_of(const topic& t, const own_copy& own,
                                                   partition_id id) const {
  candidate c;
  c.self = name_of(self_as_member(own));
  c.current = own.record.current;
  c.leader = name_of(own.record.leader);
  std::tie(c.sight, c.silent_for) = sight_of(own.record.leader);
  c.session_timeout = node->cluster.session_timeout;
  c.min_in_sync = t.record.min_in_sync;
  c.was_asked = !own.asked.empty() && own.record.current <= own.asked_in;
  std::set<std::string> keepers(own.record.replicas.begin(), own.record.replicas.end());
  for (const auto& each : own.record.in_sync) {
    const auto name = name_of(each);
    c.in_sync.push_back(name);
    keepers.insert(each.node);
    if (each.node == node->node)
      continue;
    const auto found = peers.find(each.node);
    if (found == peers.end() ? nodes && !nodes->contains(each.node)
                             : found->second.now == peer_news::state::gone)
      c.gone.push_back(name);
  }
  c.reachable = 0;
  for (const auto& each : keepers) {
    const auto found = peers.find(each);
    const bool is_up = found != peers.end() && found->second.now == peer_news::state::up;
    c.reachable += each == node->node || is_up ? 1 : 0;
  }
  for (const auto& each : own.record.replicas) {
    if (each == node->node)
      break;
    c.place_in_replicas += !nodes || nodes->contains(each) ? 1 : 0;
  }
  c.keepers = keepers.size();
  c.is_sure = own.sure.is_sure(own.copy, session_number);
  c.is_whole = own.sure.is_whole(own.copy);
  if (must_ask(c))
    add_log_ends(own, id, c);
  return c;
}

// ---- A claim
// -------------------------------------------------------------------------------------

/// A copy that lacks what is committed has lost it: it does not claim.
void partition_supervisor_state::claim(partition_id id) {
  auto* own = own_of(id);
  const auto here = node->data->current(id);
  if (!here && here.error().code == ec::damaged)
    return renew_copy(id, here.error());
  if (!here && here.error().code == ec::overloaded)
    return again_later(id, here.error());
  if (!here)
    return offline(id, here.error());
  if (here->damage)
    return renew_copy(id, *here->damage);
  if (is_clustered() && here->last.index < own->record.committed.index)
    return renew_copy(id,
                      {ec::damaged, "the copy has lost entries " +
                                        std::to_string(here->last.index.value + 1) + " to " +
                                        std::to_string(own->record.committed.index.value) +
                                        " at least, which were committed: messages from offset " +
                                        std::to_string(here->next_offset.value) + " on"});
  own->claiming = true;
  write_claim(id, claimed(*topic_of(id), *own, id));
}

partition_record partition_supervisor_state::claimed(const topic& t, const own_copy& own,
                                                     partition_id id) const {
  auto next = own.record;
  next.current = epoch_after(next.current, now_of(*self).wall);
  next.leader = self_as_member(own);
  next.in_sync = {next.leader};
  if (is_clustered()) {
    const auto set = claimed_set(candidate_of(t, own, id));
    next.in_sync.clear();
    for (const auto& name : set) {
      const auto known = std::ranges::find(own.record.in_sync, name, name_of);
      next.in_sync.push_back(name == name_of(next.leader) ? next.leader : *known);
    }
  } else {
    next.replicas = {node->node};
  }
  if (const auto here = node->data->current(id); here && here->checkpointed)
    next.committed = std::max(next.committed, here->checkpointed->at);
  return next;
}

void partition_supervisor_state::write_claim(partition_id id, const partition_record& next) {
  self->request(coordinator(), patience(), atom::put_v, partition_key(id), own_of(id)->version,
                to_text(next))
      .then([this, id, next](const versioned_record& after) { claim_answered(id, next, after); },
            // The write may have arrived, or still will: only the record tells.
            [this, id, next](const caf::error&) {
              self->request(coordinator(), patience(), atom::get_v, partition_key(id))
                  .then([this, id,
                         next](const versioned_record& now) { claim_answered(id, next, now); },
                        [this, id](const caf::error& why) {
                          if (auto* own = own_of(id)) {
                            own->claiming = false;
                            answer_asked(*own, to_failure(why));
                            again_later(id, to_failure(why));
                          }
                        });
            });
}

void partition_supervisor_state::claim_answered(partition_id id, const partition_record& next,
                                                const versioned_record& found) {
  auto* own = own_of(id);
  if (!own)
    return;
  if (found.value == to_text(next))
    return won(id, next, found.version);
  if (found.version == own->version)
    return write_claim(id, next); // the same version again settles nothing
  own->claiming = false;
  take_record(id, found);
  judge(id); // somebody else was faster
}

/// From here on nothing is answered for earlier epochs: the follower ends first.
void partition_supervisor_state::won(partition_id id, const partition_record& next,
                                     std::uint64_t version) {
  auto* own = own_of(id);
  const auto lacking = own->record.committed;
  own->record = next;
  own->version = version;
  own->turn.reset();
  own->sure.stops_asking();
  if (!own->follower)
    return lead(id, lacking, nullptr);
  const auto follower = std::exchange(own->follower, {});
  children.erase(follower.address());
  self->request(follower, patience(), atom::stop_v)
      .then([this, id, lacking](const snapshot_ptr& applied) { lead(id, lacking, applied); },
            [this, id, lacking](const caf::error&) { lead(id, lacking, nullptr); });
}

void partition_supervisor_state::lead(partition_id id, const log_position& lacking,
                                      const snapshot_ptr& applied) {
  auto* t = topic_of(id);
  auto* own = own_of(id);
  if (!own)
    return;
  own->claiming = false;
  if (t->record.deleted || stopping)
    return answer_asked(*own, failure{ec::stopping, "the node is stopping"});
  partition_leader_args args{.node = node,
                             .parent = self,
                             .partition = id,
                             .topic = t->name,
                             .leading = own->record.current,
                             .self = name_of(self_as_member(*own)),
                             .retention = t->record.retention,
                             .committed = lacking,
                             .record = own->record,
                             .version = own->version,
                             .min_in_sync = t->record.min_in_sync,
                             .confirms = t->record.confirms,
                             .replicas = t->record.replicas,
                             .peers = {},
                             .applied = applied};
  for (const auto& [peer_name, each] : peers)
    args.peers.push_back(each);
  own->leader = spawn_partition_leader(self->system(), std::move(args));
  self->monitor(own->leader);
  children[own->leader.address()] = id;
  no_leader(id, {ec::partition_offline, subject_of(id) + " is recovering; repeat"});
  answer_asked(*own, std::nullopt);
}

void partition_supervisor_state::answer_asked(own_copy& own, const std::optional<failure>& why) {
  if (auto forced = std::exchange(own.forcing, std::nullopt)) {
    if (why)
      forced->first.deliver(to_error(*why));
    else
      forced->first.deliver(forced->second);
  }
  for (auto& each : std::exchange(own.asked, {})) {
    if (why)
      each.deliver(to_error(*why));
    else
      each.deliver(done{});
  }
}

void partition_supervisor_state::leads_now(partition_id id, epoch since) {
  auto* own = own_of(id);
  if (!own || !own->leader)
    return;
  rota->begin(id, now_of(*self).steady);
  arm_audit();
  set_leader(id, {node->node, since, own->leader});
  announce({id, since, caf::actor_cast<caf::strong_actor_ptr>(own->leader)});
}

} // namespace waybill
