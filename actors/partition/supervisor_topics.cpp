// Topics: created, changed and deleted through the coordinator's records, which every node follows.
#include "actors/coordination/known_topics.hpp"
#include "actors/partition/partition_supervisor_state.hpp"
#include "actors/rules/delivery/retention.hpp"
#include "actors/rules/replication/spread.hpp"

#include <algorithm>
#include <random>

namespace waybill {

namespace {

constexpr std::uint32_t replicas_default = 3;
constexpr std::uint32_t min_in_sync_default = 2;

topic_id draw_topic_id() {
  std::random_device source;
  return topic_id{(std::uint64_t{source()} << 32) | source()};
}

} // namespace

// ---- As the coordinator tells of them
// -------------------------------------------------------------------

void partition_supervisor_state::topics_changed(versioned_list records, bool is_all) {
  if (is_all)
    for (const auto& [topic_name, t] : topics)
      if (!t.slots.empty() &&
          std::ranges::find(records, topic_key(topic_name), &versioned_list::value_type::first) ==
              records.end())
        records.emplace_back(topic_key(topic_name), versioned_record{});
  for (const auto& [key, stored] : records) {
    const auto topic_name = key.substr(topic_prefix.size());
    if (stored.version == 0) {
      topic_gone(topic_name);
      continue;
    }
    const auto record = parse_topic_record(stored.value);
    if (record)
      take_topic(topic_name, *record);
    else
      raise_alarm(*self,
                  {"coordinator-damaged", key, alarm_level::critical, record.error().detail, true});
  }
  look_at_gauges();
  if (!std::exchange(listed, true))
    tell_strangers();
  answer_openers();
}

void partition_supervisor_state::take_topic(const std::string& topic_name,
                                            const topic_record& record) {
  auto& t = topics[topic_name];
  t.name = topic_name;
  if (!t.slots.empty() && t.record.id != record.id) { // the old one is still being ended
    t.next = record;
    t.is_gone = t.is_gone || !t.record.deleted; // then nobody has told that it was deleted
    return recall_topic(t.record.id);
  }
  const bool is_new = t.slots.empty();
  const bool had_ended = t.record.deleted;
  set_record(t, record);
  t.view.reset();
  t.is_gone = false;
  if (is_new)
    return begin_topic(t);
  remember(t, {});
  for (const auto& s : t.slots)
    if (s.own && s.own->leader)
      self->send(s.own->leader, atom::retain_v, record.retention, record.replicas);
  if (record.deleted && !had_ended)
    end_children(t);
}

void partition_supervisor_state::begin_topic(topic& t) {
  t.slots.resize(t.record.partitions);
  names[t.record.id] = t.name;
  is_no_stranger(t);
  if (t.record.deleted) { // somebody stopped in between
    t.is_ours_to_forget = true;
    remember(t, {node->node});
    for (std::uint32_t number = 0; number < t.slots.size(); ++number)
      if (node->data->recovered().contains({t.record.id, number}))
        t.slots[number].own.emplace();
    return end_copies(t);
  }
  if (!is_clustered()) {
    for (std::uint32_t number = 0; number < t.record.partitions; ++number)
      begin_partition({t.record.id, number}, {});
    return;
  }
  if (was_deleted(t.record.id))
    return delete_again(t);
  for (std::uint32_t number = 0; number < t.record.partitions; ++number)
    await_leader({t.record.id, number});
  self->request(coordinator(), patience(), atom::list_v, partition_prefix(t.record.id))
      .then(
          [this, id = t.record.id](const versioned_list& found) {
            const auto* read = topic_of({id, 0});
            for (std::uint32_t number = 0; read && number < read->slots.size(); ++number) {
              const auto record = std::ranges::find(found, partition_key({id, number}),
                                                    &versioned_list::value_type::first);
              if (record != found.end())
                begin_partition({id, number}, record->second);
            }
          },
          [this, id = t.record.id](const caf::error&) {
            if (auto* unread = topic_of({id, 0})) // the coordinator is away: when it is back
              unread->is_unread = true;
          });
}

partition_supervisor_state::topic* partition_supervisor_state::topic_of(partition_id id) {
  const auto found = names.find(id.topic);
  return found == names.end() ? nullptr : &topics.at(found->second);
}

void partition_supervisor_state::set_record(topic& t, const topic_record& now) {
  partitions_in_all = partitions_in_all - t.record.partitions + now.partitions;
  t.record = now;
}

void partition_supervisor_state::erase_topic(const std::string& topic_name) {
  const auto erased = topics.extract(topic_name);
  node->figures->forget(erased.mapped().record.id);
  partitions_in_all -= erased.mapped().record.partitions;
}

void partition_supervisor_state::look_at_gauges() {
  topics_gauge->look(topics.size());
  partitions_gauge->look(partitions_in_all);
  node->figures->topics = topics.size();
  node->figures->partitions = partitions_in_all;
}

// ---- Created
// -----------------------------------------------------------------------------------------

std::optional<failure> partition_supervisor_state::check_create(const std::string& topic_name,
                                                                const topic_wish& wish) const {
  const auto& most = node->bounds.partitions;
  const auto partitions = wish.partitions;
  if (!is_valid_name(topic_name))
    return failure{ec::bad_name, "\"" + topic_name +
                                     "\" is no topic's name: 1 to 128 of a-z A-Z 0-9 . _ -, not "
                                     "beginning with a dot"};
  if (stopping || !listed)
    return failure{ec::partition_offline, "the node is starting or stopping; repeat"};
  if (topics.contains(topic_name))
    return failure{ec::topic_exists, "there is a topic \"" + topic_name + "\" already"};
  if (partitions < 1 || partitions > most.partitions_max)
    return failure{partitions < 1 ? ec::bad_argument : ec::limit_reached,
                   "a topic has 1 to " + std::to_string(most.partitions_max) +
                       " partitions (partitions.partitions-max), not " +
                       std::to_string(partitions)};
  if (topics.size() >= most.topics_max)
    return failure{ec::limit_reached, "there are " + std::to_string(topics.size()) +
                                          " topics, as many as partitions.topics-max allows"};
  const auto total = partitions_in_all + partitions;
  if (total > most.partitions_total_max)
    return failure{ec::limit_reached, "the node would have " + std::to_string(total) +
                                          " partitions, more than " +
                                          "partitions.partitions-total-max (" +
                                          std::to_string(most.partitions_total_max) + ") allows"};
  return check_replicas(wish);
}

/// @pre numbers that were not given are filled in
std::optional<failure> partition_supervisor_state::check_replicas(const topic_wish& wish) const {
  const auto count = std::to_string(wish.replicas);
  if (!is_clustered() && wish.replicas > 1)
    return failure{ec::bad_argument, "a single node keeps one replica, not " + count +
                                         ": more need a cluster (coordinator.servers)"};
  if (wish.min_in_sync < 1 || wish.min_in_sync > wish.replicas)
    return failure{ec::bad_argument, "of " + count + " replicas 1 to " + count +
                                         " can be the least that are in sync, not " +
                                         std::to_string(wish.min_in_sync)};
  if (!is_clustered())
    return std::nullopt;
  if (wish.replicas == 1 && !wish.allow_single_replica)
    return failure{ec::bad_argument, "one replica does not survive the loss of its node: ask for "
                                     "more, or say --allow-single-replica"};
  const auto live = nodes ? nodes->size() : 0;
  const auto there = "the cluster has " + std::to_string(live) + " live nodes, too few for ";
  if (wish.replicas > live && wish.replicas > live + awaited_nodes().size())
    return failure{ec::limit_reached,
                   there + count + " replicas: start more, or ask for fewer (--replicas)"};
  if (wish.min_in_sync > live)
    return failure{ec::limit_reached,
                   there + "the " + std::to_string(wish.min_in_sync) +
                       " replicas without which nothing is confirmed: start more"};
  return std::nullopt;
}

caf::result<done> partition_supervisor_state::create(const std::string& topic_name,
                                                     topic_wish wish) {
  if (wish.replicas == 0)
    wish.replicas = is_clustered() ? replicas_default : 1;
  if (wish.min_in_sync == 0)
    wish.min_in_sync = std::min(wish.replicas, min_in_sync_default);
  if (const auto why = check_create(topic_name, wish))
    return to_error(*why);
  const auto retention = changed_retention({}, wish.retention);
  if (auto why = objection_to(retention))
    return to_error({ec::bad_argument, *std::move(why)});
  auto answer = self->make_response_promise<done>();
  const topic_record record{draw_topic_id(), wish.partitions,  now_of(*self).wall, false,
                            retention,       wish.min_in_sync, wish.confirms,      wish.replicas};
  auto& t = topics[topic_name];
  t.name = topic_name;
  set_record(t, record);
  t.creators.push_back(answer);
  look_at_gauges();
  if (is_clustered())
    write_partitions(topic_name, record, wish.replicas);
  else
    write_topic(topic_name, record);
  return answer;
}

/// First who shall have its replicas, then the topic: it begins to be when its record is there.
void partition_supervisor_state::write_partitions(const std::string& topic_name,
                                                  const topic_record& record,
                                                  std::uint32_t replicas) {
  std::vector<roomy_node> roomy;
  for (const auto& [node_name, each] : *nodes)
    roomy.push_back({node_name, each.rack, leading.count_of(node_name)});
  const auto live = std::min<std::size_t>(replicas, roomy.size());
  auto places = spread_replicas(std::move(roomy), record.partitions, live);
  // They fill theirs when they are back. Finding them looks at every partition.
  const auto awaited = live < replicas ? awaited_nodes() : std::vector<std::string>{};
  for (auto& at : places)
    at.insert(at.end(), awaited.begin(),
              awaited.begin() + static_cast<std::ptrdiff_t>(replicas - live));
  const auto left = std::make_shared<std::size_t>(places.size());
  const auto failed = std::make_shared<std::optional<failure>>();
  const auto one_less = [this, topic_name, record, left, failed] {
    if (--*left > 0)
      return;
    if (*failed)
      give_up_creating(topic_name, **failed);
    else
      write_topic(topic_name, record);
  };
  for (std::uint32_t number = 0; number < places.size(); ++number) {
    partition_record first;
    first.replicas = places[number];
    self->request(coordinator(), patience(), atom::put_v, partition_key({record.id, number}),
                  std::uint64_t{0}, to_text(first))
        .then([one_less](const versioned_record&) { one_less(); },
              [one_less, failed](const caf::error& why) {
                *failed = to_failure(why);
                one_less();
              });
  }
}

void partition_supervisor_state::write_topic(const std::string& topic_name,
                                             const topic_record& record) {
  const auto asked = to_text(record);
  self->request(coordinator(), patience(), atom::put_v, topic_key(topic_name), std::uint64_t{0},
                asked)
      .then(
          [this, topic_name, record, asked](const versioned_record& after) {
            if (after.value == asked)
              take_topic(topic_name, record);
            else
              give_up_creating(topic_name, {ec::topic_exists,
                                            "there is a topic \"" + topic_name + "\" already"});
          },
          [this, topic_name](const caf::error& why) {
            give_up_creating(topic_name, to_failure(why));
          });
}

void partition_supervisor_state::give_up_creating(const std::string& topic_name,
                                                  const failure& why) {
  auto& t = topics.at(topic_name);
  for (auto& each : std::exchange(t.creators, {}))
    each.deliver(to_error(why));
  if (t.slots.empty()) // else somebody else's topic of that name has come
    erase_topic(topic_name);
  look_at_gauges();
}

void partition_supervisor_state::answer_creators(topic& t) {
  answer_openers();
  if (t.creators.empty() || !has_begun(t))
    return;
  const failure* failed = nullptr;
  for (std::uint32_t number = 0; number < t.slots.size(); ++number)
    if (!leading.contains({t.record.id, number}))
      failed = &t.slots[number].why;
  for (auto& each : std::exchange(t.creators, {})) {
    if (failed)
      each.deliver(to_error(*failed));
    else
      each.deliver(done{});
  }
}

// ---- Deleted: first the record says so; then leaders end, copies end, and at last the record goes
// ------------------------------------------------------------------------------------------

caf::result<done> partition_supervisor_state::remove(const std::string& topic_name) {
  const auto found = topics.find(topic_name);
  if (found == topics.end() || (found->second.record.deleted && found->second.removers.empty()))
    return to_error(unknown(topic_name));
  auto& t = found->second;
  if (t.slots.empty())
    return to_error({ec::overloaded, "the topic is being changed; repeat"});
  auto answer = self->make_response_promise<done>();
  t.removers.push_back(answer);
  if (std::exchange(t.is_ours_to_forget, true))
    return answer;
  change_record(
      topic_name, t.record.id, [](topic_record& r) { r.deleted = true; },
      [this, topic_name](const failure* why) {
        if (!why)
          return;
        auto& kept = topics.at(topic_name);
        kept.is_ours_to_forget = false;
        for (auto& each : std::exchange(kept.removers, {}))
          each.deliver(to_error(*why));
      });
  return answer;
}

void partition_supervisor_state::end_children(topic& t) {
  const auto why = to_error({ec::unknown_topic, "the topic \"" + t.name + "\" was deleted"});
  for (auto& s : t.slots)
    if (s.own) {
      if (s.own->leader)
        self->send_exit(s.own->leader, why);
      if (s.own->follower)
        self->send_exit(s.own->follower, caf::exit_reason::user_shutdown);
    }
  end_copies(t);
}

void partition_supervisor_state::end_copies(topic& t) {
  const bool childless = std::ranges::none_of(
      t.slots, [](const slot& s) { return s.own && (s.own->leader || s.own->follower); });
  if (!childless || std::exchange(t.is_ending, true))
    return;
  const auto left = std::make_shared<std::size_t>(1);
  const auto one_less = [this, left, topic_name = t.name] {
    if (--*left == 0)
      copies_ended(topics.at(topic_name));
  };
  for (std::uint32_t number = 0; number < t.slots.size(); ++number) {
    leading.erase({t.record.id, number});
    count_copy({t.record.id, number});
    if (!t.slots[number].own)
      continue;
    ++*left;
    self->request(writer, caf::infinite, atom::end_copy_v, // it answers, or the node ends
                  partition_id{t.record.id, number})
        .then([one_less](done) { one_less(); });
  }
  one_less();
}

/// Nobody waits for the partitions' records: one that stays claims nothing.
void partition_supervisor_state::copies_ended(topic& t) {
  t.has_ended = true;
  if (t.is_gone)
    return forget(t);
  if (!t.is_ours_to_forget)
    return; // who deletes it removes the record
  const auto remove_record = [this, topic_name = t.name, id = t.record.id, count = t.slots.size()] {
    for (std::uint32_t number = 0; number < count; ++number)
      write_record(partition_key({id, number}), {}, [] {});
    write_record(topic_key(topic_name), {}, [this, topic_name] { topic_gone(topic_name); });
  };
  if (is_clustered())
    write_record(deleted_key(t.record.id), t.name, remove_record);
  else
    remove_record();
}

/// Over whatever version is there.
void partition_supervisor_state::write_record(const std::string& key, const std::string& value,
                                              std::function<void()> then) {
  const auto again = [this, key](const caf::error& why) {
    if (!is_clustered())
      return self->quit(why);
    raise_alarm(*self, {"coordinator-damaged", key, alarm_level::warning,
                        "a record could not be written: " + to_failure(why).detail, true});
  };
  self->request(coordinator(), patience(), atom::get_v, key)
      .then(
          [this, key, value, then = std::move(then), again](const versioned_record& now) {
            if (now.version == 0 && value.empty())
              return then();
            self->request(coordinator(), patience(), atom::put_v, key, now.version, value)
                .then([then](const versioned_record&) { then(); }, again);
          },
          again);
}

/// Its record is not there any more. One that was not deleted before is not ours to end. A single
/// node's own record cannot come back.
void partition_supervisor_state::topic_gone(const std::string& topic_name) {
  const auto found = topics.find(topic_name);
  if (found == topics.end() || found->second.slots.empty())
    return;
  auto& t = found->second;
  t.is_gone = true;
  if (t.has_ended)
    return forget(t);
  if (t.record.deleted)
    return; // its copies are being ended
  if (is_clustered())
    return recall_topic(t.record.id);
  raise_alarm(*self, {"unknown-copy", std::to_string(t.record.id.value), alarm_level::critical,
                      "the record of topic \"" + topic_name +
                          "\" has vanished from the coordinator without a word that it was "
                          "deleted; what this node has of it is kept, and not served",
                      true});
  for (auto& s : t.slots)
    if (s.own && s.own->leader)
      self->send_exit(s.own->leader, to_error({ec::unknown_topic, "the topic's record is gone"}));
}

void partition_supervisor_state::forget(topic& t) {
  const auto topic_name = t.name;
  const auto next = t.next;
  names.erase(t.record.id);
  for (auto& each : std::exchange(t.removers, {}))
    each.deliver(done{});
  erase_topic(topic_name);
  look_at_gauges();
  if (next)
    take_topic(topic_name, *next);
}

} // namespace waybill
