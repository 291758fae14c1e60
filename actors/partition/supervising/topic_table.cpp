// A topic's beginning and end on this node, and its view for clients.
#include "actors/partition/supervising/topic_table.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/partition/supervising/supervisor_state.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

topic_table::topic_table(partition_supervisor_state& all)
    : all_{all}, topics_gauge_(alarms_of(*all.scope.self), "partitions.topics-max", "",
                               near_limit{all.scope.node->bounds.partitions.topics_max}),
      partitions_gauge_(alarms_of(*all.scope.self), "partitions.partitions-total-max", "",
                        near_limit{all.scope.node->bounds.partitions.partitions_total_max}) {}

// ---- Questions ----------------------------------------------------------------------------------

topic_table::topic* topic_table::find(topic_id id) {
  const auto found = names_.find(id);
  return found == names_.end() ? nullptr : &topics_.at(found->second);
}

topic_table::topic* topic_table::find(const std::string& name) {
  const auto found = topics_.find(name);
  return found == topics_.end() || found->second.record.deleted ? nullptr : &found->second;
}

own_copy* topic_table::copy_of(partition_id id) {
  auto* const t = find(id.topic);
  return t && id.number < t->partitions.size() ? &t->partitions[id.number] : nullptr;
}

void topic_table::for_each_copy(const std::function<void(own_copy&)>& visit) {
  for (auto& [name, t] : topics_)
    for (auto& each : t.partitions)
      visit(each);
}

std::string topic_table::subject_of(partition_id id) {
  const auto* const t = find(id.topic);
  return partition_text(t ? t->name : std::to_string(id.topic.value), id.number);
}

failure topic_table::unknown(const std::string& name) const {
  if (!is_listed_)
    return {ec::partition_offline,
            "the node is starting and does not know its topics yet; try again"};
  return {ec::unknown_topic, "there is no topic \"" + name + "\"" +
                                 (all_.stored.has_strangers()
                                      ? ", but this node has replicas of topics that the cluster "
                                        "has no record of: `waybill cluster adopt` restores them"
                                      : "; `waybill topic create` creates one")};
}

topic_ptr topic_table::view_of(topic& t) {
  look_at_version();
  if (t.view)
    return t.view;
  auto view = std::make_shared<topic_view>();
  view->name = t.name;
  view->id = t.record.id;
  view->created = t.record.created;
  const auto settings = settings_of(t.record);
  const auto traits = traits_of(t.name, t.record);
  view->retention = settings.retention;
  view->retention.history = retention_in_effect(settings, traits).history;
  view->may_have_history = traits.may_have_history;
  view->min_in_sync = t.record.min_in_sync;
  view->confirms = t.record.confirms;
  view->replicas = t.record.replicas;
  view->kafka = settings.kafka;
  view->earlier_counts = t.record.earlier_counts;
  if (t.is_in_trash()) {
    view->deletion = t.record.deletion;
    view->kept_until = all_.trash.kept_until(t.record);
  }
  for (const auto& each : t.partitions)
    view->partitions.push_back(each.place());
  return t.view = std::move(view);
}

void topic_table::forget_views() {
  for (auto& [name, t] : topics_)
    t.view.reset();
}

caf::result<topic_ptr> topic_table::resolve(const std::string& name) {
  auto* const t = find(name);
  if (!t)
    return to_error(unknown(name));
  if (t->partitions.empty()) // a session would take that for the topic's size
    return to_error(
        {ec::partition_offline, "the topic \"" + name + "\" is being opened; try again"});
  return view_of(*t);
}

topic_list topic_table::list() {
  topic_list views;
  for (auto& [name, t] : topics_)
    if (!t.record.deleted && !t.partitions.empty() && !t.is_in_trash())
      views.push_back(view_of(t));
  return views;
}

// ---- The coordinator's records ------------------------------------------------------------------

settings_form topic_table::newest_form() const {
  return all_.scope.node->has_version(cluster_version_0_4) ? settings_form::current
                                                           : settings_form::of_0_3;
}

topic_settings topic_table::settings_of(const topic_record& record) const {
  topic_settings stored{record.retention, record.kafka};
  if (newest_form() == settings_form::of_0_3)
    return stored;
  return convert_settings(stored).settings;
}

topic_traits topic_table::traits_of(const std::string& name, const topic_record& record) const {
  const bool is_in_trash = record.deletion && is_trash_topic_name(name);
  const bool is_queue =
      is_in_trash ? !record.deletion->queue.empty()
                  : of_queues_.contains({name, true}) || of_queues_.contains({name, false});
  return {!is_queue && !is_internal_topic(is_in_trash ? record.deletion->name : name),
          all_.scope.node->bounds.trash.keep.count() > 0, record.min_in_sync};
}

retention_settings topic_table::leaders_retention(const topic& t) const {
  auto settings = retention_in_effect(settings_of(t.record), traits_of(t.name, t.record));
  settings.revision = t.record.revision;
  settings.is_in_doubt = is_in_doubt_;
  settings.is_private_queue = is_private_queue(t.name);
  return settings;
}

void topic_table::tell_leaders(const topic& t) const {
  for (const auto& each : t.partitions)
    if (each.leader()) {
      all_.scope.self->send(each.leader(), atom::retain_v, layout_of(t.record));
      all_.scope.self->send(each.leader(), atom::retain_v, leaders_retention(t), t.record.replicas);
    }
}

void topic_table::take_doubt(const versioned_list& records) {
  is_in_doubt_ = !records.empty() && records.back().second.version != 0;
  for (const auto& [name, t] : topics_)
    tell_leaders(t);
}

void topic_table::look_at_version() {
  const auto form = newest_form();
  if (std::exchange(told_form_, form) == form)
    return;
  forget_views();
  for (const auto& [name, t] : topics_)
    tell_leaders(t);
}

void topic_table::take(versioned_list records) {
  look_at_version();
  // A topic that was renamed gets its new name before its former record is missed.
  std::ranges::stable_partition(records, [](const auto& each) { return each.second.version != 0; });
  for (const auto& [key, stored] : records) {
    const auto name = key.substr(topic_prefix.size());
    if (stored.version == 0)
      gone(name);
    else if (const auto record = parse_topic_record(stored.value))
      take(name, *record);
    else
      raise_alarm(*all_.scope.self,
                  {"coordinator-damaged", key, alarm_level::critical, record.error().detail, true});
  }
  look_at_gauges();
  if (!std::exchange(is_listed_, true))
    all_.stored.tell_strangers();
  all_.desk.answer_openers();
}

void topic_table::take(const std::string& name, const topic_record& record) {
  auto* const known = find(record.id);
  const bool is_renamed = known && known->name != name && known->record.renames != record.renames;
  if (!record.next_name.empty() || (is_renamed && is_superseded(record, known->record)))
    all_.renames.finish_later(name);
  if (is_renamed && is_superseded(record, known->record))
    return;
  if (known && !record.deleted &&
      std::pair{record.renames, record.revision} <
          std::pair{known->record.renames, known->record.revision})
    return; // the news has overtaken the answer to a write
  auto& t = topics_[name];
  t.name = name;
  if (is_renamed && t.partitions.empty())
    return rename(*known, name, record);
  if (!t.partitions.empty() && t.record.id != record.id) { // the former topic has not ended yet
    t.next = record;
    return gone(name);
  }
  const bool had_ended = t.record.deleted;
  set_record(t, record);
  t.view.reset();
  t.is_gone = false;
  t.next.reset();
  if (t.partitions.empty())
    return begin(t);
  all_.stored.remember(t, {});
  tell_leaders(t);
  add_partitions(t);
  if (record.deleted && !had_ended)
    end(t);
}

/// The state stays where it is, since its replicas refer to it.
void topic_table::rename(topic& t, const std::string& name, const topic_record& record) {
  erase(name); // at most a creation has reserved it, and that will fail
  const auto former = t.name;
  const auto next = t.next;
  uncount(t);
  auto entry = topics_.extract(former);
  entry.key() = names_[record.id] = t.name = name;
  topics_.insert(std::move(entry));
  update_kafka_name(former);
  t.record.partitions = 0; // it is counted anew
  set_record(t, record);
  all_.scope.node->figures->forget(record.id);
  ++all_.scope.node->topics_ended;
  const failure why = t.is_in_trash()
                          ? failure{ec::unknown_topic, "the topic \"" + former + "\" was deleted"}
                          : failure{ec::partition_offline, "the topic is being restored; repeat"};
  for (auto& each : t.partitions)
    each.renamed(why);
  t.view.reset();
  t.is_gone = t.is_ours_to_forget = false;
  t.next.reset();
  look_at_gauges();
  all_.stored.remember(t, {});
  all_.desk.renamed(former);
  add_partitions(t);
  if (record.deleted)
    end(t);
  if (next)
    take(former, *next);
}

void topic_table::begin(topic& t) {
  for (std::uint32_t number = 0; number < t.record.partitions; ++number)
    t.partitions.emplace_back(all_, t, number);
  names_[t.record.id] = t.name;
  all_.stored.is_known(t);
  if (t.record.deleted) { // a node has stopped in the middle of the deletion
    t.is_ours_to_forget = true;
    all_.stored.remember(t, {all_.scope.node->node});
    return end_copies(t);
  }
  if (all_.scope.is_clustered())
    return read_partitions(t);
  for (auto& each : t.partitions)
    each.begin({});
}

void topic_table::add_partitions(topic& t) {
  const auto first = static_cast<std::uint32_t>(t.partitions.size());
  if (first >= t.record.partitions || t.record.deleted)
    return;
  for (auto number = first; number < t.record.partitions; ++number)
    t.partitions.emplace_back(all_, t, number);
  t.view.reset();
  look_at_gauges();
  all_.scope.node->grown.set(t.record.id, t.record.partitions);
  if (const auto sessions =
          find_role<session_supervisor_actor>(all_.scope.self->system(), role::session_supervisor))
    all_.scope.self->send(sessions, atom::changed_v, t.record.id);
  if (all_.scope.is_clustered())
    return read_partitions(t);
  for (auto number = first; number < t.partitions.size(); ++number)
    t.partitions[number].begin({});
}

void topic_table::read_partitions(topic& t) {
  for (auto number = t.read_count; number < t.partitions.size(); ++number)
    t.partitions[number].await_leader();
  t.is_being_read = true;
  all_.scope.list(
      partition_prefix(t.record.id),
      [this, id = t.record.id, count = t.record.partitions](const result<versioned_list>& records) {
        auto* const read = find(id);
        if (!read)
          return;
        read->is_being_read = false;
        if (!records) {
          read->is_unread = true;
          return;
        }
        const std::map<std::string, versioned_record> by_key(records->begin(), records->end());
        for (auto& number = read->read_count;
             number < std::min<std::size_t>(count, read->partitions.size()); ++number)
          if (const auto found = by_key.find(partition_key({id, number})); found != by_key.end())
            read->partitions[number].begin(found->second);
          else
            read->partitions[number].lack_record();
      });
}

void topic_table::read_unread() {
  for (auto& [name, t] : topics_)
    if (std::exchange(t.is_unread, false) && !t.record.deleted)
      read_partitions(t);
}

topic_table::topic& topic_table::reserve(const std::string& name, const topic_record& record) {
  auto& t = topics_[name];
  t.name = name;
  set_record(t, record);
  look_at_gauges();
  return t;
}

void topic_table::release(const std::string& name) {
  if (const auto found = topics_.find(name);
      found != topics_.end() && found->second.partitions.empty())
    erase(name);
}

void topic_table::set_record(topic& t, topic_record record) {
  if (!t.partitions.empty()) {
    raise_counts(record, t.record.earlier_counts);
    raise_counts(record, {static_cast<std::uint32_t>(t.partitions.size())});
  }
  uncount(t);
  t.record = record;
  update_kafka_name(t.name);
  if (t.is_in_trash())
    in_trash_.insert(record.id);
  else
    partitions_in_all_ += record.partitions;
  if (!all_.scope.is_clustered()) // a restored record keeps its cluster's numbers for an adoption
    t.record.min_in_sync = t.record.replicas = 1;
}

void topic_table::uncount(const topic& t) {
  if (in_trash_.erase(t.record.id) == 0)
    partitions_in_all_ -= t.record.partitions;
}

void topic_table::erase(const std::string& name) {
  const auto erased = topics_.extract(name);
  all_.scope.node->figures->forget(erased.mapped().record.id);
  uncount(erased.mapped());
  update_kafka_name(erased.key());
  look_at_gauges();
}

void topic_table::look_at_gauges() {
  topics_gauge_.look(topics_in_all());
  partitions_gauge_.look(partitions_in_all_);
  all_.scope.node->figures->topics = topics_in_all();
  all_.scope.node->figures->partitions = partitions_in_all_;
}

// ---- A topic's end ------------------------------------------------------------------------------

void topic_table::end(topic& t) {
  ++all_.scope.node->topics_ended;
  for (auto& each : t.partitions)
    each.end_children({ec::unknown_topic, "the topic \"" + t.name + "\" was deleted"});
  end_copies(t);
}

void topic_table::child_ended(topic& t) {
  if (t.record.deleted)
    end_copies(t);
}

void topic_table::end_copies(topic& t) {
  if (std::ranges::any_of(t.partitions, &own_copy::has_child) || std::exchange(t.is_ending, true))
    return;
  const auto left = std::make_shared<std::size_t>(1);
  const auto one_less = [this, left, name = t.name] {
    if (--*left == 0)
      copies_ended(topics_.at(name));
  };
  for (std::uint32_t number = 0; number < t.partitions.size(); ++number) {
    const partition_id id{t.record.id, number};
    auto& copy = t.partitions[number];
    all_.leaders.erase(id);
    copy.count();
    if (!copy.keeper().record() && !all_.scope.node->data->recovered().contains(id))
      continue;
    ++*left;
    all_.scope.end_copy(id, one_less);
  }
  one_less();
}

/// The removal of the partitions' records is not awaited: a record that stays elects nobody.
void topic_table::copies_ended(topic& t) {
  t.has_ended = true;
  if (t.is_gone)
    return forget(t);
  if (!t.is_ours_to_forget)
    return;
  const auto remove_record = [this, name = t.name, id = t.record.id, count = t.partitions.size()] {
    for (std::uint32_t number = 0; number < count; ++number)
      overwrite(id, partition_key({id, number}), {}, [] {});
    overwrite(id, topic_key(name), {}, [this, id] {
      if (const auto* const left = find(id)) // else the news was faster, and the name may be reused
        gone(left->name);
    });
  };
  if (all_.scope.is_clustered())
    overwrite(t.record.id, deleted_key(t.record.id), t.name, remove_record);
  else
    remove_record();
}

/// Writes over whatever version is there, except another topic's. An empty value removes the
/// record.
void topic_table::overwrite(topic_id id, const std::string& key, const std::string& value,
                            std::function<void()> then) {
  const auto written = [this, key, then](const result<versioned_record>& after) {
    if (after)
      return then();
    if (!all_.scope.is_clustered())
      return all_.scope.self->quit(to_error(after.error()));
    raise_alarm(*all_.scope.self, {"coordinator-damaged", key, alarm_level::warning,
                                   "a record could not be written: " + after.error().detail, true});
  };
  all_.scope.get(key, [this, id, key, value, written](const result<versioned_record>& before) {
    const auto is_reused = [&] {
      const auto record = parse_topic_record(before->value);
      return key.starts_with(topic_prefix) && record && record->id != id;
    };
    if (!before || (before->version == 0 && value.empty()) || is_reused())
      written(before);
    else
      all_.scope.put(key, before->version, value, written);
  });
}

void topic_table::gone(const std::string& name) {
  const auto found = topics_.find(name);
  if (found == topics_.end() || found->second.partitions.empty())
    return;
  auto& t = found->second;
  t.is_gone = true;
  if (t.has_ended)
    return forget(t);
  all_.stored.check_gone(t.record.id);
}

void topic_table::forget(topic& t) {
  const auto name = t.name;
  const auto next = t.next;
  const auto id = t.record.id;
  names_.erase(id);
  erase(name);
  all_.stored.forget(id);
  all_.scope.node->grown.forget(id);
  all_.desk.forgotten(id, name);
  if (next)
    take(name, *next);
}

} // namespace waybill
