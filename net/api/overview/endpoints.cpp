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

std::optional<double> p99_ms(const flow_point& of) {
  const auto found = confirm_p99(of);
  return found ? std::optional{std::chrono::duration<double, std::milli>{*found}.count()}
               : std::nullopt;
}

void add_flow_to(shown::overview& overview, const cluster_picture& picture) {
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
  overview.confirm_p99_ms = p99_ms(last_minute);
  overview.flow.emplace();
  for (const auto& [slot, each] : slots)
    overview.flow->push_back(
        {time_of_slot(slot), {shown_rate(each.in), shown_rate(each.out)}, p99_ms(each)});
}

shown::alarm_counts alarms_in(const glance& by) {
  std::map<alarm_level, std::size_t> counts;
  std::size_t all = 0;
  for (const auto& node : by.picture()->nodes)
    if (!node.late.is_stale)
      for (const auto& each : node.news->raised) {
        ++counts[each.level];
        ++all;
      }
  return {counts[alarm_level::critical],
          counts[alarm_level::warning],
          counts[alarm_level::notice],
          {alarms_listed(by).first(std::min(all, alarms_in_overview))}};
}

admin::edge_summary edges_in(const cluster_picture& picture) {
  std::vector<node_edges> all;
  all.reserve(picture.nodes.size());
  for (const auto& each : picture.nodes)
    if (each.late.is_stale)
      all.push_back({each.node.name, std::nullopt, "it does not respond"});
    else
      all.push_back({each.node.name, each.news->facts.edges});
  return admin::summary_of(all);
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
  shown::overview made{topics.size(), partitions, offline,
                       groups,        dead,       {shown_rate(in), shown_rate(out)}};
  made.books = books_summed(by);
  made.behind.value = groups_listed(by, "oldest", is_behind).first(groups_in_overview);
  if (by.may({need::kind::oversee})) {
    add_flow_to(made, *by.picture());
    made.alarms = alarms_in(by);
    made.edges = edges_in(*by.picture());
    made.nodes.value = cache.of(by.picture());
  }
  return by.dated(json_of(made));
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
              return json_of(shown::reason_row{reason_names.at(place_of(each.why)), each.shape,
                                               each.example, each.letters, each.first, each.last});
            });
  const auto letters = by.group().dead;
  const bool is_whole = sum.counted == by.topic().partitions.size();
  auto page = all.page(c);
  shown::reason_counts counts{letters, is_whole ? sum.counted_at : wall_time{}};
  if (sum.is_counting)
    counts.counting = {std::min(sum.read, letters), letters};
  page.update(json_of(counts));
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
