// Fills the rows of net/api/answers/overview.hpp from the picture.
#include "net/api/overview/rows.hpp"

#include "actors/admin/metric_views.hpp"

#include <cmath>

namespace waybill::api {

namespace {

bool is_not_confirming(const partition_view& view) {
  return view.state == "leading" && !view.detail.empty();
}

shown::staleness staleness_of(const lateness& late) { return {late.is_stale, late.as_of}; }

group_backlog backlog_from(const pictured_group& group) {
  return {group.name, group.ready,     group.oldest,    group.leased,    group.delayed,
          group.dead, group.consumers, group.undecided, group.unexamined};
}

partition_info partition_from(const glance& by, const pictured_topic& topic,
                              const partition_view& view) {
  auto info = waybill::to_model(view);
  info.groups = static_cast<std::uint32_t>(std::ranges::count_if(
      view.groups, [&](const group_view& each) { return by.sees(topic, each.group); }));
  return info;
}

std::optional<shown::disk_space> disk_of(const std::optional<disk_outlook>& disk) {
  if (!disk)
    return std::nullopt;
  shown::disk_space space{disk->bytes, disk->free_bytes, disk->free_min_bytes};
  if (disk->full_in)
    space.full_in_s = *disk->full_in / std::chrono::seconds{1};
  return space;
}

} // namespace

double shown_rate(double each_second) { return std::round(each_second * 100) / 100; }

shown::process_usage usage_of(const node_usage& usage) {
  return {usage.memory_bytes, shown_rate(100.0 * usage.cpu_cores), usage.connections};
}

topic_totals::topic_totals(const glance& by, const pictured_topic& topic) {
  for (const auto& each : topic.groups)
    if (by.sees(topic, each.name)) {
      ++groups;
      if (each.ready > ready)
        std::tie(ready, unexamined) = std::tie(each.ready, each.unexamined);
      dead += each.dead;
      oldest = earlier_of({oldest, each.oldest});
      out += each.rates.out;
    }
  for (const auto& each : topic.partitions) {
    const auto& view = each.report->view;
    held += view.held;
    undecided += view.transactions.undecided;
    if (held_bytes && each.report->held_bytes)
      *held_bytes += *each.report->held_bytes;
    else
      held_bytes.reset();
    offline += view.state == "leading" ? 0 : 1;
    not_confirming += is_not_confirming(view) ? 1 : 0;
    under_replicated += view.in_sync.size() < view.replicas.size() ? 1 : 0;
  }
}

disputes disputes_in(const cluster_picture& picture) {
  disputes all;
  for (const auto& node : picture.nodes)
    for (const auto& each : node.news->raised)
      if (each.name == "books-differ")
        all.emplace(each.subject.substr(0, each.subject.find(',')), each.detail);
  return all;
}

last_audit::last_audit(const disputes& standing, const pictured_topic& topic,
                       const partition_report& of) {
  using enum books_verdict;
  for (const auto& each : of.books) {
    const auto found = !each.books ? unread : each.books->balances ? balance : differ;
    if (has_node(of.view.replicas, each.node) &&
        (!check || found < verdict || (found == verdict && each.at > check->at))) {
      verdict = found;
      check = &each;
    }
  }
  if (standing.empty())
    return;
  for (auto [each, end] = standing.equal_range(partition_name(topic.topic->name, of.view.number));
       each != end; ++each) {
    verdict = differ;
    disputed.push_back(each->second);
  }
}

json topic_row(const glance& by, const pictured_topic& topic) {
  auto info = waybill::to_model(*topic.topic);
  std::tie(info.queue, info.vhost) = by.queue_of(topic);
  for (const auto& each : topic.partitions)
    info.partitions.push_back(partition_from(by, topic, each.report->view));
  for (const auto& each : topic.groups)
    if (by.sees(topic, each.name))
      info.backlog.push_back(backlog_from(each));
  const topic_totals sum{by, topic};
  return json_of(shown::topic_row{.topic = std::move(info),
                                  .ready = sum.ready,
                                  .oldest = sum.oldest,
                                  .dead = sum.dead,
                                  .rates = {shown_rate(topic.in), shown_rate(sum.out)},
                                  .offline = sum.offline,
                                  .not_confirming = sum.not_confirming,
                                  .under_replicated = sum.under_replicated,
                                  .late = staleness_of(topic.late),
                                  .held_bytes = sum.held_bytes,
                                  .unexamined = sum.unexamined,
                                  .undecided = sum.undecided});
}

json group_row(const glance& by, const pictured_topic& topic, const pictured_group& group) {
  const auto [queue, vhost] = by.queue_of(topic);
  const auto left = static_cast<double>(group.ready + group.leased);
  const auto gain = shown_rate(group.rates.out + group.rates.dead - topic.in);
  std::optional<std::int64_t> empty_in_s;
  if (left == 0 || gain > 0)
    empty_in_s = left == 0 ? 0 : std::llround(std::ceil(left / gain));
  return json_of(shown::group_row{topic.topic->name,
                                  backlog_from(group),
                                  {shown_rate(topic.in), shown_rate(group.rates.out)},
                                  shown_rate(group.rates.dead),
                                  empty_in_s,
                                  group.is_held_back,
                                  staleness_of(topic.late),
                                  group.filtered,
                                  group.rolled_back,
                                  queue,
                                  vhost,
                                  by.kafka_id_of(group.name)});
}

json partition_row(const glance& by, const pictured_topic& topic,
                   const pictured_partition& partition) {
  const auto& report = *partition.report;
  shown::partition_row row{topic.topic->name,
                           partition_from(by, topic, report.view),
                           shown_rate(report.in),
                           {},
                           staleness_of(partition.late),
                           report.held_bytes};
  for (const auto& each : report.view.groups)
    if (by.sees(topic, each.group)) {
      pictured_group here{each.group};
      here.add(report, each);
      row.backlog.push_back({backlog_from(here), shown_rate(here.rates.out)});
    }
  return json_of(row);
}

json books_row(const disputes& standing, const pictured_topic& topic,
               const pictured_partition& partition) {
  const auto [verdict, check, disputed] = last_audit{standing, topic, *partition.report};
  shown::books_row row{topic.topic->name, partition.report->view.number,
                       books_verdicts.at(static_cast<std::size_t>(verdict))};
  row.late = staleness_of(partition.late);
  if (check) {
    row.checked = check->at;
    row.node = check->node;
    if (check->books)
      row.books = waybill::to_model(*check->books);
    row.faults = row.books ? row.books->faults : std::vector{check->why_unread};
    row.groups = row.books ? row.books->groups : std::vector<group_books>{};
  }
  row.faults.insert(row.faults.end(), disputed.begin(), disputed.end());
  return json_of(row);
}

json alarm_row(const glance& by, const pictured_node& node, const alarm_report& alarm) {
  shown::alarm_row row{{waybill::to_model(alarm), node.node.name}, node.late.is_stale};
  if (const auto* const topic = by.picture()->find(admin::topic_in_subject(alarm.subject)))
    std::tie(row.queue, row.vhost) = by.queue_of(*topic);
  constexpr std::string_view before_group = ", group ";
  if (const auto at = alarm.subject.find(before_group); at != std::string::npos)
    row.kafka_id = by.kafka_id_of(alarm.subject.substr(at + before_group.size()));
  return json_of(row);
}

json node_rows(const cluster_picture& picture) {
  const auto stops = picture.facts_for_stops();
  auto rows = json::array();
  for (const auto& each : picture.nodes) {
    const auto& facts = each.news->facts;
    auto verdict = judge_stop(each.node.name, stops);
    rows.push_back(json_of(shown::node_row{
        .load = {waybill::to_model(each.node), each.leaders, each.replicas},
        .version = facts.version,
        .http_address = facts.http_address,
        .disk = disk_of(facts.disk),
        .silent_since = each.silent_since,
        .stop = {verdict.can_stop, std::move(verdict.text)},
        .late = staleness_of(each.late),
        .usage = facts.usage ? std::optional{usage_of(*facts.usage)} : std::nullopt,
        .awaits_finalize = each.node.record.protocol < each.node.record.protocol_max,
        .cluster_version_max = each.node.record.protocol_max}));
  }
  return rows;
}

} // namespace waybill::api
