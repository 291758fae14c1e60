// Topics in the store's own records, strangers, and topics whose record is gone.
#include "actors/partition/supervising/stored_topics.hpp"

#include "actors/partition/supervising/supervisor_state.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr milliseconds check_gone_again{1'000}; ///< after the coordinator has not answered

} // namespace

// ---- What a node keeps beside its copies --------------------------------------------------------

/// A single node needs none of this: its store holds the coordinator's own records.
void stored_topics::remember(const known_topic_state& t, const std::vector<std::string>& replicas) {
  auto& scope = all_.scope;
  if (!scope.is_clustered())
    return;
  auto& known = memories_[t.record.id];
  const auto is_known = [&known](const std::string& node) { return known.nodes.contains(node); };
  if (!replicas.empty() && !known.text.empty() && !t.record.deleted &&
      replicas.size() <= known.replicas && std::ranges::all_of(replicas, is_known))
    return; // one more partition on the same nodes
  known.replicas = std::max(known.replicas, static_cast<std::uint32_t>(replicas.size()));
  known.nodes.insert(replicas.begin(), replicas.end());
  if (known.replicas == 0)
    return;
  const auto key = known_topic_key(t.record.id);
  if (known.text.empty())
    if (const auto there = scope.node->data->record(key); there && *there)
      known.text = **there;
  const auto text = to_text(known_topic{t.name, t.record, known.replicas, known.nodes});
  if (std::exchange(known.text, text) != text)
    when_answered<void>(
        scope.self->request(scope.writer, caf::infinite, atom::record_v, record_list{{key, text}}),
        [](const result<void>&) {}); // a writer that fails ends the node
}

/// A single node keeps no record of a deletion, but has a replica of every topic.
void stored_topics::resolve(topic_id id, answer_to<topic_ptr> answer) {
  const failure deleted{ec::unknown_topic, "the topic was deleted"};
  const failure unknown{ec::partition_offline,
                        "this node does not know the topic, and nothing says that it was deleted"};
  auto* const t = all_.topics.find(id);
  if (t && !t->record.deleted)
    return answer(all_.topics.view_of(*t));
  if (t || was_deleted(id))
    return answer(deleted);
  if (!all_.scope.is_clustered())
    return answer(!all_.topics.is_listed() || strangers_.contains(id) ? unknown : deleted);
  all_.scope.get(deleted_key(id),
                 [answer, deleted, unknown](const result<versioned_record>& found) {
                   answer(found && found->version != 0 ? deleted : unknown);
                 });
}

void stored_topics::forget(topic_id id) {
  memories_.erase(id);
  checking_.erase(id);
}

// ---- Copies of topics that the coordinator does not know ----------------------------------------

void stored_topics::tell_strangers() {
  const auto& data = *all_.scope.node->data;
  std::map<topic_id, std::vector<partition_id>> copies;
  for (const auto& [id, found] : data.recovered())
    if (!all_.topics.find(id.topic))
      copies[id.topic].push_back(id);
  const auto known = copies.empty() ? std::map<topic_id, known_topic>{} : known_topics(data);
  for (const auto& [id, theirs] : copies) {
    const auto here = known.find(id);
    const auto name = here == known.end() ? std::string{} : here->second.name;
    const auto end_all = [this, theirs = theirs] {
      for (const auto& each : theirs)
        all_.scope.end_copy(each, [] {});
    };
    if (!all_.scope.is_clustered())
      tell_stranger(id, name);
    else if (here != known.end() && here->second.record.deleted)
      end_all();
    else
      all_.scope.get(deleted_key(id),
                     [this, id = id, name, end_all](const result<versioned_record>& deleted) {
                       if (deleted && deleted->version != 0)
                         end_all();
                       else
                         tell_stranger(id, name);
                     });
  }
}

/// @param known_as empty: the topic's name is not known
void stored_topics::tell_stranger(topic_id id, const std::string& known_as) {
  if (all_.topics.find(id)) // its record has come back meanwhile
    return;
  strangers_.insert(id);
  raise_alarm(
      *all_.scope.self,
      {"unknown-copy", std::to_string(id.value), alarm_level::critical,
       "the store holds replicas of " +
           (known_as.empty() ? "a topic whose name is unknown" : "topic \"" + known_as + "\"") +
           " (id " + std::to_string(id.value) +
           "), which the coordinator does not know; they are kept, but not served",
       true});
}

void stored_topics::is_known(const known_topic_state& t) {
  if (strangers_.erase(t.record.id) > 0)
    raise_alarm(*all_.scope.self,
                {"unknown-copy", std::to_string(t.record.id.value), alarm_level::critical,
                 "the coordinator knows topic \"" + t.name + "\"", false});
}

// ---- Topics whose record is gone ----------------------------------------------------------------

/// Leaders go on meanwhile.
void stored_topics::check_gone(topic_id id) {
  const auto is_open = [this, id] {
    const auto* const t = all_.topics.find(id);
    return t && t->is_gone && !t->record.deleted && !all_.scope.is_stopping();
  };
  if (!is_open() || !checking_.insert(id).second)
    return;
  all_.scope.get(deleted_key(id), [this, id, is_open](const result<versioned_record>& deleted) {
    checking_.erase(id);
    if (!is_open())
      return;
    const auto awaits_name = [id](const auto& each) {
      return each.second.next && each.second.next->id == id;
    };
    auto& t = *all_.topics.find(id);
    if (!deleted || std::ranges::any_of(all_.topics.all(), awaits_name))
      return all_.scope.self->delayed_send(all_.scope.self, check_gone_again, atom::open_v,
                                           partition_id{id, 0});
    if (deleted->version == 0)
      return set_aside(t);
    t.record.deleted = true;
    t.view.reset();
    remember(t, {});
    all_.topics.end(t);
  });
}

bool stored_topics::was_deleted(topic_id id) const {
  const auto known = find_known_topic(*all_.scope.node->data, id);
  return known && known->record.deleted;
}

/// Another topic was made under this name while the coordinator did not know it.
void stored_topics::set_aside(known_topic_state& t) {
  const auto id = t.record.id;
  const auto name = t.name;
  for (std::uint32_t number = 0; number < t.partitions.size(); ++number) {
    auto& copy = t.partitions[number];
    all_.leaders.erase({id, number});
    all_.audits.end({id, number});
    if (copy.leader())
      all_.leaders.announce({{id, number}, copy.keeper().record()->current, nullptr});
    copy.end_children({ec::unknown_topic, t.next ? "another topic \"" + name + "\" was created"
                                                 : "the topic's record is gone"});
  }
  all_.topics.forget(t);
  tell_stranger(id, name);
}

} // namespace waybill
