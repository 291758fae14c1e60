// One compare-and-set enters the node and takes its producer ids.
#include "net/kafka/broker_registry.hpp"

#include "storage/model/kafka_epochs.hpp"
#include "storage/store.hpp"
#include "tls/authority.hpp"

namespace waybill::kafka {

namespace {

constexpr milliseconds registry_tick_interval{250};
/// Partitions take a low id that they do not know for a forgotten one, so no block gets old.
constexpr milliseconds producer_id_block_age_max{600'000};
/// Links take a moment to connect, and to connect again.
constexpr milliseconds cut_off_after{750};
/// A node that is cut off enters this in the table, so that the others take its groups.
constexpr process_id no_process{UINT64_MAX};

/// 16 bytes in base64, which some tools decode.
std::string draw_cluster_id() { return tls::random_text(21) + "A"; }

} // namespace

broker_registry::broker_registry(frontend::loop& home, const gateway_options& options)
    : home_{home},
      self_{0, home.node().name(), home.node().process(), options.host, options.port, options.rack},
      admin_{home, {home.node().bounds().storage.request_timeout}}, metadata_{home},
      connected_at_{home.now()} {
  const auto& node = home.node();
  metadata_.subscribe(broker_table_prefix, std::bind_front(&broker_registry::take_table, this));
  metadata_.subscribe("topics/", [this](const metadata_news&) { note_changed_logs(); });
  has_partitions_ = !node.is_clustered();
  if (node.is_clustered()) {
    metadata_.subscribe("partitions/", std::bind_front(&broker_registry::take_partitions, this));
    for (const auto& [id, each] : node.data().recovered())
      unknown_replicas_.emplace(id.topic, id);
  }
  tick();
}

// ---- Any thread ---------------------------------------------------------------------------------

std::vector<broker_info> broker_registry::live() const {
  const std::lock_guard lock{guard_};
  return live_;
}

/// A node that is down counts too: its replicas may be the only ones.
bool broker_registry::awaits_adoption() const {
  const std::lock_guard lock{guard_};
  return !is_registered_ || std::ranges::any_of(table_.brokers, &broker_info::has_unknown_replicas);
}

std::shared_ptr<const log_identities> broker_registry::logs() const {
  const std::lock_guard lock{guard_};
  return logs_;
}

std::string broker_registry::cluster_id() const {
  const std::lock_guard lock{guard_};
  return table_.cluster_id;
}

std::vector<partition_metadata>
broker_registry::partitions_of(const resolved_topic& topic,
                               std::span<const broker_info> listed) const {
  std::vector<partition_metadata> all(topic.partitions.size());
  const std::lock_guard lock{guard_};
  for (std::uint32_t number = 0; number < all.size(); ++number) {
    auto& told = all[number];
    const auto& place = topic.partitions[number];
    if (const auto leader = std::ranges::find(listed, place.node, &broker_info::node);
        place.has_leader && leader != listed.end()) {
      told.leader = leader->id;
      told.leader_epoch = leader_epoch_of(place.leading);
    }
    const auto found = replicas_.find(partition_key({topic.id, number}));
    auto nodes = found == replicas_.end() ? replica_nodes{} : found->second;
    if (std::ranges::count(nodes.all, place.node) == 0)
      nodes.all.push_back(place.node);
    for (const auto& node : nodes.all) {
      const auto* const replica = table_.find(node);
      if (!replica)
        continue;
      told.replicas.push_back(replica->id);
      if (std::ranges::count(listed, node, &broker_info::node) == 0)
        told.offline.push_back(replica->id);
      else if (node == place.node || std::ranges::count(nodes.in_sync, node) > 0)
        told.in_sync.push_back(replica->id);
    }
  }
  return all;
}

std::optional<std::int64_t> broker_registry::take_producer_id() {
  const std::lock_guard lock{guard_};
  if (next_producer_id_ == producer_ids_end_)
    return std::nullopt;
  return next_producer_id_++;
}

// ---- The first loop -----------------------------------------------------------------------------

void broker_registry::take_table(const metadata_news& news) {
  is_listed_ = news.is_listed;
  for (const auto& [key, record] : news.records) {
    const std::lock_guard lock{guard_};
    table_ = parse_broker_table(record.value);
  }
  list_live();
  start_update();
}

void broker_registry::take_partitions(const metadata_news& news) {
  for (const auto& [key, record] : news.records) {
    const std::lock_guard lock{guard_};
    const auto before = replicas_.extract(key);
    if (record.version == 0)
      continue;
    if (auto parsed = parse_partition_record(record.value)) {
      auto& nodes = replicas_[key];
      nodes.all = std::move(parsed->replicas);
      for (const auto& each : parsed->in_sync)
        nodes.in_sync.push_back(each.node);
      nodes.forced = parsed->forced;
      if (nodes.forced != (before ? before.mapped().forced : epoch{}))
        note_changed_logs();
    }
  }
  has_partitions_ = news.is_listed;
}

/// The node's partitions hear of a change by themselves, perhaps a little later.
void broker_registry::note_changed_logs() {
  constexpr milliseconds duration{2'000};
  logs_settled_at_ = home_.now() + duration;
}

void broker_registry::list_logs() {
  if (!has_partitions_)
    return note_changed_logs();
  if (logs_listed_at_ > logs_settled_at_ || std::exchange(is_listing_logs_, true))
    return;
  logs_listed_at_ = home_.now();
  admin_.ask(model::resolve_topics_request{}, [this](const result<resolved_list>& answer) {
    is_listing_logs_ = false;
    if (!answer)
      return note_changed_logs();
    const std::lock_guard lock{guard_};
    log_identities all;
    for (const auto& topic : *answer) {
      auto& identity = all[topic->name] = {topic->id.value};
      for (std::uint32_t number = 0; number < topic->partitions.size(); ++number)
        if (const auto found = replicas_.find(partition_key({topic->id, number}));
            found != replicas_.end() && found->second.forced != epoch{})
          identity.forced[number] = found->second.forced;
    }
    if (all != *logs_)
      logs_ = std::make_shared<const log_identities>(std::move(all));
  });
}

/// With the coordinator, half of the nodes suffice: else each half would leave it to the other.
void broker_registry::check_peers() {
  std::size_t reached = 1, unreached = 0;
  for (const auto& each : nodes_) {
    if (each.name == self_.node)
      continue;
    if (each.reachable)
      ++reached;
    else if (each.process != process_id{})
      ++unreached;
  }
  if (reached > unreached || (reached == unreached && home_.node().is_coordinator_up()))
    connected_at_ = home_.now();
  const bool is_cut_off = home_.now() - connected_at_ >= cut_off_after;
  if (is_cut_off_.exchange(is_cut_off) == is_cut_off)
    return;
  home_.node().log(is_cut_off ? "this node cannot reach most nodes of its cluster: it gives up its "
                                "Kafka groups, and closes Kafka's connections"
                              : "this node serves Kafka's clients again");
  start_update();
}

void broker_registry::tick() {
  home_.after(registry_tick_interval, [this] { tick(); });
  check_replicas();
  list_logs();
  start_update();
  if (!home_.node().is_clustered() || std::exchange(is_listing_nodes_, true))
    return;
  admin_.ask(
      model::list_members_request{}, [this](result<std::vector<model::cluster_member>> nodes) {
        is_listing_nodes_ = false;
        if (nodes) {
          nodes_ = std::move(*nodes);
          node_count_ = std::max<std::size_t>(
              1, std::ranges::count(nodes_, membership::active, &model::cluster_member::state));
          check_peers();
          list_live();
        }
      });
}

void broker_registry::check_replicas() {
  if (unknown_replicas_.empty() || std::exchange(is_listing_topics_, true))
    return;
  const auto mark_known = [this](const result<resolved_list>& answer) {
    if (answer)
      for (const auto& each : *answer)
        unknown_replicas_.erase(each->id);
  };
  admin_.ask(model::list_deleted_topics_request{}, mark_known);
  admin_.ask(model::resolve_topics_request{},
             [this, mark_known](const result<resolved_list>& answer) {
               is_listing_topics_ = false;
               mark_known(answer);
               const auto is_deleted = [this](partition_id id) {
                 const auto found = home_.node().data().current(id);
                 return !found && found.error().code == ec::unknown_partition;
               };
               while (!unknown_replicas_.empty() && is_deleted(unknown_replicas_.begin()->second))
                 unknown_replicas_.erase(unknown_replicas_.begin());
               start_update();
             });
}

/// The coordinator's view goes first, because all nodes share it. A process that has not entered
/// the table may not serve Kafka's protocol.
void broker_registry::list_live() {
  const std::lock_guard lock{guard_};
  live_.clear();
  for (const auto& each : table_.brokers) {
    const auto node = std::ranges::find(nodes_, each.node, &model::cluster_member::name);
    if (node != nodes_.end() && node->state == membership::removed && each.node != self_.node)
      continue;
    if (each.process == no_process)
      continue;
    if (each.process == self_.process ||
        (node != nodes_.end() &&
         (node->process == each.process || (node->process == process_id{} && node->reachable))))
      live_.push_back(each);
  }
}

process_id broker_registry::own_process() const { return is_cut_off_ ? no_process : self_.process; }

bool broker_registry::needs_producer_ids() const {
  const std::lock_guard lock{guard_};
  return producer_ids_end_ - next_producer_id_ < producer_id_block / 2 ||
         home_.now() - block_taken_at_ > producer_id_block_age_max;
}

void broker_registry::start_update() {
  const auto* const entered = table_.find(self_.node);
  const bool is_current = entered && entered->process == own_process() &&
                          entered->has_unknown_replicas == !unknown_replicas_.empty();
  if (updating_.is_running() || !is_listed_ || (is_current && !needs_producer_ids()))
    return;
  updating_ = update();
  updating_.start();
}

frontend::task<> broker_registry::update() {
  const auto timeout = home_.node().bounds().storage.request_timeout;
  const metadata_request read{.key = std::string{broker_table_key}, .timeout = timeout};
  const auto before = co_await metadata_.ask(read);
  if (!before)
    co_return;
  auto next = merge_tables(parse_broker_table(before->value), table_);
  if (next.cluster_id.empty())
    next = {draw_cluster_id(), tls::time_now()};
  auto self = self_;
  self.process = own_process();
  self.has_unknown_replicas = !unknown_replicas_.empty();
  if (needs_producer_ids())
    self.producer_ids_end = next_producer_id(next, tls::time_now()) + producer_id_block;
  enter_broker(next, self);
  const auto text = table_text(next);
  const metadata_request write{
      metadata_request::kind::put, read.key, {before->version, text}, timeout};
  const auto after = co_await metadata_.ask(write);
  if (!after || after->value != text)
    co_return;
  {
    const std::lock_guard lock{guard_};
    if (self.producer_ids_end > 0) {
      producer_ids_end_ = self.producer_ids_end;
      next_producer_id_ = producer_ids_end_ - producer_id_block;
      block_taken_at_ = home_.now();
    }
  }
  is_registered_ = true;
}

} // namespace waybill::kafka
