// What a leader does when the coordinator has lost the record of its partition, or is back from a
// backup with an older one: it goes on, and writes the record back once it is safe that nobody else
// was elected in the lost one. Then it begins the next epoch, so that whoever was cannot act on it.
// Source: docs/design.md, section 4 ("When the coordinator has lost its records").
#include "actors/coordination/known_topics.hpp"
#include "actors/partition/partition_leader_state.hpp"
#include "actors/rules/replication/lost_record.hpp"

namespace waybill {

namespace {

/// Who was elected in the lost record may have gone by a clock that is so much ahead.
constexpr std::chrono::minutes clocks_apart_max{10};

} // namespace

/// Whose copies may claim by the record alone. Their nodes ask again as long as it is an old one.
caf::result<log_index> partition_leader_state::coordinator_is_back() {
  const auto not_yet = [this] {
    return to_error({ec::partition_offline, "nobody knows now whether the record of " + subject() +
                                                " is an old one; repeat"});
  };
  if (!in_sync || now_is == phase::ended) // it begins, or is over
    return not_yet();
  const auto promise = self->make_response_promise<log_index>();
  const kept_promise<log_index> answer{promise};
  ask_for_record([answer, not_yet] { answer.deliver(not_yet()); },
                 [this, answer, not_yet] {
                   if (lost || now_is == phase::ended)
                     answer.deliver(not_yet());
                   else
                     answer.deliver(now_is == phase::recovering ? log_index{}
                                                                : commits->committed());
                 });
  return promise;
}

/// @returns whether it was seen to
bool partition_leader_state::is_seen_to(const recorded_set::record& found) {
  if (!args.node->cluster.is_clustered)
    return false;
  switch (judge_record(in_sync->known(), args.leading, found)) {
  case record_finding::stands:
    lost.reset();
    return false;
  case record_finding::superseded:
    step_down({ec::not_leader, "another replica leads " + subject() + " by now"});
    return true;
  case record_finding::is_lost:
    break;
  }
  if (lost) {
    lost->version = found.version;
    write_back();
    return true;
  }
  lost.emplace(lost_record{found.version, {}, {args.self}});
  const auto coordinator = find_role<coordinator_actor>(self->system(), role::coordinator);
  self->request(coordinator, args.node->bounds.storage.request_timeout, atom::get_v,
                deleted_key(args.partition.topic))
      .then(
          [this](const versioned_record& deleted) {
            if (deleted.version != 0)
              return step_down({ec::not_leader, "the topic \"" + args.topic + "\" was deleted"});
            call_followers();
          },
          [this](const caf::error&) { lost.reset(); }); // it is asked for the record again
  return true;
}

/// Each is asked anew whether it follows: who claims, or has promised a higher epoch, says so.
void partition_leader_state::call_followers() {
  if (!lost || now_is == phase::ended)
    return;
  for (auto& [node, f] : followers)
    if (f.follower)
      follower_down(f.follower.address());
  lost->is_asking = true;
  look_at_followers_soon();
  write_back();
}

/// An answer to a question from before the loss was seen proves nothing.
void partition_leader_state::follows_still(follower_place& f) {
  if (!lost || !lost->is_asking || now_is == phase::ended)
    return;
  if (lost->asked.contains(f.node)) {
    lost->follow.push_back(f.name);
    write_back();
  } else if (f.follower) {
    follower_down(f.follower.address());
  }
}

void partition_leader_state::write_back() {
  if (!lost || !lost->is_asking || lost->is_writing || now_is == phase::ended)
    return;
  std::vector<std::uint64_t> replicas;
  for (const auto& each : record.replicas)
    replicas.push_back(node_number(each));
  const auto may = [&](const std::vector<replica_name>& members) {
    return may_write_back(members, replicas, lost->follow, args.min_in_sync);
  };
  if (!may(in_sync->known().in_sync) || (in_sync->proposed() && !may(*in_sync->proposed())))
    return;
  lost->is_writing = true;
  auto next = record;
  next.current = epoch_after(args.leading, now_of(*self).wall + clocks_apart_max);
  next.committed = std::max(next.committed, state->at());
  const auto coordinator = find_role<coordinator_actor>(self->system(), role::coordinator);
  self->request(coordinator, args.node->bounds.storage.request_timeout, atom::put_v,
                partition_key(args.partition), lost->version, to_text(next))
      .then(
          [this, asked = to_text(next)](const versioned_record& found) {
            lost.reset();
            if (now_is == phase::ended)
              return;
            if (found.value != asked)
              return saw_record(found);
            step_down({ec::not_leader, "the coordinator had lost the record of " + subject() +
                                           ": it is written back, and the next epoch begins"});
          },
          [this](const caf::error&) { lost.reset(); }); // it may have arrived, or still will
}

} // namespace waybill
