// Fills the client library's plain structs from the picture, for the writers of `--json`.
#include "net/api/overview/rows.hpp"

#include "actors/rules/replication/can_stop.hpp"
#include "net/admin/auditing.hpp"
#include "net/admin/cluster.hpp"
#include "net/admin/placement.hpp"
#include "net/admin/topics.hpp"

#include <cmath>
#include <set>

namespace waybill::api {

namespace {

bool is_not_confirming(const partition_view& view) {
  return view.state == "leading" && !view.detail.empty();
}

json with_lateness(json row, const lateness& late) {
  row["stale"] = late.is_stale;
  row["as_of"] = time_json(late.as_of);
  return row;
}

group_backlog backlog_from(const pictured_group& group) {
  return {group.name,    group.ready, group.oldest,   group.leased,
          group.delayed, group.dead,  group.consumers};
}

partition_info partition_from(const glance& by, const pictured_topic& topic,
                              const partition_view& view) {
  const auto groups = std::ranges::count_if(
      view.groups, [&](const group_view& each) { return by.sees(topic, each.group); });
  return {.number = view.number,
          .state = view.state,
          .detail = view.detail,
          .leader = view.leader,
          .epoch = view.leading.value,
          .first_offset = view.first,
          .next_offset = view.next,
          .commit = view.commit,
          .groups = static_cast<std::uint32_t>(groups),
          .held_messages = view.held,
          .in_sync = view.in_sync,
          .replicas = view.replicas,
          .min_in_sync = view.min_in_sync,
          .longest_wait = view.longest_wait,
          .waiting = is_not_confirming(view)};
}

template <class Terms>
void fill_terms(Terms& to, const audited_group& from, std::uint64_t tally::*part) {
  to.arrived = from.arrived.*part;
  to.acked = from.acked.*part;
  to.ready = from.ready.*part;
  to.leased = from.leased.*part;
  to.delayed = from.delayed.*part;
  to.dead = from.dead.*part;
  to.redriven = from.redriven.*part;
  to.purged = from.purged.*part;
  to.for_others = from.for_others.*part;
  to.skipped = from.skipped.*part;
  to.reopened = from.reopened.*part;
  to.dropped_unread = from.dropped_unread.*part;
}

group_books books_from(const audited_group& from) {
  group_books made;
  made.group = from.group;
  made.expired = from.expired;
  made.balances = from.balances;
  fill_terms(made, from, &tally::count);
  fill_terms(made.sums, from, &tally::sum);
  return made;
}

json disk_json(const disk_outlook& disk) {
  return {{"bytes", disk.bytes},
          {"free_bytes", disk.free_bytes},
          {"free_min_bytes", disk.free_min_bytes},
          {"full_in_s", disk.full_in ? json(*disk.full_in / std::chrono::seconds{1}) : json()}};
}

/// As `/health/can-stop` judges, but of every node, and by the figures of the board.
class stop_judge {
public:
  explicit stop_judge(const cluster_picture& picture) {
    for (const auto& each : picture.nodes)
      if (each.late.is_stale)
        away_.insert(each.node.name);
    for (const auto& topic : picture.topics)
      for (const auto& each : topic.partitions) {
        const auto& view = each.report->view;
        auto name = topic.topic->name + "/" + std::to_string(view.number);
        if (view.replicas.empty())
          unknown_ = std::move(name);
        else
          all_.push_back(
              {std::move(name), view.in_sync, view.min_in_sync, view.replicas.size() == 1});
      }
  }

  [[nodiscard]] json verdict_on(const std::string& node) const {
    const auto waiting = waiting_without(node, all_, away_);
    if (waiting.empty() && !unknown_.empty())
      return {{"can_stop", false},
              {"can_stop_says", "Unknown: no node can currently report which nodes have " +
                                    unknown_ + ". Try again.\n"}};
    return {{"can_stop", waiting.empty()}, {"can_stop_says", to_text(node, waiting)}};
  }

private:
  std::set<std::string> away_;
  std::vector<replica_standing> all_;
  std::string unknown_; ///< a partition whose replicas are not known
};

} // namespace

double shown_rate(double each_second) { return std::round(each_second * 100) / 100; }

json usage_json(const node_usage& usage) {
  return {{"memory_bytes", usage.memory_bytes},
          {"cpu_percent", shown_rate(100.0 * usage.cpu_cores)},
          {"connections", usage.connections}};
}

topic_totals::topic_totals(const glance& by, const pictured_topic& topic) {
  for (const auto& each : topic.groups)
    if (by.sees(topic, each.name)) {
      ++groups;
      ready = std::max(ready, each.ready);
      dead += each.dead;
      oldest = earlier_of({oldest, each.oldest});
      out += each.rates.out;
    }
  for (const auto& each : topic.partitions) {
    const auto& view = each.report->view;
    held += view.held;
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
  const auto& from = *topic.topic;
  topic_info info{from.name,
                  from.id.value,
                  from.created,
                  {from.retention.keep, from.retention.age, from.retention.bytes},
                  from.confirms == durability::local,
                  {},
                  from.replicas};
  for (const auto& each : topic.partitions)
    info.partitions.push_back(partition_from(by, topic, each.report->view));
  for (const auto& each : topic.groups)
    if (by.sees(topic, each.name))
      info.backlog.push_back(backlog_from(each));
  const topic_totals sum{by, topic};
  auto row = admin::topic_json(info);
  row.update(json{{"ready", sum.ready},
                  {"oldest", time_json(sum.oldest)},
                  {"dead", sum.dead},
                  {"in_per_s", shown_rate(topic.in)},
                  {"out_per_s", shown_rate(sum.out)},
                  {"offline", sum.offline},
                  {"not_confirming", sum.not_confirming},
                  {"under_replicated", sum.under_replicated}});
  row = with_lateness(std::move(row), topic.late);
  row["held_bytes"] = sum.held_bytes ? json(*sum.held_bytes) : json();
  return row;
}

json group_row(const pictured_topic& topic, const pictured_group& group) {
  const auto left = static_cast<double>(group.ready + group.leased);
  const auto gain = shown_rate(group.rates.out + group.rates.dead - topic.in);
  auto row = admin::backlog_json(admin::backlog_line{topic.topic->name, backlog_from(group)});
  row.update(json{{"in_per_s", shown_rate(topic.in)},
                  {"out_per_s", shown_rate(group.rates.out)},
                  {"dead_per_s", shown_rate(group.rates.dead)},
                  {"empty_in_s", left == 0  ? json(0)
                                 : gain > 0 ? json(std::llround(std::ceil(left / gain)))
                                            : json()},
                  {"held_back", group.is_held_back}});
  return with_lateness(std::move(row), topic.late);
}

json partition_row(const glance& by, const pictured_topic& topic,
                   const pictured_partition& partition) {
  const auto& report = *partition.report;
  auto backlog = json::array();
  for (const auto& each : report.view.groups)
    if (by.sees(topic, each.group)) {
      pictured_group here{each.group};
      here.add(report, each);
      backlog.push_back(admin::json_of(backlog_from(here)));
      backlog.back()["out_per_s"] = shown_rate(here.rates.out);
    }
  auto row = admin::partition_json(topic.topic->name, partition_from(by, topic, report.view));
  row.update(json{{"first_offset", report.view.first.value},
                  {"next_offset", report.view.next.value},
                  {"held_messages", report.view.held},
                  {"in_per_s", shown_rate(report.in)},
                  {"backlog", std::move(backlog)}});
  row = with_lateness(std::move(row), partition.late);
  row["held_bytes"] = report.held_bytes ? json(*report.held_bytes) : json();
  return row;
}

json books_row(const disputes& standing, const pictured_topic& topic,
               const pictured_partition& partition) {
  const auto [verdict, check, disputed] = last_audit{standing, topic, *partition.report};
  json row{{"topic", topic.topic->name},
           {"partition", partition.report->view.number},
           {"verdict", books_verdicts.at(static_cast<std::size_t>(verdict))},
           {"checked", check ? time_json(check->at) : json()},
           {"node", check ? json(check->node) : json()},
           {"faults", json::array()},
           {"groups", json::array()}};
  if (check && !check->books)
    row["faults"].push_back(check->why_unread);
  if (check && check->books) {
    const auto& books = *check->books;
    row.update(json{{"confirmed", books.confirmed.count},
                    {"live", books.live.count},
                    {"dropped", books.dropped.count},
                    {"entries", books.entries},
                    {"at", admin::position_json(books.at)},
                    {"faults", books.faults}});
    for (const auto& each : books.groups)
      row["groups"].push_back(admin::json_of(books_from(each)));
  }
  for (const auto& each : disputed)
    row["faults"].push_back(each);
  return with_lateness(std::move(row), partition.late);
}

json alarm_row(const pictured_node& node, const alarm_report& alarm) {
  auto row = admin::alarm_json({alarm.name, alarm.subject, std::string{to_string(alarm.level)},
                                alarm.detail, alarm.advice, alarm.since, alarm.at, alarm.raised},
                               node.node.name);
  row["stale"] = node.late.is_stale;
  return row;
}

json node_rows(const cluster_picture& picture) {
  const stop_judge judge{picture};
  const auto or_null = [](const std::string& text) { return text.empty() ? json() : json(text); };
  auto rows = json::array();
  for (const auto& each : picture.nodes) {
    const auto& [name, record, reachable, partitions] = each.node;
    const auto& facts = each.news->facts;
    auto row = admin::node_json({{name, record.clients, record.actors, record.rack, record.started,
                                  reachable, record.release, record.protocol, record.format},
                                 each.leaders,
                                 each.replicas});
    row.update(json{{"version", or_null(facts.version)},
                    {"http_address", or_null(facts.http_address)},
                    {"disk", facts.disk ? disk_json(*facts.disk) : json()},
                    {"silent_since", time_json(each.silent_since)}});
    row.update(judge.verdict_on(name));
    rows.push_back(with_lateness(std::move(row), each.late));
    rows.back()["usage"] = facts.usage ? usage_json(*facts.usage) : json();
  }
  return rows;
}

} // namespace waybill::api
