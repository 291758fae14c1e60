// The steps of an adoption; `plan_adoption` decides which copy leads.
#include "actors/partition/supervising/adoption_desk.hpp"

#include "actors/metadata/rows.hpp"
#include "actors/partition/supervising/supervisor_state.hpp"
#include "actors/rules/replication/lost_record.hpp"

#include <algorithm>
#include <set>

namespace waybill {

// ---- This node's copies -------------------------------------------------------------------------

/// @pre the store has a copy of the partition
bool adoption_desk::is_stray(partition_id id) const {
  const auto* const t = all_.topics.find(id.topic);
  if (!t)
    return true;
  const auto* const copy = all_.topics.copy_of(id);
  return all_.scope.is_clustered() && !t->record.deleted && !all_.leaders.find(id) && copy &&
         copy->keeper().is_stray();
}

stray_copies adoption_desk::strays() const {
  stray_copies found;
  std::set<partition_id> all;
  for (const auto& [id, each] : all_.scope.node->data->recovered())
    all.insert(id);
  for (const auto& [name, t] : all_.topics.all())
    for (std::uint32_t number = 0; number < t.partitions.size(); ++number)
      all.insert({t.record.id, number});
  std::set<topic_id> theirs;
  for (const auto& id : all) {
    const bool needs_adoption = is_stray(id);
    const bool is_served = all_.leaders.find(id) != nullptr;
    if (is_served)
      found.served.push_back(id);
    const auto* const replica = all_.topics.copy_of(id);
    if (!needs_adoption && (is_served || !replica || replica->keeper().is_given_up()))
      continue;
    const auto here = all_.scope.node->data->current(id);
    if (!here)
      continue;
    (needs_adoption ? found.copies : found.leaderless)
        .push_back({id, here->copy, here->last, here->next_offset,
                    all_.scope.node->data->promised(id), here->damage ? here->damage->detail : ""});
    theirs.insert(id.topic);
  }
  // Deleted topics are told as well: a node that was away then still has copies of them.
  for (const auto& [id, known] : known_topics(*all_.scope.node->data))
    if (theirs.contains(id) || known.record.deleted)
      found.topics.push_back(to_text(known));
  return found;
}

// ---- Those of all nodes -------------------------------------------------------------------------

/// One call, step by step. A step is over when `left` answers have come.
struct adoption_desk::adopting {
  adopt_wish wish;
  answer_to<adoption_ptr> answer;
  adoption told;
  adoption_question question;
  std::map<topic_id, known_topic> known;
  std::map<topic_id, std::string> deleted; ///< their names
  std::set<topic_id> merged;               ///< nobody can tell which of their settings are newer
  std::set<std::string> heard;             ///< nodes that have said what they have
  std::map<partition_id, versioned_record> records; ///< that the coordinator has
  std::size_t left = 0;
  std::optional<failure> failed{};

  void knows(const std::string& node, const stray_copies& what) {
    heard.insert(node);
    if (!what.copies.empty())
      question.copies[node] = what.copies;
    question.leaderless[node] = what.leaderless;
    question.served.insert(what.served.begin(), what.served.end());
    for (const auto& text : what.topics) {
      auto each = parse_known_topic(text);
      if (each && each->record.deleted) {
        deleted.emplace(each->record.id, each->name);
      } else if (each) {
        auto& best = known[each->record.id];
        each->replicas = std::max(best.replicas, each->replicas);
        each->nodes.merge(best.nodes);
        if (best.record.id == each->record.id)
          keep_newest(best, *each);
        best = *std::move(each);
      }
    }
  }
  void keep_newest(const known_topic& best, known_topic& other) {
    const auto& [one, two] = std::tie(best.record, other.record);
    const auto later = metadata::later_or_safer(one, two);
    if (one.renames > two.renames)
      other.name = best.name;
    if (one.revision == two.revision && one.retention != two.retention)
      merged.insert(one.id);
    other.record = later;
  }
  /// A standby that stopped early has a topic that was deleted, and created again, since.
  void name_earlier_topics() {
    std::map<std::string, wall_time> latest;
    for (const auto& [id, each] : known)
      if (!deleted.contains(id) && !each.name.empty())
        latest[each.name] = std::max(latest[each.name], each.record.created);
    for (const auto& [id, each] : known)
      if (!question.names_in_use.contains(each.name) && latest.contains(each.name) &&
          each.record.created < latest[each.name])
        wish.names.try_emplace(std::to_string(id.value), name_when_deleted(each));
  }
  /// Adds nodes that an emptied coordinator does not know, and that have not answered.
  void tell_silent() {
    std::set<std::string> silent{told.silent.begin(), told.silent.end()};
    for (const auto& [id, each] : known)
      std::ranges::set_difference(each.nodes, heard, std::inserter(silent, silent.end()));
    told.silent.assign(silent.begin(), silent.end());
  }
};

void adoption_desk::adopt(const adopt_wish& wish, answer_to<adoption_ptr> answer) {
  const auto& scope = all_.scope;
  if (scope.is_stopping() || !all_.topics.is_listed())
    return answer(failure{ec::partition_offline, "the node is starting or stopping; try again"});
  for (const auto& [by, name] : wish.names)
    if (!is_valid_name(name))
      return answer(
          failure{ec::bad_name, "\"" + name +
                                    "\" is not a valid topic name: use 1 to 128 characters of a-z "
                                    "A-Z 0-9 . _ -, not beginning with a dot"});
  const auto run = std::make_shared<adopting>();
  run->wish = wish;
  run->answer = std::move(answer);
  run->question.is_clustered = scope.is_clustered();
  run->knows(scope.node->node, strays());
  run->left = 1;
  for (const auto& each : all_.peers.list()) {
    if ((each.name == scope.node->node || each.reachable) && each.state == membership::active)
      run->question.live.push_back(each.name);
    if (each.name == scope.node->node)
      continue;
    ++run->left;
    when_answered<stray_copies>(
        scope.self->request(all_.peers.reach(each.name), scope.patience(), atom::adopt_v),
        [this, run, node = each.name](const result<stray_copies>& theirs) {
          if (theirs)
            run->knows(node, *theirs);
          else
            run->told.silent.push_back(node);
          read_records(run);
        });
  }
  read_records(run);
}

/// The coordinator may know some of the topics after all, or have other records in their places.
void adoption_desk::read_records(const adopting_ptr& run) {
  if (--run->left > 0)
    return;
  run->tell_silent();
  std::erase_if(run->told.silent, [this](const std::string& node) {
    return all_.peers.state_of(node) == membership::removed;
  });
  std::map<topic_id, std::map<std::string, partition_id>> theirs; // by topic and key
  for (const auto& [node, copies] : run->question.copies)
    for (const auto& each : copies)
      theirs[each.partition.topic].emplace(partition_key(each.partition), each.partition);
  const auto step = [this, run](auto take) {
    return [this, run, take](const auto& found) {
      if (found)
        take(*found);
      else
        run->failed = found.error();
      plan(run);
    };
  };
  run->left = 1 + 2 * theirs.size();
  all_.scope.list(std::string{topic_prefix}, step([run](const versioned_list& found) {
                    for (const auto& [key, stored] : found) {
                      const auto name = key.substr(topic_prefix.size());
                      run->question.names_in_use.insert(name);
                      if (const auto record = parse_topic_record(stored.value)) {
                        run->known[record->id].name = name;
                        run->known[record->id].record = *record;
                        run->question.topics[record->id].is_known = true;
                      }
                    }
                  }));
  for (const auto& [id, partitions] : theirs) {
    all_.scope.get(deleted_key(id), step([run, id = id](const versioned_record& found) {
                     if (found.version != 0)
                       run->deleted.emplace(id, found.value);
                   }));
    all_.scope.list(partition_prefix(id),
                    step([run, wanted = partitions](const versioned_list& found) {
                      for (const auto& [key, stored] : found)
                        if (const auto copy = wanted.find(key); copy != wanted.end())
                          run->records[copy->second] = stored;
                    }));
  }
}

void adoption_desk::plan(const adopting_ptr& run) {
  if (--run->left > 0)
    return;
  if (run->failed)
    return run->answer(*run->failed);
  auto& q = run->question;
  std::map<partition_id, epoch> promised;
  for (const auto& [of, copies] : q.copies)
    for (const auto& each : copies)
      promised[each.partition] = std::max(promised[each.partition], each.promised);
  for (auto& [of, copies] : q.copies)
    std::erase_if(copies, [&](const stray_copy& each) { // a good record serves it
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
  run->name_earlier_topics();
  run->told.topics = plan_adoption(q, run->wish);
  run->told.plan = number_of(run->told.topics, run->told.silent);
  run->told.is_other = run->wish.shown != 0 && run->wish.shown != run->told.plan;
  run->left = 1;
  if (!run->wish.only_tells && !run->told.is_other)
    for (std::size_t each = 0; each < run->told.topics.size(); ++each)
      if (run->told.topics[each].hindrance.empty())
        write_partitions(run, each);
  adopted(run);
}

void adoption_desk::adopted(const adopting_ptr& run) {
  if (--run->left == 0)
    run->answer(adoption_ptr{std::make_shared<const adoption>(std::move(run->told))});
}

/// The partitions' records come first: a topic is served once its own record is there.
void adoption_desk::write_partitions(const adopting_ptr& run, std::size_t which) {
  const auto& topic = run->told.topics[which];
  ++run->left;
  const auto open = std::make_shared<std::size_t>(1);
  const auto one_less = [this, run, which, open] {
    if (--*open == 0)
      write_topic(run, which);
  };
  for (const auto& each : topic.partitions) {
    if (each.leader.empty())
      continue;
    const partition_id id{topic.id, each.number};
    const auto there = run->records.find(id);
    partition_record next;
    next.current = next.forced = epoch_after(each.promised, all_.scope.now().wall);
    next.leader = {each.leader, each.copy, {}};
    next.in_sync = {next.leader};
    next.replicas = each.replicas;
    ++*open;
    all_.scope.put(
        partition_key(id), there == run->records.end() ? 0 : there->second.version, to_text(next),
        [run, which, one_less, asked = to_text(next)](const result<versioned_record>& after) {
          auto& hindrance = run->told.topics[which].hindrance;
          if (!after)
            hindrance = after.error().detail;
          else if (after->value != asked)
            hindrance = "another request has just changed its records";
          one_less();
        });
  }
  one_less();
}

topic_record adoption_desk::record_to_adopt(const adopting& run, const adopted_topic& topic) const {
  const auto found = run.known.find(topic.id);
  auto record = found == run.known.end() ? topic_record{} : found->second.record;
  if (found == run.known.end()) {
    record.id = topic.id;
    record.created = all_.scope.now().wall;
    for (const auto& [of, copies] : run.question.copies)
      for (const auto& each : copies)
        if (each.partition.topic == topic.id)
          record.partitions = std::max(record.partitions, each.partition.number + 1);
  }
  record.min_in_sync = topic.min_in_sync;
  record.deleted = topic.was_deleted;
  record.next_name.clear();
  if (!is_trash_topic_name(topic.name))
    record.deletion.reset();
  return record;
}

void adoption_desk::write_topic(const adopting_ptr& run, std::size_t which) {
  const auto& topic = run->told.topics[which];
  if (!topic.hindrance.empty())
    return adopted(run);
  if (run->question.topics[topic.id].is_known) { // nothing else tells its nodes of the new records
    for (const auto& each : topic.partitions) {
      const partition_id id{topic.id, each.number};
      for (const auto& peer : all_.peers.reached())
        all_.scope.self->send(peer.partitions, atom::changed_v, id);
      if (auto* const copy = all_.topics.copy_of(id))
        copy->keeper().record_changed(all_.scope.now());
    }
    return adopted(run);
  }
  // A deleted topic gets a record so that all nodes delete it. Another topic may have its name.
  const auto name = topic.was_deleted ? "deleted-" + std::to_string(topic.id.value) : topic.name;
  if (run->merged.contains(topic.id))
    tell_event(*all_.scope.self,
               {"settings-merged", name, alarm_level::warning,
                "the nodes had different retention settings for the topic, and none is known to be "
                "newer: it has those that delete least"});
  const auto asked = to_text(record_to_adopt(*run, topic));
  all_.scope.put(topic_key(name), 0, asked,
                 [run, which, asked](const result<versioned_record>& after) {
                   auto& hindrance = run->told.topics[which].hindrance;
                   if (!after)
                     hindrance = after.error().detail;
                   else if (after->value != asked)
                     hindrance = "a topic with that name has just been created";
                   adopted(run);
                 });
}

} // namespace waybill
