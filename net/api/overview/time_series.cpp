// Asks all nodes for their points, and adds them up.
#include "net/api/overview/time_series.hpp"

#include "actors/figures/series.hpp"
#include "net/admin/when.hpp"
#include "net/api/overview/rows.hpp"

namespace waybill::api {

namespace {

struct series_range {
  group_wish::kind kind = group_wish::kind::fine_series;
  series_scale scale;
};

series_range range_of(const call& c) {
  const auto duration = c.span("duration").value_or(fine_scale.reach * slot_length);
  if (duration < slot_length || duration > coarse_scale.reach * slot_length)
    throw bad_argument(
        "the duration must be 10s to 48h: use Prometheus for longer series (docs/monitoring.md)");
  const auto reach = static_cast<time_slot>(duration / slot_length);
  if (reach <= fine_scale.reach)
    return {group_wish::kind::fine_series, {fine_scale.step, reach}};
  return {group_wish::kind::coarse_series, {coarse_scale.step, reach}};
}

json backlog_series(const glance& by, const std::vector<group_part>& parts, series_scale scale) {
  const auto now = admin::this_moment();
  auto items = json::array();
  for (const auto& each : series_sum(parts, scale, slot_at(now))) {
    const auto sampled = std::min(now, time_of_slot(each.slot + scale.step - 1));
    const auto age = each.oldest == wall_time{} ? milliseconds{0} : sampled - each.oldest;
    items.push_back(
        json_of(shown::series_point{time_of_slot(each.slot),
                                    each.ready,
                                    std::max(age, milliseconds{0}) / std::chrono::seconds{1},
                                    {shown_rate(each.in), shown_rate(each.out)},
                                    each.dead,
                                    each.partitions == by.topic().partitions.size()}));
  }
  return by.dated(page_json(std::move(items), next_page{},
                            shown::series_step{(scale.step * slot_length).count()},
                            shown::series_kept{std::ranges::all_of(parts, &group_part::is_kept)}));
}

struct summed_nodes {
  node_point sum;
  std::size_t nodes = 0;

  void add(const node_point& point) {
    ++nodes;
    sum.in += point.in;
    sum.out += point.out;
    sum.ready += point.ready;
    sum.confirm_p99_ms = std::max(sum.confirm_p99_ms, point.confirm_p99_ms);
    sum.free_bytes += point.free_bytes;
    sum.usage.memory_bytes += point.usage.memory_bytes;
    sum.usage.cpu_cores += point.usage.cpu_cores;
    sum.usage.connections += point.usage.connections;
  }
};

shown::node_point shown_point(time_slot slot, const node_point& point) {
  return {time_of_slot(slot),
          point.ready,
          {shown_rate(point.in), shown_rate(point.out)},
          point.confirm_p99_ms > 0 ? std::optional{shown_rate(point.confirm_p99_ms)} : std::nullopt,
          point.free_bytes,
          usage_of(point.usage)};
}

} // namespace

reply series_of_group(call& c) {
  const auto range = range_of(c);
  glance by{c, need::kind::see_group};
  const auto parts = by.parts(range.kind);
  return backlog_series(by, parts, range.scale);
}

reply series_of_topic(call& c) {
  const auto range = range_of(c);
  glance by{c, need::kind::look};
  std::vector<group_part> parts;
  for (const auto& [node, part] :
       by.ask_nodes({range.kind, by.topic().topic->id, {}, {}, group_wish::subject::topic}))
    parts.push_back(*part);
  return backlog_series(by, parts, range.scale);
}

reply series_of_nodes(call& c) {
  const auto range = range_of(c);
  glance by{c, need::kind::oversee};
  const auto only = c.text("node");
  const auto& nodes = by.picture()->nodes;
  if (only && std::ranges::none_of(nodes, [&](const auto& each) { return each.node.name == only; }))
    throw problem{{ec::not_found, "there is no node \"" + http::shown(*only) +
                                      "\"; `waybill node list` shows the nodes"}};
  const auto now = slot_at(admin::this_moment());
  std::map<time_slot, summed_nodes> slots;
  for (const auto& [node, part] : by.ask_nodes({range.kind, {}, {}, {}, group_wish::subject::node}))
    for (const auto& each : part->node_points)
      if ((!only || node == only) && each.slot + range.scale.reach > now)
        slots[each.slot].add(each);
  auto items = json::array();
  for (const auto& [slot, each] : slots) {
    auto point = shown_point(slot, each.sum);
    point.whole = only.has_value() || each.nodes == nodes.size();
    items.push_back(json_of(point));
  }
  return by.dated(page_json(std::move(items), next_page{},
                            shown::series_step{(range.scale.step * slot_length).count()}));
}

} // namespace waybill::api
