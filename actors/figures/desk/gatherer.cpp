// The steps of a round: the lists of topics and nodes, then each node's summary, then the picture.
#include "actors/figures/desk/gatherer.hpp"

#include "actors/figures/figures_board.hpp"
#include "actors/figures/stop_survey.hpp"

namespace waybill {

namespace {

constexpr milliseconds round_lasts_max{450};
constexpr milliseconds parts_within{350};
constexpr milliseconds running_age_max{2'000};
constexpr std::size_t records_each_round = 200;

} // namespace

void figures_gatherer::tell_picture(milliseconds age_max, answer_to<picture_ptr> answer) {
  const auto since = scope_.now().steady - age_max;
  if (picture_ && pictured_ > since)
    return answer(picture_);
  waiting_.push_back({since, std::move(answer)});
  if (waiting_.size() == 1)
    begin_round();
}

/// The lists come first. So a leader that they name is on its node's board when that is asked.
void figures_gatherer::begin_round() {
  begun_ = scope_.now();
  const auto open = scope_.wait_for(round_lasts_max, [this] { end_round(); });
  const auto partitions = scope_.find<partition_supervisor_actor>(role::partition_supervisor);
  const auto with_nodes = [this, open](const result<node_list>& nodes) {
    if (!nodes)
      return;
    nodes_ = *nodes;
    ask_nodes(open);
  };
  const auto with_topics = [this, open, partitions, with_nodes](const result<topic_list>& topics) {
    if (!topics)
      return;
    topics_ = *topics;
    read_records(open);
    scope_.ask<node_list>(partitions, with_nodes, atom::nodes_v);
  };
  read_running(open);
  scope_.ask<topic_list>(partitions, with_topics, atom::list_v);
}

figures_source_actor figures_gatherer::source_of(const node_view& node) const {
  if (node.name == scope_.node->node)
    return scope_.find<figures_source_actor>(role::figures_desk);
  return node.reachable ? caf::actor_cast<figures_source_actor>(node.partitions)
                        : figures_source_actor{};
}

void figures_gatherer::ask_nodes(const round& open) {
  for (const auto& each : nodes_)
    if (!source_of(each))
      late_.erase(each.name);
    else if (!asked_.contains(each.name))
      ask_node(each, late_.contains(each.name) ? nullptr : open);
}

void figures_gatherer::ask_node(const node_view& node, const round& open) {
  asked_.insert(node.name);
  const auto take = [this, node, open](const result<summary_ptr>& told) {
    asked_.erase(node.name);
    if (!told || !*told)
      return;
    late_.erase(node.name);
    table_.take(node.name, **told, scope_.now());
    if ((*told)->has_more)
      ask_node(node, open);
  };
  scope_.ask<summary_ptr>(source_of(node), take, atom::describe_v,
                          std::make_shared<const summary_cursor>(table_.cursor_of(node.name)));
}

/// Only the coordinator knows the replicas of a partition that nobody leads.
void figures_gatherer::read_records(const round& open) {
  if (!scope_.node->cluster.is_clustered || !scope_.node->coordinator_up || !reading_.expired())
    return;
  std::vector<partition_id> leaderless;
  for (const auto& topic : *topics_)
    for (std::uint32_t number = 0; number < topic->partitions.size(); ++number)
      if (!topic->partitions[number].leader)
        leaderless.push_back({topic->id, number});
  const auto reading = std::make_shared<const round>(open);
  reading_ = reading;
  for (auto left = std::min(leaderless.size(), records_each_round); left > 0; --left) {
    const auto id = leaderless[next_record_++ % leaderless.size()];
    const auto take = [this, id, reading](const result<versioned_record>& found) {
      if (const auto record = parse_partition_record(found ? found->value : ""))
        table_.take(id, *record, scope_.now());
    };
    scope_.ask<versioned_record>(scope_.find<coordinator_actor>(role::coordinator), take,
                                 atom::get_v, partition_key(id));
  }
}

/// Only an answer shows that ZooKeeper works: its session outlasts a silence for many seconds.
void figures_gatherer::read_running(const round& open) {
  if (!scope_.node->cluster.is_clustered || std::exchange(awaits_running_, true))
    return;
  const auto take = [this, open, asked = begun_.steady](const result<versioned_list>& records) {
    awaits_running_ = false;
    running_asked_ = asked;
    running_ = records ? result<running_nodes>{running_nodes_in(*records)} : records.error();
  };
  scope_.ask<versioned_list>(scope_.find<coordinator_actor>(role::coordinator), take, atom::list_v,
                             std::string{node_prefix});
}

result<running_nodes> figures_gatherer::running_now() const {
  if (!scope_.node->cluster.is_clustered)
    return running_nodes{{scope_.node->node, scope_.node->process}};
  if (running_ && (!running_asked_ || begun_.steady - *running_asked_ > running_age_max))
    return failure{ec::timed_out, "ZooKeeper does not answer"};
  return running_;
}

void figures_gatherer::end_round() {
  late_.insert(asked_.begin(), asked_.end());
  if (std::ranges::any_of(nodes_, std::not_fn(&node_view::reachable)))
    for (const auto& [node, peer] : scope_.node->figures->view().peers)
      table_.miss(node, peer.lost);
  if (topics_) {
    auto drawn = table_.draw(*topics_, nodes_, begun_);
    drawn.running = running_now();
    picture_ = std::make_shared<const cluster_picture>(std::move(drawn));
  }
  pictured_ = begun_.steady;
  for (auto& each : std::exchange(waiting_, {}))
    if (each.since > pictured_)
      waiting_.push_back(std::move(each));
    else if (picture_)
      each.answer(picture_);
    else
      each.answer(failure{ec::timed_out, "node " + scope_.node->node +
                                             " is too busy to list its topics now; try again"});
  if (!waiting_.empty())
    begin_round();
}

void figures_gatherer::tell_parts(const group_wish_ptr& wish, answer_to<group_parts> answer) {
  const auto parts = std::make_shared<group_parts>();
  const auto open = scope_.wait_for(parts_within, [parts, answer] { answer(*parts); });
  for (const auto& each : nodes_) {
    (*parts)[each.name] = nullptr;
    const auto take = [parts, open, node = each.name](const result<group_part_ptr>& told) {
      if (told)
        (*parts)[node] = *told;
    };
    if (const auto source = source_of(each); source && !late_.contains(each.name))
      scope_.ask<group_part_ptr>(source, take, atom::describe_v, wish);
  }
}

} // namespace waybill
