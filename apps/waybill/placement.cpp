// Works out from the lists of nodes and topics which replicas lie where.
#include "apps/waybill/placement.hpp"

#include "apps/waybill/text.hpp"

#include <algorithm>

namespace waybill::cli {

std::string node_load::state() const {
  return node.clients.empty() && !node.reachable ? "away" : node.reachable ? "up" : "unreachable";
}

std::vector<node_load> loads_of(const std::vector<node_info>& nodes,
                                const std::vector<topic_info>& topics) {
  std::map<std::string, node_load> all;
  for (const auto& each : nodes)
    all[each.name].node = each;
  for (const auto& topic : topics)
    for (const auto& p : topic.partitions) {
      for (const auto& name : p.replicas)
        ++all[name].replicas;
      if (!p.leader.empty())
        ++all[p.leader].leaders;
    }
  std::vector<node_load> result;
  for (auto& [name, each] : all) {
    each.node.name = name;
    if (each.replicas > 0 || each.leaders > 0 || each.state() != "away")
      result.push_back(std::move(each));
  }
  return result;
}

json node_json(const node_load& load) {
  const auto& n = load.node;
  return {{"node", n.name},          {"state", load.state()},    {"clients", n.clients},
          {"nodes", n.actors},       {"rack", n.rack},           {"started", iso_time(n.started)},
          {"leaders", load.leaders}, {"replicas", load.replicas}};
}

std::vector<replica_nodes> placed::replicas() const {
  std::vector<replica_nodes> result;
  result.reserve(partitions.size());
  for (const auto& [topic, p] : partitions)
    result.push_back(p.replicas);
  return result;
}

placed placed_partitions(const std::vector<topic_info>& topics) {
  placed result;
  for (const auto& topic : topics)
    for (const auto& p : topic.partitions) {
      if (p.replicas.empty())
        throw client_error{{ec::partition_offline, "Nobody can tell now which nodes have " +
                                                       partition_text(topic.name, p.number) + ": " +
                                                       p.detail}};
      result.partitions.emplace_back(topic.name, p);
      result.wanted.push_back(std::max<std::size_t>(p.replicas.size(), topic.replicas));
    }
  return result;
}

std::vector<roomy_node> roomy(const std::vector<node_info>& nodes) {
  const auto live = live_nodes(nodes);
  std::vector<roomy_node> result;
  for (const auto& each : nodes)
    if (live.contains(each.name))
      result.push_back({.name = each.name, .rack = each.rack});
  return result;
}

} // namespace waybill::cli
