// A depth-first search, without recursion because a file chooses the depth.
#include "net/admin/definitions/route_graph.hpp"

namespace waybill::admin {

void route_graph::add(const model::binding_definition& binding) {
  edges_.emplace(node{binding.vhost, binding.source}, destination_of(binding));
}

void route_graph::add_alternates(const policy_state& of) {
  for (const auto& each : of.exchanges)
    if (const auto& alternate = each->alternate)
      edges_.emplace(node{each->vhost, each->name}, node{each->vhost, *alternate});
}

std::map<route_graph::node, std::size_t>
route_graph::behind(const std::vector<model::binding_definition>& bindings) const {
  struct step {
    node at;
    bool is_leaving = false;
  };
  std::vector<step> open;
  open.reserve(bindings.size());
  for (const auto& each : bindings)
    open.push_back({destination_of(each)});
  std::map<node, std::size_t> ranks;
  for (std::size_t rank = 0; !open.empty();) {
    const auto [at, is_leaving] = open.back();
    open.pop_back();
    if (is_leaving) {
      ranks[at] = ++rank;
    } else if (ranks.emplace(at, 0).second && at.is_exchange) {
      open.push_back({at, true});
      for (auto [edge, end] = edges_.equal_range(at); edge != end; ++edge)
        open.push_back({edge->second});
    }
  }
  return ranks;
}

} // namespace waybill::admin
