// Merges the summaries of nodes, and holds them against the lists of topics and nodes.
#include "actors/figures/cluster_picture.hpp"

#include "actors/figures/summary_table.hpp"
#include "actors/rules/alarms/alarm_book.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// A report may come before this node knows its topic.
constexpr milliseconds unlisted_report_stays{10'000};
constexpr milliseconds ask_for_everything_again{5'000};

} // namespace

void pictured_group::add(const partition_report& report, const group_view& part) {
  ready += part.ready;
  leased += part.leased;
  delayed += part.delayed;
  dead += part.dead_held;
  consumers = std::max(consumers, part.consumers); // each consumer is in every partition
  is_held_back = is_held_back || part.held_back;
  oldest = earlier_of({oldest, part.oldest});
  filtered += part.counts.filtered.count;
  rolled_back += part.counts.rolled_back.count;
  undecided += part.undecided;
  unexamined += part.unexamined;
  if (filter.empty())
    filter = part.policy.filter;
  if (expires == milliseconds{0})
    expires = part.policy.expires;
  const auto more = report.rates_of(part.group);
  rates.out += more.out;
  rates.dead += more.dead;
}

const pictured_topic* cluster_picture::find(std::string_view topic) const {
  const auto name = [](const pictured_topic& each) { return std::string_view{each.topic->name}; };
  const auto found = std::ranges::lower_bound(topics, topic, {}, name);
  return found != topics.end() && name(*found) == topic ? &*found : nullptr;
}

stop_facts cluster_picture::facts_for_stops() const {
  stop_facts facts{running};
  for (const auto& each : nodes)
    if (each.late.is_stale)
      facts.away.insert(each.node.name);
  for (const auto& topic : topics)
    for (const auto& each : topic.partitions) {
      const auto& view = each.report->view;
      auto name = topic.topic->name + "/" + std::to_string(view.number);
      // The in-sync set of a silent leader may have shrunk. Without a leader it cannot.
      if (view.replicas.empty() || (each.late.is_stale && !view.leader.empty()))
        facts.unreported = name;
      facts.standings.push_back(
          {std::move(name), view.in_sync, view.min_in_sync, view.replicas.size() == 1});
    }
  return facts;
}

// ---- Gathering ----------------------------------------------------------------------------------

summary_cursor summary_table::cursor_of(const std::string& node) const {
  const auto found = sources_.find(node);
  return found == sources_.end() ? summary_cursor{} : found->second.cursor;
}

void summary_table::take(const std::string& node, const node_summary& told, const moment& now) {
  for (const auto& each : told.partitions) {
    if (!each)
      continue;
    auto& known = entries_[each->partition];
    if (!known.report || known.node == node || known.report->view.leading <= each->view.leading)
      known = {node, each, now.wall, {}, now.steady};
  }
  auto& from = sources_[node];
  node_news news{told.facts, told.alarms.raised, told.alarms.unlisted};
  if (from.news && from.cursor.source == told.source)
    news.changes = from.news->changes;
  if (const auto& more = told.alarms.changes; !more.empty()) {
    auto all = *news.changes;
    all.insert(all.end(), more.begin(), more.end());
    if (all.size() > alarm_news_max)
      all.erase(all.begin(), all.end() - alarm_news_max);
    news.changes = std::make_shared<const std::vector<alarm_copy>>(std::move(all));
  }
  from.news = std::make_shared<const node_news>(std::move(news));
  from.cursor = {told.source, told.version, told.alarms.last};
  from.silent_since = {};
  if (!told.has_more)
    from.heard = now;
}

void summary_table::take(partition_id partition, const partition_record& record,
                         const moment& now) {
  auto& known = entries_[partition];
  known.record = record;
  known.listed = now.steady;
}

void summary_table::miss(const std::string& node, wall_time since) {
  auto& known = sources_[node].silent_since;
  known = earlier_of({known, since});
}

// ---- Drawing ------------------------------------------------------------------------------------

cluster_picture summary_table::draw(const topic_list& topics, const node_list& nodes,
                                    const moment& asked) {
  cluster_picture made;
  made.topics.reserve(topics.size());
  for (const auto& each : topics)
    made.topics.push_back(draw(each, asked));
  std::erase_if(entries_, [&](const auto& each) {
    return asked.steady - each.second.listed > unlisted_report_stays;
  });
  add_nodes(made, nodes, asked);
  return made;
}

pictured_topic summary_table::draw(const topic_ptr& topic, const moment& asked) {
  pictured_topic made{std::make_shared<const topic_label>(
      topic_label{topic->name, topic->id, topic->created, topic->retention, topic->confirms,
                  topic->replicas, topic->kafka})};
  for (std::uint32_t number = 0; number < topic->partitions.size(); ++number) {
    const auto& [report, late] = made.partitions.emplace_back(draw(*topic, number, asked));
    made.in += report->in;
    made.late += late;
    for (const auto& part : report->view.groups) {
      auto at = std::ranges::lower_bound(made.groups, part.group, {}, &pictured_group::name);
      if (at == made.groups.end() || at->name != part.group)
        at = made.groups.insert(at, {part.group});
      at->add(*report, part);
    }
  }
  return made;
}

pictured_partition summary_table::draw(const topic_view& topic, std::uint32_t number,
                                       const moment& asked) {
  const partition_id id{topic.id, number};
  const auto& place = topic.partitions[number];
  auto& known = entries_[id];
  known.listed = asked.steady;
  const bool is_led = !place.node.empty();
  if (is_led && sources_[place.node].is_current(asked)) {
    auto& leader = sources_[place.node];
    if (known.node == place.node) {
      known.as_of = leader.heard->wall;
      return {known.report};
    }
    if (asked.steady >= leader.anew_from) { // its report may have been forgotten here
      leader.cursor.version = 0;
      leader.anew_from = asked.steady + ask_for_everything_again;
    }
  }
  // The last levels stay. Old rates would claim a flow that may have ended.
  auto made = known.report ? *known.report : partition_report{id, {}};
  made.in = 0;
  made.rates.clear();
  auto& view = made.view;
  view.number = number;
  view.state = is_led ? "leading" : "offline";
  view.leader = place.node;
  view.detail = place.why.detail;
  view.min_in_sync = topic.min_in_sync;
  if (!is_led && known.record)
    add_record(view, *known.record);
  return {std::make_shared<const partition_report>(std::move(made)), {true, known.as_of}};
}

void summary_table::add_nodes(cluster_picture& to, const node_list& nodes, const moment& asked) {
  std::map<std::string, pictured_node> all;
  for (const auto& each : nodes)
    all[each.name].node = {each.name, each.record, each.reachable, each.state};
  for (const auto& topic : to.topics)
    for (const auto& each : topic.partitions) {
      const auto& view = each.report->view;
      for (const auto& name : view.replicas)
        ++all[name].replicas;
      if (!view.leader.empty())
        ++all[view.leader].leaders;
    }
  for (auto& [name, each] : all) {
    const auto& node = each.node;
    if (each.replicas + each.leaders == 0 && !node.reachable && node.record.clients.empty() &&
        node.state != membership::draining)
      continue;
    each.node.name = name;
    const auto& from = sources_[name];
    if (from.news)
      each.news = from.news;
    if (!from.is_current(asked)) {
      miss(name, asked.wall);
      each.late = {true, from.heard ? from.heard->wall : wall_time{}};
      each.silent_since = from.silent_since;
    }
    to.nodes.push_back(std::move(each));
  }
}

} // namespace waybill
