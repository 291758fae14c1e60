// Copies that nobody serves, since the coordinator has no record of them: all nodes are asked for
// theirs, and records are written so that the safest ones lead. What that is is decided by
// actors/rules/replication/adoption. Source: docs/design.md, section 4 ("When the coordinator has
// lost its records").
#include "actors/coordination/known_topics.hpp"
#include "actors/partition/partition_supervisor_state.hpp"
#include "actors/rules/replication/lost_record.hpp"

#include <algorithm>

namespace waybill {

// ---- This node's
// -----------------------------------------------------------------------------------------------

/// If there is a copy.
bool partition_supervisor_state::is_stray(partition_id id) const {
  const auto known = names.find(id.topic);
  if (known == names.end())
    return true;
  const auto& t = topics.at(known->second);
  if (!is_clustered() || t.record.deleted || leading.contains(id) || id.number >= t.slots.size())
    return false;
  const auto& own = t.slots[id.number].own;
  return !own || (!own->leader && !own->claiming && !own->is_given_up &&
                  is_outdated(own->recorded, node->data->promised(id)));
}

stray_copies partition_supervisor_state::strays() const {
  stray_copies found;
  std::set<partition_id> all;
  for (const auto& [id, each] : node->data->recovered())
    all.insert(id);
  for (const auto& [topic_name, t] : topics)
    for (std::uint32_t number = 0; number < t.slots.size(); ++number)
      all.insert({t.record.id, number});
  std::set<topic_id> theirs;
  for (const auto& id : all) {
    if (!is_stray(id))
      continue;
    const auto here = node->data->current(id);
    if (!here)
      continue;
    found.copies.push_back({id, here->copy, here->last, here->next_offset, node->data->promised(id),
                            here->damage ? here->damage->detail : ""});
    theirs.insert(id.topic);
  }
  // What was deleted is told as well: who was away then has copies of it still.
  for (const auto& [id, known] : known_topics(*node->data))
    if (theirs.contains(id) || known.record.deleted)
      found.topics.push_back(to_text(known));
  return found;
}

// ---- Those of all nodes
// -----------------------------------------------------------------------------------------------

/// One call, step by step. Each step is over when nobody has to answer any more.
struct partition_supervisor_state::adopting {
  adopt_wish wish;
  caf::typed_response_promise<adoption_ptr> answer;
  adoption told;
  adoption_question question;
  std::map<topic_id, known_topic> known;
  std::map<topic_id, std::string> deleted;          ///< their names
  std::set<std::string> heard;                      ///< nodes that have said what they have
  std::map<partition_id, versioned_record> records; ///< that the coordinator has
  std::size_t left = 0;
  std::optional<failure> failed{};

  void knows(const std::string& node, const stray_copies& what) {
    heard.insert(node);
    if (!what.copies.empty())
      question.copies[node] = what.copies;
    for (const auto& text : what.topics) {
      auto each = parse_known_topic(text);
      if (each && each->record.deleted) {
        deleted.emplace(each->record.id, each->name);
      } else if (each) {
        auto& best = known[each->record.id];
        each->replicas = std::max(best.replicas, each->replicas);
        each->nodes.merge(best.nodes);
        best = *std::move(each);
      }
    }
  }
  /// Also those of which an emptied coordinator does not know.
  void tell_silent() {
    std::set<std::string> silent{told.silent.begin(), told.silent.end()};
    for (const auto& [id, each] : known)
      std::ranges::set_difference(each.nodes, heard, std::inserter(silent, silent.end()));
    told.silent.assign(silent.begin(), silent.end());
  }
};

caf::result<adoption_ptr> partition_supervisor_state::adopt(const adopt_wish& wish) {
  if (stopping || !listed)
    return to_error({ec::partition_offline, "the node is starting or stopping; repeat"});
  for (const auto& [by, name_of] : wish.names)
    if (!is_valid_name(name_of))
      return to_error(
          {ec::bad_name, "\"" + name_of +
                             "\" is no topic's name: 1 to 128 of a-z A-Z 0-9 . _ -, not "
                             "beginning with a dot"});
  const auto run = std::make_shared<adopting>();
  run->wish = wish;
  run->answer = self->make_response_promise<adoption_ptr>();
  run->question.is_clustered = is_clustered();
  run->knows(node->node, strays());
  run->left = 1;
  for (const auto& each : list_nodes()) {
    if (each.name == node->node || each.reachable)
      run->question.live.push_back(each.name);
    if (each.name == node->node)
      continue;
    const auto found = peers.find(each.name);
    if (found == peers.end() || found->second.now != peer_news::state::up) {
      run->told.silent.push_back(each.name);
      continue;
    }
    ++run->left;
    self->request(found->second.partitions, patience(), atom::adopt_v)
        .then(
            [this, run, name_of = each.name](const stray_copies& theirs) {
              run->knows(name_of, theirs);
              read_for_adoption(run);
            },
            [this, run, name_of = each.name](const caf::error&) {
              run->told.silent.push_back(name_of);
              read_for_adoption(run);
            });
  }
  read_for_adoption(run);
  return run->answer;
}

/// Which of them the coordinator knows after all, and what it has in their places.
void partition_supervisor_state::read_for_adoption(const adopting_ptr& run) {
  if (--run->left > 0)
    return;
  run->tell_silent();
  std::set<topic_id> theirs;
  for (const auto& [of, copies] : run->question.copies)
    for (const auto& each : copies)
      theirs.insert(each.partition.topic);
  const auto failed = [this, run](const caf::error& why) {
    run->failed = to_failure(why);
    plan_adopting(run);
  };
  run->left = 1 + 2 * theirs.size();
  self->request(coordinator(), patience(), atom::list_v, std::string{topic_prefix})
      .then(
          [this, run](const versioned_list& found) {
            for (const auto& [key, stored] : found) {
              const auto name_of = key.substr(topic_prefix.size());
              run->question.names_in_use.insert(name_of);
              if (const auto record = parse_topic_record(stored.value)) {
                run->known[record->id].name = name_of;
                run->known[record->id].record = *record;
                run->question.topics[record->id].is_known = true;
              }
            }
            plan_adopting(run);
          },
          failed);
  for (const auto& id : theirs) {
    self->request(coordinator(), patience(), atom::get_v, deleted_key(id))
        .then(
            [this, run, id](const versioned_record& found) {
              if (found.version != 0)
                run->deleted.emplace(id, found.value);
              plan_adopting(run);
            },
            failed);
    self->request(coordinator(), patience(), atom::list_v, partition_prefix(id))
        .then(
            [this, run, id](const versioned_list& found) {
              for (const auto& [key, stored] : found)
                for (const auto& [of, copies] : run->question.copies)
                  for (const auto& each : copies)
                    if (each.partition.topic == id && partition_key(each.partition) == key)
                      run->records[each.partition] = stored;
              plan_adopting(run);
            },
            failed);
  }
}

void partition_supervisor_state::plan_adopting(const adopting_ptr& run) {
  if (--run->left > 0)
    return;
  if (run->failed) {
    run->answer.deliver(to_error(*run->failed));
    return;
  }
  auto& q = run->question;
  std::map<partition_id, epoch> promised;
  for (const auto& [of, copies] : q.copies)
    for (const auto& each : copies)
      promised[each.partition] = std::max(promised[each.partition], each.promised);
  for (auto& [of, copies] : q.copies)
    std::erase_if(copies, [&](const stray_copy& each) { // of a known topic, with a good record
      const auto found = run->records.find(each.partition);
      const auto record = found == run->records.end() ? result<partition_record>{partition_record{}}
                                                      : parse_partition_record(found->second.value);
      return q.topics.contains(each.partition.topic) && found != run->records.end() && record &&
             !is_outdated(record->current, promised[each.partition]);
    });
  for (const auto& [id, each] : run->known) {
    auto& topic = q.topics[id];
    topic.name = each.name;
    topic.partitions = each.record.partitions;
    topic.replicas = each.replicas;
    topic.min_in_sync = each.record.min_in_sync;
    topic.is_local = each.record.confirms == durability::local;
  }
  for (const auto& [id, name_of] : run->deleted)
    if (auto& topic = q.topics[id]; !topic.is_known) {
      topic.name = name_of;
      topic.was_deleted = true;
    }
  run->told.topics = plan_adoption(q, run->wish);
  run->told.plan = number_of(run->told.topics, run->told.silent);
  run->told.is_other = run->wish.shown != 0 && run->wish.shown != run->told.plan;
  run->left = 1;
  if (!run->wish.only_tells && !run->told.is_other)
    for (std::size_t each = 0; each < run->told.topics.size(); ++each)
      if (run->told.topics[each].hindrance.empty())
        write_adopted(run, each);
  adopted(run);
}

void partition_supervisor_state::adopted(const adopting_ptr& run) {
  if (--run->left == 0)
    run->answer.deliver(std::make_shared<const adoption>(std::move(run->told)));
}

/// First its partitions, then the topic, which begins to be served when its record is there.
void partition_supervisor_state::write_adopted(const adopting_ptr& run, std::size_t which) {
  const auto& topic = run->told.topics[which];
  ++run->left;
  const auto open = std::make_shared<std::size_t>(1);
  const auto one_less = [this, run, which, open] {
    if (--*open == 0)
      write_adopted_topic(run, which);
  };
  for (const auto& each : topic.partitions) {
    if (each.leader.empty())
      continue;
    const partition_id id{topic.id, each.number};
    const auto there = run->records.find(id);
    partition_record next;
    next.current = next.forced = epoch_after(each.promised, now_of(*self).wall);
    next.leader = {each.leader, each.copy, {}};
    next.in_sync = {next.leader};
    next.replicas = each.replicas;
    ++*open;
    self->request(coordinator(), patience(), atom::put_v, partition_key(id),
                  there == run->records.end() ? std::uint64_t{0} : there->second.version,
                  to_text(next))
        .then(
            [run, which, one_less, asked = to_text(next)](const versioned_record& found) {
              if (found.value != asked)
                run->told.topics[which].hindrance = "somebody else has just changed its records";
              one_less();
            },
            [run, which, one_less](const caf::error& why) {
              run->told.topics[which].hindrance = to_failure(why).detail;
              one_less();
            });
  }
  one_less();
}

topic_record partition_supervisor_state::record_to_adopt(const adopting& run,
                                                         const adopted_topic& topic) const {
  const auto found = run.known.find(topic.id);
  auto record = found == run.known.end() ? topic_record{} : found->second.record;
  if (found == run.known.end()) {
    record.id = topic.id;
    record.created = now_of(*self).wall;
    for (const auto& [of, copies] : run.question.copies)
      for (const auto& each : copies)
        if (each.partition.topic == topic.id)
          record.partitions = std::max(record.partitions, each.partition.number + 1);
  }
  record.min_in_sync = topic.min_in_sync;
  record.deleted = topic.was_deleted;
  return record;
}

void partition_supervisor_state::write_adopted_topic(const adopting_ptr& run, std::size_t which) {
  auto& topic = run->told.topics[which];
  if (!topic.hindrance.empty())
    return adopted(run);
  if (run->question.topics[topic.id].is_known) { // nothing tells its nodes that there is a record
    for (const auto& each : topic.partitions) {
      const partition_id id{topic.id, each.number};
      for (const auto& [peer_name, peer_of] : peers)
        if (peer_of.now == peer_news::state::up)
          self->send(peer_of.partitions, atom::changed_v, id);
      record_changed(id);
    }
    return adopted(run);
  }
  const auto record = record_to_adopt(*run, topic);
  // One that was deleted gets its record so that all nodes delete it: another may have its name.
  const auto name_of = topic.was_deleted ? "deleted-" + std::to_string(topic.id.value) : topic.name;
  self->request(coordinator(), patience(), atom::put_v, topic_key(name_of), std::uint64_t{0},
                to_text(record))
      .then(
          [this, run, which, asked = to_text(record)](const versioned_record& after) {
            if (after.value != asked)
              run->told.topics[which].hindrance = "somebody has just made a topic of that name";
            adopted(run);
          },
          [this, run, which](const caf::error& why) {
            run->told.topics[which].hindrance = to_failure(why).detail;
            adopted(run);
          });
}

} // namespace waybill
