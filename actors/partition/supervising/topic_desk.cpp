// What is checked, written and awaited for a call about a topic.
#include "actors/partition/supervising/topic_desk.hpp"

#include "actors/partition/supervising/supervisor_state.hpp"
#include "actors/rules/access/users.hpp"
#include "actors/rules/replication/spread.hpp"
#include "actors/rules/serving/transaction_requests.hpp"
#include "storage/model/namesakes.hpp"

#include <algorithm>
#include <random>
#include <set>

namespace waybill {

namespace {

constexpr std::uint32_t replicas_default = 3;
constexpr std::uint32_t min_in_sync_default = 2;

topic_id draw_topic_id() {
  std::random_device source;
  return topic_id{(std::uint64_t{source()} << 32) | source()};
}

/// Nobody chooses the replicas of these.
constexpr std::array nodes_topics{transactions_topic, access_topic};

bool is_nodes_topic(std::string_view name) { return std::ranges::count(nodes_topics, name) > 0; }

/// The members of a request, by the keys of the table.
settings_change settings_change_of(const topic_update& update) {
  settings_change change{.from = update.from};
  auto& texts = change.texts;
  for (const auto& [key, text] : update.kafka_configs)
    texts[key] = text.value_or("");
  const auto& retention = update.retention;
  if (retention.keep)
    texts[topic_keys::keep] = std::to_string(retention.keep->count());
  if (retention.age)
    texts[topic_keys::age] = std::to_string(retention.age->count());
  if (retention.bytes)
    texts[topic_keys::bytes] = std::to_string(*retention.bytes);
  if (const auto& trash = retention.trash)
    texts[topic_keys::trash] = *trash ? std::to_string((*trash)->count()) : "";
  if (update.fetch_ignores_times)
    texts[topic_keys::fetch_ignores_times] = *update.fetch_ignores_times ? "true" : "";
  return change;
}

/// The change would make a maximum or compaction the newest that another node may know to be
/// lifted.
std::optional<failure> check_in_doubt(const topic_settings& before, const topic_settings& after,
                                      const setting_texts& given) {
  const auto names = [&given](const char* own, const char* kafkas) {
    return given.contains(own) || given.contains(kafkas);
  };
  if ((after.retention.age.count() > 0 && !names(topic_keys::age, topic_keys::retention_ms)) ||
      (after.retention.bytes > 0 && !names(topic_keys::bytes, topic_keys::retention_bytes)))
    return failure{ec::overloaded,
                   "this node cannot tell yet whether the topic's maximum retention "
                   "is current: try again, or set that too"};
  // It must remain possible to lift a maximum.
  if (before.retention.age.count() == 0 && before.retention.bytes == 0 &&
      is_compacted(after.kafka) && !names(topic_keys::compact, topic_keys::policy))
    return failure{ec::overloaded, "this node cannot tell yet whether the topic is still "
                                   "compacted: try again, or turn that off first"};
  return std::nullopt;
}

} // namespace

// ---- The node's start ---------------------------------------------------------------------------

void topic_desk::await_start(answer_to<void> answer) {
  openers_.push_back(std::move(answer));
  answer_openers();
}

/// A node of a cluster does not wait for partitions: their leaders may be on nodes that start
/// later.
void topic_desk::answer_openers() {
  if (!all_.topics.is_listed() || openers_.empty() ||
      (!all_.scope.is_clustered() && !have_all_begun()))
    return;
  for (const auto& each : std::exchange(openers_, {}))
    each({});
}

/// This is asked whenever a partition begins, so earlier partitions are not looked at again.
bool topic_desk::has_begun(known_topic_state& t) {
  auto& begun = begun_[t.record.id];
  while (begun < t.partitions.size() &&
         (t.partitions[begun].has_begun() || all_.leaders.find({t.record.id, begun})))
    ++begun;
  return begun == t.partitions.size();
}

/// Likewise for topics. The second pass finds a topic that has come under an earlier name.
bool topic_desk::have_all_begun() {
  auto& topics = all_.topics.all();
  for (const auto& from : {std::exchange(openers_await_, {}), std::string{}})
    for (auto each = topics.lower_bound(from); each != topics.end(); ++each)
      if (!has_begun(each->second)) {
        openers_await_ = each->first;
        return false;
      }
  return true;
}

// ---- Creating -----------------------------------------------------------------------------------

std::optional<failure> topic_desk::check_room(const std::string& name,
                                              std::uint32_t partitions) const {
  if (!is_valid_name(name))
    return failure{ec::bad_name, "\"" + name +
                                     "\" is not a valid topic name: use 1 to 128 characters of a-z "
                                     "A-Z 0-9 . _ -, not beginning with a dot"};
  if (is_trash_topic_name(name))
    return failure{ec::bad_name, "names such as \"" + name + "\" are reserved for the trash"};
  if (all_.scope.is_stopping() || !all_.topics.is_listed())
    return failure{ec::partition_offline, "the node is starting or stopping; try again"};
  if (all_.topics.all().contains(name))
    return failure{ec::topic_exists, "topic \"" + name + "\" already exists"};
  if (name == transactions_topic && partitions == transaction_homes) // no limit stops `tx.commit`
    return std::nullopt;
  return check_partitions(partitions, {});
}

std::optional<failure> topic_desk::check_partitions(std::uint32_t partitions,
                                                    const topic_record& before) const {
  const auto& most = all_.scope.node->bounds.partitions;
  if (partitions < 1 || partitions > most.partitions_max)
    return failure{partitions < 1 ? ec::bad_argument : ec::limit_reached,
                   "a topic must have 1 to " + std::to_string(most.partitions_max) +
                       " partitions (partitions.partitions-max), not " +
                       std::to_string(partitions)};
  if (before.partitions == 0 && all_.topics.topics_in_all() >= most.topics_max)
    return failure{ec::limit_reached, "there are " + std::to_string(all_.topics.topics_in_all()) +
                                          " topics, the most that partitions.topics-max allows"};
  const auto total = all_.topics.partitions_in_all() + partitions - before.partitions;
  if (total > most.partitions_total_max)
    return failure{ec::limit_reached, "the node would have " + std::to_string(total) +
                                          " partitions, more than " +
                                          "partitions.partitions-total-max (" +
                                          std::to_string(most.partitions_total_max) + ") allows"};
  return std::nullopt;
}

std::optional<failure> topic_desk::check_create(const std::string& name,
                                                const topic_wish& wish) const {
  if (auto why = check_room(name, wish.partitions))
    return why;
  // New homes would take the name from those that know the outcomes of the restored parts.
  if (name == transactions_topic)
    for (const auto& [id, each] : known_topics(*all_.scope.node->data))
      if (each.name == name && !each.record.deleted && all_.topics.find(id) == nullptr)
        return failure{ec::partition_offline,
                       "this node has replicas of " + name +
                           " that await adoption: run `waybill cluster adopt`, and try again"};
  if (wish.kafka.partitioner > key_partitioner::murmur2)
    return failure{ec::bad_argument, "a topic's partitioner must be fnv1a or murmur2"};
  return check_replicas(wish);
}

/// @pre numbers that were not given are filled in
std::optional<failure> topic_desk::check_replicas(const topic_wish& wish) const {
  const auto count = std::to_string(wish.replicas);
  if (!all_.scope.is_clustered() && wish.replicas > 1)
    return failure{ec::bad_argument, "a single node keeps one replica, not " + count +
                                         ": more need a cluster (coordinator.servers)"};
  if (wish.min_in_sync < 1 || wish.min_in_sync > wish.replicas)
    return failure{ec::bad_argument, "with " + count +
                                         " replicas, the minimum in sync must be 1 to " + count +
                                         ", not " + std::to_string(wish.min_in_sync)};
  if (!all_.scope.is_clustered())
    return std::nullopt;
  if (wish.replicas == 1 && !wish.allow_single_replica && !is_whole_cluster())
    return failure{ec::bad_argument, "one replica does not survive the loss of its node: ask for "
                                     "more, or pass --allow-single-replica"};
  const auto live = all_.peers.placeable().size();
  const auto there = "the cluster has " + std::to_string(live) + " live nodes" +
                     (live < all_.peers.listed().size() ? " that are active" : "") +
                     ", too few for ";
  if (wish.replicas > live && wish.replicas > live + awaited_nodes().size())
    return failure{ec::limit_reached,
                   there + count + " replicas: start more, or ask for fewer (--replicas)"};
  if (wish.min_in_sync > live)
    return failure{ec::limit_reached,
                   there + "the " + std::to_string(wish.min_in_sync) +
                       " replicas that are required to confirm messages: start more"};
  return std::nullopt;
}

bool topic_desk::is_whole_cluster() const {
  return all_.scope.node->cluster.is_single_node && all_.peers.list().size() == 1;
}

/// A cluster that is starting waits for its nodes. One that has lost a node for good, or began with
/// one, does with those that it has: `under-replicated` tells so, and a rebalance adds the rest.
std::uint32_t topic_desk::replicas_to_place(std::uint32_t wanted) const {
  const auto live = all_.peers.placeable().size();
  if (!all_.scope.is_clustered() || live >= wanted ||
      (!all_.peers.has_leaving() && !all_.scope.node->cluster.is_single_node))
    return wanted;
  return static_cast<std::uint32_t>(std::min<std::size_t>(wanted, live + awaited_nodes().size()));
}

/// Nodes that are away now, and are to have replicas. While no node has any, these are all nodes
/// that this process has seen.
std::vector<std::string> topic_desk::awaited_nodes() const {
  std::set<std::string> nodes;
  all_.topics.for_each_copy([&](const own_copy& each) {
    if (const auto* const record = each.keeper().record())
      nodes.insert(record->replicas.begin(), record->replicas.end());
  });
  if (nodes.empty())
    for (const auto& [node, each] : all_.peers.news())
      nodes.insert(node);
  nodes.erase(all_.scope.node->node);
  std::erase_if(nodes, [this](const auto& each) {
    return all_.peers.listed().contains(each) || all_.peers.state_of(each) != membership::active;
  });
  return {nodes.begin(), nodes.end()};
}

void topic_desk::create(const std::string& name, topic_wish wish, answer_to<void> answer) {
  const bool is_clustered = all_.scope.is_clustered();
  if (name == transactions_topic && wish.replicas == 0 && is_clustered &&
      all_.peers.placeable().size() + awaited_nodes().size() == 2)
    wish.replicas = 2;
  const bool is_chosen = wish.replicas != 0;
  if (!is_chosen)
    wish.replicas = is_clustered && !is_whole_cluster() ? replicas_default : 1;
  if (wish.min_in_sync == 0)
    wish.min_in_sync = std::min(wish.replicas, min_in_sync_default);
  auto placed = wish;
  if (!is_chosen)
    placed.replicas =
        std::max(replicas_to_place(wish.replicas), std::min(wish.min_in_sync, wish.replicas));
  if (const auto why = check_create(name, placed))
    return answer(*why);
  topic_record record{.id = draw_topic_id(),
                      .partitions = wish.partitions,
                      .created = all_.scope.now().wall,
                      .min_in_sync = wish.min_in_sync,
                      .confirms = wish.confirms,
                      .replicas = wish.replicas,
                      .kafka = {.partitioner = wish.kafka.partitioner}};
  const topic_update first{.retention = wish.retention,
                           .fetch_ignores_times = wish.kafka.fetch_ignores_times,
                           .kafka_configs = {wish.kafka.configs.begin(), wish.kafka.configs.end()}};
  if (const auto changed = change_settings(name, record, first); !changed)
    return answer(changed);
  all_.topics.reserve(name, record);
  creators_[name] = std::move(answer);
  if (!is_clustered)
    return write_topic(name, record);
  write_partitions(record, 0, [this, name, record](const result<void>& all) {
    if (all)
      write_topic(name, record);
    else
      answer_creator(name, all);
  });
}

/// The partitions' records come first: the topic exists once its own record does.
void topic_desk::write_partitions(const topic_record& record, std::uint32_t from,
                                  answer_to<void> then) {
  auto roomy = all_.peers.placeable();
  for (auto& each : roomy)
    each.leaders = all_.leaders.count_of(each.name);
  const auto live = std::min<std::size_t>(record.replicas, roomy.size());
  auto places = spread_replicas(std::move(roomy), record.partitions - from, live);
  // Nodes that are away fill their replicas when they are back. Finding them is slow.
  auto awaited = live < record.replicas ? awaited_nodes() : std::vector<std::string>{};
  awaited.resize(std::min(awaited.size(), record.replicas - live));
  const auto one_written = after_all(places.size(), std::move(then));
  for (std::uint32_t number = 0; number < places.size(); ++number) {
    partition_record first;
    first.replicas = std::move(places[number]);
    first.replicas.insert(first.replicas.end(), awaited.begin(), awaited.end());
    all_.scope.put(partition_key({record.id, from + number}), 0, to_text(first),
                   [one_written](const result<versioned_record>& after) {
                     one_written(after ? result<void>{} : after.error());
                   });
  }
}

void topic_desk::write_topic(const std::string& name, const topic_record& record) {
  all_.scope.put(
      topic_key(name), 0, to_text(record),
      [this, name, record](const result<versioned_record>& after) {
        if (!after)
          answer_creator(name, after.error());
        else if (after->value == to_text(record))
          all_.topics.take(name, record);
        else
          answer_creator(name, failure{ec::topic_exists, "topic \"" + name + "\" already exists"});
      });
}

void topic_desk::partition_begun(known_topic_state& t) {
  answer_openers();
  if (!creators_.contains(t.name) || !has_begun(t))
    return;
  result<void> outcome;
  for (const auto& each : t.partitions)
    if (const auto place = each.place(); !place.leader)
      outcome = place.why;
  answer_creator(t.name, outcome);
}

void topic_desk::answer_creator(const std::string& name, const result<void>& outcome) {
  if (const auto creator = creators_.extract(name))
    creator.mapped()(outcome);
  all_.topics.release(name);
}

// ---- Changing -----------------------------------------------------------------------------------

result<void> topic_desk::change_settings(const std::string& name, topic_record& record,
                                         const topic_update& change) const {
  auto next = changed_settings(all_.topics.settings_of(record), settings_change_of(change),
                               all_.topics.traits_of(name, record));
  if (!next)
    return next.error();
  record.retention = next->retention;
  record.kafka = std::move(next->kafka);
  return {};
}

void topic_desk::change_record(const std::string& name, topic_id id,
                               std::function<void(topic_record&)> change, answer_to<void> then) {
  all_.scope.get(topic_key(name),
                 [this, name, id, change, then](const result<versioned_record>& before) {
                   if (!before)
                     return then(before.error());
                   auto record = parse_topic_record(before->value);
                   if (!record || record->id != id)
                     return then(all_.topics.unknown(name));
                   if (!record->next_name.empty())
                     return then(failure{ec::overloaded, "the topic is being changed; try again"});
                   change(*record);
                   all_.scope.put(topic_key(name), before->version, to_text(*record),
                                  [this, name, change, then,
                                   next = *record](const result<versioned_record>& after) {
                                    if (!after)
                                      return then(after.error());
                                    if (after->value != to_text(next))
                                      return change_record(name, next.id, change, then);
                                    all_.topics.take(name, next);
                                    then({});
                                  });
                 });
}

std::optional<failure> topic_desk::check_change(const known_topic_state& t,
                                                const topic_update& change) const {
  if (t.partitions.empty())
    return failure{ec::overloaded, "the topic is being changed; try again"};
  auto next = t.record;
  if (const auto changed = change_settings(t.name, next, change); !changed)
    return changed.error();
  if (all_.scope.is_clustered() && all_.topics.is_in_doubt())
    if (auto why = check_in_doubt(all_.topics.settings_of(t.record), {next.retention, next.kafka},
                                  settings_change_of(change).texts))
      return why;
  if (t.name.starts_with("waybill.") && !is_compacted(t.record.kafka) && is_compacted(next.kafka))
    return failure{ec::bad_argument,
                   "topic \"" + t.name + "\" is an internal one, and cannot be compacted"};
  if (const auto other = t.name + std::string{second_kafka_suffix};
      is_shared(next.kafka) && !is_shared(t.record.kafka) && all_.topics.all().contains(other))
    return failure{ec::bad_argument, "Kafka's clients have a topic \"" + t.name +
                                         "\" of their own: delete \"" + other + "\" first"};
  if (change.replicas == 0)
    return std::nullopt;
  if (is_nodes_topic(t.name) && change.replicas < replicas_of_nodes_topics())
    return failure{ec::bad_argument, "topic \"" + t.name + "\" is the nodes' own, and needs " +
                                         std::to_string(replicas_of_nodes_topics()) +
                                         " replicas in this cluster"};
  if (all_.scope.is_clustered() && change.replicas < t.record.min_in_sync)
    return failure{ec::bad_argument,
                   "topic \"" + t.name + "\" requires " + std::to_string(t.record.min_in_sync) +
                       " replicas to confirm a message: it needs at least that many, not " +
                       std::to_string(change.replicas)};
  return check_replicas({.partitions = t.record.partitions,
                         .replicas = change.replicas,
                         .min_in_sync = 1, // the topic goes on, however few nodes live
                         .confirms = t.record.confirms,
                         .allow_single_replica = change.allow_single_replica});
}

void topic_desk::set(const std::string& name, const topic_update& change, answer_to<void> answer) {
  const auto* const t = all_.topics.find(name);
  if (const auto why = t ? check_change(*t, change) : all_.topics.unknown(name))
    return answer(*why);
  // The coordinator's record may be newer than the one that was checked.
  const auto changed = std::make_shared<result<void>>();
  change_record(
      name, t->record.id,
      [this, name, change, changed](topic_record& r) {
        if (change.if_keep != milliseconds{0} && r.retention.keep != change.if_keep)
          return;
        *changed = change_settings(name, r, change);
        if (*changed && change.replicas != 0)
          r.replicas = change.replicas;
      },
      [this, name, answer, change, changed](const result<void>& written) {
        if (!*changed)
          return answer(*changed);
        if (written && change.replicas != 0 && all_.scope.is_clustered())
          all_.moves.place_replicas(name, answer);
        else
          answer(written);
      });
}

std::uint32_t topic_desk::replicas_of_nodes_topics() const {
  return std::min(replicas_default, static_cast<std::uint32_t>(all_.peers.placeable().size()));
}

/// The first node does it for all.
void topic_desk::replicate_nodes_topics() {
  if (!all_.scope.is_clustered() || all_.scope.is_stopping() || all_.topics.is_in_doubt())
    return;
  for (const auto each : nodes_topics) {
    const std::string name{each};
    const auto* const t = all_.topics.find(name);
    if (t == nullptr || t->partitions.empty() || t->record.replicas >= replicas_default)
      continue;
    const auto wanted = replicas_of_nodes_topics();
    if (replicas_of(*t) < wanted && all_.peers.placeable().front().name == all_.scope.node->node &&
        replicating_.insert(name).second)
      set(name, {.replicas = wanted}, [this, name](const result<void>& done) {
        replicating_.erase(name);
        if (done) // another node may have come meanwhile
          replicate_nodes_topics();
      });
  }
}

// ---- Deleting -----------------------------------------------------------------------------------

void topic_desk::remove(const std::string& name, answer_to<void> answer) {
  const auto found = all_.topics.all().find(name);
  if (found == all_.topics.all().end() ||
      (found->second.record.deleted && !removers_.contains(name)))
    return answer(all_.topics.unknown(name));
  if (name == transactions_topic)
    return answer(failure{ec::bad_argument,
                          "the topic \"" + name +
                              "\" records the outcomes of transactions, and cannot be deleted"});
  auto& t = found->second;
  if (t.partitions.empty())
    return answer(failure{ec::overloaded, "the topic is being changed; try again"});
  removers_[name].push_back(std::move(answer));
  if (std::exchange(t.is_ours_to_forget, true))
    return;
  change_record(
      name, t.record.id, [](topic_record& r) { r.deleted = true; },
      [this, name, id = t.record.id](const result<void>& written) {
        auto* const kept = all_.topics.find(id);
        if (written || !kept)
          return;
        kept->is_ours_to_forget = false;
        if (const auto waiting = removers_.extract(name))
          for (const auto& each : waiting.mapped())
            each(written);
      });
}

void topic_desk::remove_exactly(const std::string& name, exact_topic which,
                                answer_to<void> answer) {
  const auto found = all_.topics.all().find(name);
  if (found == all_.topics.all().end() || found->second.record.id != which.id)
    return answer(all_.topics.unknown(name));
  remove(name, std::move(answer));
}

void topic_desk::renamed(const std::string& former) {
  if (const auto creator = creators_.extract(former))
    creator.mapped()(all_.topics.unknown(former));
  if (const auto waiting = removers_.extract(former))
    for (const auto& each : waiting.mapped())
      each(all_.topics.unknown(former));
}

void topic_desk::forgotten(topic_id id, const std::string& name) {
  begun_.erase(id);
  if (const auto creator = creators_.extract(name))
    creator.mapped()(all_.topics.unknown(name));
  if (const auto waiting = removers_.extract(name))
    for (const auto& each : waiting.mapped())
      each({});
}

} // namespace waybill
