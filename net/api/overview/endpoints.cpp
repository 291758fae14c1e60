// All that a console refreshes. The answers come from the figures desk, and never from a leader.
// Source: docs/console.md.
#include "actors/figures/letter_count.hpp"
#include "actors/figures/node_trends.hpp"
#include "net/admin/edges.hpp"
#include "net/admin/when.hpp"
#include "net/api/overview/clients.hpp"
#include "net/api/overview/lists.hpp"
#include "net/api/overview/time_series.hpp"

#include <mutex>

namespace waybill::api {

namespace {

constexpr std::size_t alarms_in_overview = 5, groups_in_overview = 10;
constexpr time_slot p99_slots = 6;

/// The rows of the nodes are the same for all callers, and dear with many partitions. Any thread.
class node_row_cache {
public:
  json of(const picture_ptr& picture) {
    const std::lock_guard lock{guard_};
    if (picture_.lock() != picture) {
      rows_ = node_rows(*picture);
      picture_ = picture;
    }
    return rows_;
  }

private:
  std::mutex guard_;
  std::weak_ptr<const cluster_picture> picture_;
  json rows_;
};

reply nodes_from_board(call& c, node_row_cache& cache) {
  const glance by{c, need::kind::oversee};
  const auto rows = cache.of(by.picture());
  listing all;
  for (const auto& each : rows)
    all.add({{}, each.at("node").get_ref<const std::string&>()}, [&each] { return each; });
  return by.dated(all.page(c));
}

// ---- The overview -------------------------------------------------------------------------------

json p99_json(const flow_point& of) {
  const auto found = confirm_p99(of);
  return found ? json(std::chrono::duration<double, std::milli>{*found}.count()) : json();
}

json flow_json(const cluster_picture& picture) {
  const auto now = slot_at(admin::this_moment());
  std::map<time_slot, flow_point> slots;
  flow_point last_minute;
  for (const auto& node : picture.nodes)
    for (const auto& each : node.news->facts.flow) {
      if (each.slot + node_trends::flow_slots > now)
        add_flow(slots[each.slot], each);
      if (each.slot + p99_slots >= now)
        add_flow(last_minute, each);
    }
  auto points = json::array();
  for (const auto& [slot, each] : slots)
    points.push_back({{"at", time_json(time_of_slot(slot))},
                      {"in_per_s", shown_rate(each.in)},
                      {"out_per_s", shown_rate(each.out)},
                      {"confirm_p99_ms", p99_json(each)}});
  return {{"confirm_p99_ms", p99_json(last_minute)}, {"flow", std::move(points)}};
}

json alarms_json(const glance& by) {
  std::map<alarm_level, std::size_t> counts;
  std::size_t all = 0;
  for (const auto& node : by.picture()->nodes)
    if (!node.late.is_stale)
      for (const auto& each : node.news->raised) {
        ++counts[each.level];
        ++all;
      }
  return {{"critical", counts[alarm_level::critical]},
          {"warning", counts[alarm_level::warning]},
          {"notice", counts[alarm_level::notice]},
          {"worst", alarms_listed(by).first(std::min(all, alarms_in_overview))}};
}

json edges_in(const cluster_picture& picture) {
  std::vector<node_edges> all;
  all.reserve(picture.nodes.size());
  for (const auto& each : picture.nodes)
    if (each.late.is_stale)
      all.push_back({each.node.name, std::nullopt, "it does not respond"});
    else
      all.push_back({each.node.name, each.news->facts.edges, "it runs an older release"});
  return admin::json_of(admin::summary_of(all));
}

reply overview_from_board(call& c, node_row_cache& cache) {
  const glance by{c};
  const auto topics = by.topics();
  std::uint64_t partitions = 0, offline = 0, groups = 0, dead = 0;
  double in = 0, out = 0;
  for (const auto* each : topics) {
    const topic_totals sum{by, *each};
    partitions += each->partitions.size();
    offline += sum.offline;
    groups += sum.groups;
    dead += sum.dead;
    in += each->in;
    out += sum.out;
  }
  const auto is_behind = [](const pictured_topic&, const pictured_group& group) {
    return group.oldest != wall_time{};
  };
  json made{{"topics", topics.size()},
            {"partitions", partitions},
            {"offline", offline},
            {"groups", groups},
            {"dead_letters", dead},
            {"in_per_s", shown_rate(in)},
            {"out_per_s", shown_rate(out)},
            {"confirm_p99_ms", nullptr},
            {"flow", nullptr},
            {"alarms", nullptr},
            {"books", books_summed(by)},
            {"edges", nullptr},
            {"nodes", nullptr},
            {"behind", groups_listed(by, "oldest", is_behind).first(groups_in_overview)}};
  if (by.may({need::kind::oversee})) {
    made.update(flow_json(*by.picture()));
    made["alarms"] = alarms_json(by);
    made["edges"] = edges_in(*by.picture());
    made["nodes"] = cache.of(by.picture());
  }
  return by.dated(std::move(made));
}

// ---- One group ----------------------------------------------------------------------------------

reply reasons_of_group(call& c) {
  glance by{c, need::kind::see_group};
  reason_table table{reasons_told_max};
  group_part sum;
  for (const auto& part : by.parts(group_wish::kind::reasons)) {
    for (const auto& each : part.reasons)
      table.add(each);
    sum.counted += part.counted;
    sum.counted_at = earlier_of({sum.counted_at, part.counted_at});
    sum.is_counting = sum.is_counting || part.is_counting;
    sum.read += part.read;
  }
  const auto rows = table.rows();
  listing all;
  for (const auto& each : rows)
    all.add({{rank_of(each.letters), each.shape ? 0U : 1U},
             {},
             place_of(each.why),
             each.shape ? std::string_view{*each.shape} : ""},
            [&each] {
              return json{{"why", reason_names.at(place_of(each.why))},
                          {"shape", each.shape ? json(*each.shape) : json()},
                          {"example", each.example},
                          {"letters", each.letters},
                          {"first", time_json(each.first)},
                          {"last", time_json(each.last)}};
            });
  const auto letters = by.group().dead;
  const bool is_whole = sum.counted == by.topic().partitions.size();
  auto page = all.page(c);
  page["letters"] = letters;
  page["counted"] = is_whole ? time_json(sum.counted_at) : json();
  page["counting"] =
      sum.is_counting ? json{{"read", std::min(sum.read, letters)}, {"of", letters}} : json();
  return by.dated(std::move(page));
}

} // namespace

area overview_area(const node_parts& /*node*/) {
  const auto cache = std::make_shared<node_row_cache>();
  return {
      {{"getOverview", lane::board, [cache](call& c) { return overview_from_board(c, *cache); }},
       {"listNodes", lane::board, [cache](call& c) { return nodes_from_board(c, *cache); }},
       {"listTopics", lane::board, topics_from_board},
       {"listBacklog", lane::board, groups_from_board},
       {"listPartitions", lane::board, partitions_from_board},
       {"getSeries", lane::board, series_of_group},
       {"getTopicSeries", lane::board, series_of_topic},
       {"getNodeSeries", lane::board, series_of_nodes},
       {"getClusterSeries", lane::board, series_of_nodes},
       {"listConnections", lane::board, list_connections},
       {"listConsumers", lane::board, list_consumers},
       {"listGroupsWithLetters", lane::board, groups_with_letters},
       {"listLetterReasons", lane::board, reasons_of_group},
       {"listAlarms", lane::board, alarms_from_board},
       {"listAlarmChanges", lane::board, alarm_changes},
       {"listBooks", lane::board, books_from_board}}};
}

} // namespace waybill::api
