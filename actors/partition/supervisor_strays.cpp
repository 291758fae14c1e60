// Topics whose records the coordinator has lost, and copies that nobody knows: what a node
// remembers of its topics, and how living nodes write their records back. Source: docs/design.md,
// section 4
// ("When the coordinator has lost its records").
#include "actors/coordination/known_topics.hpp"
#include "actors/partition/partition_supervisor_state.hpp"
#include "actors/rules/replication/lost_record.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr milliseconds recall_again{1'000}; ///< for a coordinator that does not answer

} // namespace

// ---- What a node keeps beside its copies
// -----------------------------------------------------------------------------------------------

/// A single node has the coordinator's own records in the same store.
void partition_supervisor_state::remember(topic& t, const std::vector<std::string>& replicas) {
  if (!is_clustered())
    return;
  t.replicas = std::max(t.replicas, static_cast<std::uint32_t>(replicas.size()));
  t.keepers.insert(replicas.begin(), replicas.end());
  if (t.replicas == 0)
    return; // it has no copy here
  const auto key = known_topic_key(t.record.id);
  if (t.remembered.empty())
    if (const auto there = node->data->record(key); there && *there)
      t.remembered = **there;
  auto text = to_text(known_topic{t.name, t.record, t.replicas, t.keepers});
  if (t.remembered == text)
    return;
  t.remembered = std::move(text);
  self->request(writer, caf::infinite, atom::record_v, record_list{{key, t.remembered}})
      .then([](done) {});
}

bool partition_supervisor_state::was_deleted(topic_id id) const {
  const auto known = find_known_topic(*node->data, id);
  return known && known->record.deleted;
}

/// The coordinator is back from a backup in which the topic still lives.
void partition_supervisor_state::delete_again(topic& t) {
  t.is_ours_to_forget = true;
  change_record(
      t.name, t.record.id, [](topic_record& r) { r.deleted = true; },
      [this, id = t.record.id](const failure* why) {
        if (auto* kept = topic_of({id, 0}); kept && why)
          kept->is_ours_to_forget = false;
      });
}

// ---- Copies of topics that the coordinator does not know
// -----------------------------------------------------------------------------------------------

/// They are kept, unless somebody has said that the topic was deleted: missing is not deleted.
void partition_supervisor_state::tell_strangers() {
  std::map<topic_id, std::vector<partition_id>> copies;
  for (const auto& [id, found] : node->data->recovered())
    if (!names.contains(id.topic))
      copies[id.topic].push_back(id);
  const auto known = copies.empty() ? std::map<topic_id, known_topic>{} : known_topics(*node->data);
  for (const auto& [id, theirs] : copies) {
    const auto here = known.find(id);
    const auto name_of = here == known.end() ? std::string{} : here->second.name;
    const auto end_all = [this, theirs = theirs] {
      for (const auto& each : theirs)
        self->request(writer, caf::infinite, atom::end_copy_v, each).then([](done) {});
    };
    if (!is_clustered()) {
      tell_stranger(id, name_of);
      continue;
    }
    if (here != known.end() && here->second.record.deleted) {
      end_all();
      continue;
    }
    self->request(coordinator(), patience(), atom::get_v, deleted_key(id))
        .then(
            [this, id = id, name_of, end_all](const versioned_record& deleted) {
              if (deleted.version == 0)
                tell_stranger(id, name_of);
              else
                end_all();
            },
            [this, id = id, name_of](const caf::error&) { tell_stranger(id, name_of); });
  }
}

/// @param known_as empty: nobody knows its name
void partition_supervisor_state::tell_stranger(topic_id id, const std::string& known_as) {
  if (names.contains(id)) // its record has come back meanwhile
    return;
  strangers.insert(id);
  raise_alarm(*self, {"unknown-copy", std::to_string(id.value), alarm_level::critical,
                      "the store holds copies of " +
                          (known_as.empty() ? "a topic whose name nobody knows"
                                            : "topic \"" + known_as + "\"") +
                          " (id " + std::to_string(id.value) +
                          "), which the coordinator does not know; they are kept, and nothing of "
                          "them is served",
                      true});
}

void partition_supervisor_state::is_no_stranger(const topic& t) {
  if (strangers.erase(t.record.id) > 0)
    raise_alarm(*self, {"unknown-copy", std::to_string(t.record.id.value), alarm_level::critical,
                        "the coordinator knows topic \"" + t.name + "\"", false});
}

// ---- Topics that were known
// -----------------------------------------------------------------------------------------------

/// What leads goes on meanwhile. A deletion leaves a record of its own.
void partition_supervisor_state::recall_topic(topic_id id) {
  auto* t = topic_of({id, 0});
  if (!is_clustered() || !t || !t->is_gone || t->record.deleted || stopping ||
      std::exchange(t->is_recalled, true))
    return;
  self->request(coordinator(), patience(), atom::get_v, deleted_key(id))
      .then(
          [this, id](const versioned_record& deleted) {
            auto* gone = topic_of({id, 0});
            if (!gone || deleted.version == 0)
              return write_back_topic(id);
            gone->record.deleted = true;
            gone->view.reset();
            remember(*gone, {});
            end_children(*gone);
          },
          [this, id](const caf::error&) { recall_later(id); });
}

/// First the topic, so that nobody takes its name: a partition without a record elects nobody.
void partition_supervisor_state::write_back_topic(topic_id id) {
  auto* t = topic_of({id, 0});
  if (!t)
    return;
  self->request(coordinator(), patience(), atom::put_v, topic_key(t->name), std::uint64_t{0},
                to_text(t->record))
      .then(
          [this, id](const versioned_record& after) {
            auto* recalled = topic_of({id, 0});
            const auto record = parse_topic_record(after.value);
            if (!recalled)
              return;
            if (!record)
              return recall_later(id);
            recalled->is_recalled = false;
            recalled->is_gone = record->id != id;
            if (recalled->is_gone)
              lose_name(*recalled, *record);
          },
          [this, id](const caf::error&) { recall_later(id); });
}

void partition_supervisor_state::recall_later(topic_id id) {
  if (auto* t = topic_of({id, 0}))
    t->is_recalled = false;
  self->delayed_send(self, recall_again, atom::open_v, partition_id{id, 0});
}

/// Another topic was made under its name while the coordinator did not know it.
void partition_supervisor_state::lose_name(topic& t, const topic_record& other) {
  const auto why = to_error({ec::unknown_topic, "another topic \"" + t.name + "\" was made"});
  for (std::uint32_t number = 0; number < t.slots.size(); ++number) {
    const partition_id id{t.record.id, number};
    leading.erase(id);
    const auto& own = t.slots[number].own;
    if (own && own->leader) {
      self->send_exit(own->leader, why);
      announce({id, own->record.current, nullptr});
    }
    if (own && own->follower)
      self->send_exit(own->follower, caf::exit_reason::user_shutdown);
  }
  const auto id = t.record.id;
  const auto known_as = t.name;
  t.next = other;
  forget(t);
  tell_stranger(id, known_as);
}

// ---- Partitions
// -----------------------------------------------------------------------------------------------

/// Who leads writes the record back. If nobody does, a person decides by which copy it goes on.
void partition_supervisor_state::await_record(partition_id id) {
  auto& own = *own_of(id);
  own.turn.reset();
  const failure why{ec::partition_offline,
                    subject_of(id) + " has no leader, and the coordinator " +
                        (own.version == 0 ? "has no record of it"
                                          : "has a record of it that is older than its copy here") +
                        ", as after a restore: `waybill cluster adopt` has the safest copy lead"};
  answer_asked(own, why);
  if (leading.contains(id))
    return;
  if (topic_of(id)->slots[id.number].why.detail != why.detail)
    no_leader(id, why);
  const auto now = now_of(*self).steady;
  if (own.asks_again_at && *own.asks_again_at > now)
    return;
  own.asks_again_at = now + recall_again;
  self->delayed_send(self, recall_again + milliseconds{1}, atom::open_v, id);
}

} // namespace waybill
