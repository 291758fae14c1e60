// Sums the edge counts over the nodes, and writes them as JSON.
#include "net/admin/edges.hpp"

#include <algorithm>

namespace waybill::admin {

namespace {

using drop_counts = decltype(edge_counts::dropped);

json drops_json(const drop_counts& dropped) {
  auto object = json::object();
  for (std::size_t i = 0; i < dropped.size(); ++i)
    object[std::string{drop_reason_names[i]}] = dropped[i];
  return object;
}

json gateways_json(const edge_counts& counts) {
  auto all = json::array();
  for (std::size_t i = 0; i < counts.gateways.size(); ++i) {
    const auto& each = counts.gateways[i];
    all.push_back({{"protocol", edge_protocol_names[i]},
                   {"confirmed", each.confirmed},
                   {"fanout", each.fanout},
                   {"unconfirmed", each.unconfirmed},
                   {"stored", each.stored},
                   {"unroutable", each.unroutable},
                   {"returned", each.returned},
                   {"queue_deleted", each.queue_deleted},
                   {"missing", each.missing()}});
  }
  return all;
}

} // namespace

std::uint64_t missing_at_edges(const std::vector<node_edges>& nodes) {
  std::uint64_t missing = 0;
  for (const auto& each : nodes)
    missing += each.counts ? each.counts->missing() : 0;
  return missing;
}

json edges_json(const std::vector<node_edges>& nodes) {
  drop_counts dropped{};
  auto counted = json::array(), not_counted = json::array();
  for (const auto& [node, counts, why_unknown] : nodes) {
    if (!counts) {
      not_counted.push_back({{"node", node}, {"why", why_unknown}});
      continue;
    }
    std::ranges::transform(dropped, counts->dropped, dropped.begin(), std::plus{});
    counted.push_back({{"node", node},
                       {"since", time_json(counts->since)},
                       {"gateways", gateways_json(*counts)},
                       {"dropped", drops_json(counts->dropped)}});
  }
  return {{"missing", missing_at_edges(nodes)},
          {"dropped", drops_json(dropped)},
          {"nodes", std::move(counted)},
          {"not_counted", std::move(not_counted)}};
}

} // namespace waybill::admin
