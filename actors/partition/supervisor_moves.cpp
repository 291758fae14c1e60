// Who shall have a partition's replicas, as people change it: copies begin and end by the record;
// and leaders that are made by force. Source: docs/design.md, section 4 ("Moving", "Election").
#include "actors/partition/partition_supervisor_state.hpp"
#include "actors/rules/books/lost_list.hpp"
#include "actors/rules/replication/lost_record.hpp"

#include <algorithm>
#include <set>

namespace waybill {

namespace {

bool names_one(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

/// A sound copy that lacks the end of what was committed, as after a restore: by force it leads
/// with what it has.
bool ends_too_early(const store& data, partition_id id, const partition_record& record) {
  const auto here = data.current(id);
  return here && !here->damage && here->last.index < record.committed.index;
}

} // namespace

node_list partition_supervisor_state::list_nodes() const {
  std::map<std::string, node_view> all;
  all[node->node].record = {node->process, {}, {}, {}, 0, node->started};
  all[node->node].reachable = true;
  for (const auto& [node_name, record] : nodes.value_or(std::map<std::string, node_record>{}))
    all[node_name].record = record;
  for (const auto& [node_name, seen] : peers)
    all[node_name].reachable = seen.now == peer_news::state::up;
  node_list result;
  for (auto& [node_name, each] : all) {
    each.name = node_name;
    result.push_back(std::move(each));
  }
  return result;
}

/// @errors `unknown_topic`, `unknown_partition`, `bad_argument` on a single node
result<partition_id> partition_supervisor_state::find_partition(const std::string& topic_name,
                                                                std::uint32_t number) const {
  const auto found = topics.find(topic_name);
  if (found == topics.end() || found->second.record.deleted)
    return unknown(topic_name);
  const auto& t = found->second;
  if (number >= t.record.partitions)
    return failure{ec::unknown_partition, "topic \"" + topic_name + "\" has partitions 0 to " +
                                              std::to_string(t.record.partitions - 1) + ", not " +
                                              std::to_string(number)};
  if (!is_clustered())
    return failure{ec::bad_argument, "this is a single node: its partitions have nowhere to go"};
  return partition_id{t.record.id, number};
}

// ---- Moving
// --------------------------------------------------------------------------------------

std::optional<failure> partition_supervisor_state::check_move(const move_wish& wish,
                                                              const partition_record& now) const {
  const auto subject = partition_text(wish.topic, wish.partition);
  if (std::set<std::string>(wish.nodes.begin(), wish.nodes.end()).size() != wish.nodes.size())
    return failure{ec::bad_argument, "a node has one replica of " + subject + ", not several"};
  for (const auto& each : wish.nodes)
    if (!names_one(now.replicas, each) && !(nodes && nodes->contains(each)))
      return failure{ec::not_found, "the cluster has no live node \"" + each +
                                        "\" that could get a replica of " + subject +
                                        "; `waybill node list` shows its nodes"};
  const auto least = topics.at(wish.topic).record.min_in_sync;
  if (wish.nodes.size() < least)
    return failure{ec::bad_argument, subject + " needs " + std::to_string(least) +
                                         " replicas in sync to confirm anything: name as many "
                                         "nodes at least, not " +
                                         std::to_string(wish.nodes.size())};
  return std::nullopt;
}

caf::result<done> partition_supervisor_state::move(const move_wish& wish) {
  const auto id = find_partition(wish.topic, wish.partition);
  if (!id)
    return to_error(id.error());
  auto answer = self->make_response_promise<done>();
  write_replicas(*id, wish, answer);
  return answer;
}

/// Over the version that was read; again if somebody else was faster.
void partition_supervisor_state::write_replicas(partition_id id, const move_wish& wish,
                                                caf::typed_response_promise<done> answer) {
  auto refuse = [answer](const failure& why) mutable { answer.deliver(to_error(why)); };
  auto failed = [answer](const caf::error& why) mutable { answer.deliver(why); };
  auto is_written = [this, id, wish, answer](const partition_record& before) mutable {
    tell_of_replicas(id, before, wish.nodes);
    answer.deliver(done{});
  };
  self->request(coordinator(), patience(), atom::get_v, partition_key(id))
      .then(
          [this, id, wish, answer, refuse, failed,
           is_written](const versioned_record& found) mutable {
            if (!topic_of(id) || found.version == 0)
              return refuse(unknown(wish.topic));
            const auto before = parse_partition_record(found.value);
            if (!before)
              return refuse(before.error());
            if (const auto why = check_move(wish, *before))
              return refuse(*why);
            if (before->replicas == wish.nodes) // whoever has not heard of it hears it again
              return is_written(*before);
            if (const auto had = before->replicas.size();
                wish.nodes.size() < had && topics.at(wish.topic).record.replicas == 0)
              return change_record( // of a topic that is older than this number
                  wish.topic, id.topic,
                  [had](topic_record& r) { r.replicas = static_cast<std::uint32_t>(had); },
                  [this, id, wish, answer, refuse](const failure* why) mutable {
                    if (why)
                      refuse(*why);
                    else
                      write_replicas(id, wish, answer);
                  });
            auto next = *before;
            next.replicas = wish.nodes;
            const auto asked = to_text(next);
            self->request(coordinator(), patience(), atom::put_v, partition_key(id), found.version,
                          asked)
                .then(
                    [this, id, wish, answer, asked, is_written,
                     old = *before](const versioned_record& after) mutable {
                      if (after.value == asked)
                        is_written(old);
                      else
                        write_replicas(id, wish, answer);
                    },
                    failed);
          },
          failed);
}

/// The leader, and every node that had a replica or shall have one.
void partition_supervisor_state::tell_of_replicas(partition_id id, const partition_record& before,
                                                  const std::vector<std::string>& now) {
  if (const auto found = leading.find(id); found != leading.end())
    self->send(found->second.leader, atom::changed_v);
  for (const auto& [node_name, each] : peers)
    if (each.now == peer_news::state::up &&
        (names_one(now, node_name) || has_replica(before, node_name)))
      self->send(each.partitions, atom::changed_v, id);
  record_changed(id);
}

/// A copy begins here, or ends, if the record says so. Whoever wants that says it again.
void partition_supervisor_state::record_changed(partition_id id) {
  const auto is_served = [this, id] {
    const auto* t = topic_of(id);
    return t && !t->record.deleted && id.number < t->slots.size() && !stopping;
  };
  if (!is_served())
    return;
  self->request(coordinator(), patience(), atom::get_v, partition_key(id))
      .then(
          [this, id, is_served](const versioned_record& found) {
            const auto record = parse_partition_record(found.value);
            if (!is_served() || !record)
              return;
            auto* own = own_of(id);
            if (!own)
              return begin_partition(id, found);
            own->record.replicas = record->replicas;
            remember(*topic_of(id), record->replicas);
            const bool is_busy = own->leader || own->claiming || own->is_ending;
            if (!is_busy && !has_replica(*record, node->node))
              end_copy(id);
            else if (!is_busy)
              look(id); // it may have had no record
          },
          [](const caf::error&) {});
}

/// The follower ends first, so that nothing more of it reaches the writer. Then the record is read
/// once more: what it says by then is what happens to the copy.
void partition_supervisor_state::end_copy(partition_id id) {
  auto& own = *own_of(id);
  own.is_ending = true;
  own.copy = copy_id{};
  answer_asked(own, failure{ec::not_leader, "this node's copy of " + subject_of(id) + " ends"});
  if (own.follower)
    return self->send_exit(own.follower, caf::exit_reason::user_shutdown);
  topic_of(id)->slots[id.number].own.reset();
  record_changed(id);
}

/// What was read may be old: a coordinator of several servers answers from any of them. The record
/// is written over as it is, which succeeds only if it is the newest.
/// @param found has this node in neither list
void partition_supervisor_state::delete_copy(partition_id id, const versioned_record& found) {
  const auto here = node->data->current(id);
  if (!here)
    return; // there is none
  // Who had replicas before this copy's last leader says nothing of who has them now.
  const auto record = parse_partition_record(found.value);
  if (!record || is_outdated(record->current, node->data->promised(id)))
    return;
  if (here->last.written < record->forced) // a person chose a leader that may lack what is here
    return raise_alarm(
        *self, {"unknown-copy", name_for_alarms(id), alarm_level::critical,
                "node " + node->node + " keeps its copy of " + subject_of(id) +
                    " from before a person chose the leader: it may have messages that are gone "
                    "there. `waybill partition move` with this node among the others lists them",
                true});
  self->request(coordinator(), patience(), atom::put_v, partition_key(id), found.version,
                found.value)
      .then(
          [this, id, found](const versioned_record& after) {
            if (after.version != found.version + 1 || after.value != found.value)
              return record_changed(id);
            if (!own_of(id))
              self->request(writer, caf::infinite, atom::end_copy_v, id).then([](done) {});
          },
          [](const caf::error&) {}); // it stays until the next start
}

// ---- By force
// -------------------------------------------------------------------------------------

caf::result<forced_leader> partition_supervisor_state::force(const std::string& topic_name,
                                                             std::uint32_t number,
                                                             const std::string& on) {
  const auto id = find_partition(topic_name, number);
  if (!id)
    return to_error(id.error());
  if (const auto found = leading.find(*id); found != leading.end())
    return to_error({ec::not_allowed, subject_of(*id) + " is led by node " + found->second.node +
                                          ": nothing is gained by force"});
  if (on == node->node)
    return force_here(*id);
  const auto found = peers.find(on);
  if (found == peers.end() || found->second.now != peer_news::state::up)
    return to_error({ec::not_found, "node \"" + on + "\" cannot be reached from node " +
                                        node->node + "; `waybill node list` shows who can"});
  auto answer = self->make_response_promise<forced_leader>();
  self->request(found->second.partitions, patience() * 2, atom::force_v, *id)
      .then([answer](const forced_leader& how) mutable { answer.deliver(how); },
            [answer](const caf::error& why) mutable { answer.deliver(why); });
  return answer;
}

caf::result<forced_leader> partition_supervisor_state::force_here(partition_id id) {
  auto* own = own_of(id);
  const auto refuse = [](ec code, std::string why) { return to_error({code, std::move(why)}); };
  const bool is_short = own && own->is_given_up && ends_too_early(*node->data, id, own->record);
  if (own && own->is_given_up && !is_short) { // no leader will ask for it any more
    replace_given_up(id, {});
    // A client repeats by itself what may be repeated, and this is a person's to decide.
    return refuse(ec::not_allowed, "node " + node->node + "'s copy of " + subject_of(id) +
                                       " is damaged: what it had is listed, and it is begun anew, "
                                       "empty; say it again to lead with nothing");
  }
  if (!own || (own->copy == copy_id{} && !is_short))
    return refuse(ec::not_found, "node " + node->node + " has no replica of " + subject_of(id));
  if (own->leader || own->claiming || own->forcing || stopping)
    return refuse(ec::overloaded, "node " + node->node + " leads " + subject_of(id) +
                                      " already, or tries to; look again");
  auto answer = self->make_response_promise<forced_leader>();
  own->forcing.emplace(answer, forced_leader{});
  own->claiming = true;
  self->request(coordinator(), patience(), atom::get_v, partition_key(id))
      .then([this, id](const versioned_record& found) { claim_by_force(id, found); },
            [this, id](const caf::error& why) {
              if (auto* asked = own_of(id)) {
                asked->claiming = false;
                answer_asked(*asked, to_failure(why));
              }
            });
  return answer;
}

/// Its log is the partition's from here on: what it lacks is gone, and the record must not ask for
/// it.
void partition_supervisor_state::claim_by_force(partition_id id, const versioned_record& found) {
  auto* own = own_of(id);
  if (!own)
    return;
  own->claiming = false;
  take_record(id, found);
  const auto here = node->data->current(id);
  const auto self_name = name_of(self_as_member(*own));
  if (own->version == 0 || !here || here->damage)
    return answer_asked(*own, failure{ec::damaged, "node " + node->node + " has no sound copy of " +
                                                       subject_of(id)});
  if (std::ranges::find(own->record.in_sync, self_name, name_of) != own->record.in_sync.end() &&
      !lacks_a_word(candidate_of(*topic_of(id), *own, id)))
    return answer_asked(*own,
                        failure{ec::not_allowed, "node " + node->node + " is in sync: it leads " +
                                                     subject_of(id) +
                                                     " without force when the leader is "
                                                     "gone"});
  if (std::exchange(own->is_given_up, false))
    own->copy = here->copy;
  auto& told = own->forcing->second;
  told.committed = own->record.committed;
  told.last = here->last.index;
  told.next_offset = here->next_offset;
  const auto there = node->data->entry_at(id, told.committed.index);
  told.has_committed = is_in_log(there ? *there : std::nullopt, *here, told.committed);
  auto next = own->record;
  next.current = epoch_after(next.current, now_of(*self).wall);
  next.forced = told.leading = next.current;
  next.leader = self_as_member(*own);
  next.in_sync = {next.leader};
  next.committed = here->checkpointed ? here->checkpointed->at : log_position{};
  if (!names_one(next.replicas, node->node))
    next.replicas.push_back(node->node);
  own->record.committed = next.committed;
  own->claiming = true;
  tell_event(*self, {"leader-forced", name_for_alarms(id), alarm_level::critical,
                     "node " + node->node + " is made the leader of " + subject_of(id) +
                         " by force, in epoch " + std::to_string(next.current.value) +
                         ": what was confirmed without it is lost, and all from offset " +
                         std::to_string(told.next_offset.value) + " on"});
  if (!told.has_committed)
    list_forced(id, told);
  write_claim(id, next);
}

/// Nobody else may know of it any more: after a restore every copy lacks it. Before the record is
/// written, which forgets it; at a person's command, so the disk may be waited for. The alarm is
/// raised by whoever reads the lists.
void partition_supervisor_state::list_forced(partition_id id, const forced_leader& how) {
  lost_list list{topic_of(id)->name, id.number, lost_list::kind::forced};
  const bool is_other_log = how.last >= how.committed.index;
  const auto line = list.add_beyond(how.next_offset, is_other_log, how.committed.index);
  if (!node->data->append_lost(list.file_name(), line))
    raise_alarm(*self, list.alarm(node->node, {}));
}

/// This copy has lost something, or a person has given up what it knows as committed, by making
/// another node the leader.
/// @param written by whom the new log was: what is not in it is listed
void partition_supervisor_state::begin_anew(partition_id id,
                                            const std::vector<epoch_begin>& written) {
  if (own_of(id)->is_given_up)
    return replace_given_up(id, written);
  self->request(coordinator(), patience(), atom::get_v, partition_key(id))
      .then(
          [this, id, written](const versioned_record& found) {
            auto* own = own_of(id);
            if (!own || own->copy == copy_id{} || own->leader || own->claiming)
              return;
            take_record(id, found);
            if (own->record.forced == epoch{})
              return;
            renew_copy(id, {ec::damaged, "another node was made the leader by force, and lacks "
                                         "what this copy has"});
          },
          [](const caf::error&) {}); // the leader asks again
}

/// What a copy has that the new log lacks is listed, and then the copy ends and another begins.
/// @param written as above; none: nothing is in the new log
void partition_supervisor_state::replace_given_up(partition_id id,
                                                  const std::vector<epoch_begin>& written) {
  auto& own = *own_of(id);
  if (own.follower)
    return; // nothing more of it must reach the writer: the leader asks again
  own.is_given_up = false;
  self->send(writer, atom::lost_v, lost_tail{id, topic_of(id)->name, log_index{1}, written});
  self->request(writer, caf::infinite, atom::end_copy_v, id) // it answers, or the node ends with it
      .then([this, id](done) { ask_for_copy(id); });
}

} // namespace waybill
