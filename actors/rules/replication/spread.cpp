// Chooses nodes for replicas by rack and load, and evens them out one move at a time.
#include "actors/rules/replication/spread.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <deque>
#include <map>
#include <set>
#include <tuple>

namespace waybill {

namespace {

using node_map = std::map<std::string, roomy_node>;

bool contains(const std::vector<std::string>& names, const std::string& name) {
  return std::ranges::find(names, name) != names.end();
}

node_map loads(std::vector<roomy_node> nodes, const std::vector<replica_nodes>& placed) {
  node_map load;
  for (auto& each : nodes) {
    each.leaders = each.replicas = 0;
    load.emplace(each.name, std::move(each));
  }
  for (const auto& at : placed)
    for (const auto& name : at)
      if (const auto found = load.find(name); found != load.end()) {
        ++found->second.replicas;
        found->second.leaders += name == at.front() ? 1 : 0;
      }
  return load;
}

/// How many replicas of `at`, that on `except` left out, share the node's rack.
std::size_t crowd(const node_map& load, const replica_nodes& at, const roomy_node& node,
                  const std::string& except) {
  return static_cast<std::size_t>(std::ranges::count_if(at, [&](const std::string& name) {
    const auto other = load.find(name);
    return name != except && name != node.name && other != load.end() && !node.rack.empty() &&
           other->second.rack == node.rack;
  }));
}

/// The node that should get a further replica of this partition; null: every node has one.
roomy_node* newcomer(node_map& load, const replica_nodes& at) {
  const auto weight = [&](const roomy_node& n) {
    return std::tuple{crowd(load, at, n, {}), n.replicas, n.leaders};
  };
  roomy_node* best = nullptr;
  for (auto& [name, node] : load)
    if (!contains(at, name) && (!best || weight(node) < weight(*best)))
      best = &node;
  return best;
}

void replace(node_map& load, replica_nodes& at, const std::string& from, const std::string& to) {
  auto& old = load.at(from);
  auto& fresh = load.at(to);
  if (at.front() == from) {
    --old.leaders;
    ++fresh.leaders;
  }
  --old.replicas;
  ++fresh.replicas;
  std::ranges::replace(at, from, to);
}

/// The surplus replica that goes first.
replica_nodes::iterator leaver(const node_map& load, replica_nodes& at) {
  const auto weight = [&](const std::string& name) {
    const auto node = load.find(name);
    return node == load.end()
               ? std::tuple{true, std::size_t{0}, std::uint64_t{0}}
               : std::tuple{false, crowd(load, at, node->second, {}), node->second.replicas};
  };
  auto other = at.begin() + 1;
  for (auto each = other; each != at.end(); ++each)
    if (weight(*each) >= weight(*other)) // among equals the last: it may be the newest
      other = each;
  return !load.contains(at.front()) && load.contains(*other) ? at.begin() : other;
}

/// Moves one replica out of a rack that has another of its partition, into a rack that has none.
bool part_racks(node_map& load, replica_nodes& at) {
  for (const auto& from : at) {
    const auto node = load.find(from);
    if (node == load.end() || crowd(load, at, node->second, {}) == 0)
      continue;
    const auto* const to = newcomer(load, at);
    if (!to || crowd(load, at, *to, from) > 0)
      return false;
    replace(load, at, std::string{from}, to->name);
    return true;
  }
  return false;
}

/// Moves one replica to a node that has at least two fewer, never into a fuller rack. Prefers a
/// replica that does not lead.
bool even_replicas(node_map& load, std::vector<replica_nodes>& placed) {
  for (const auto& [from, heavy] : load)
    for (const auto& [to, light] : load) {
      if (light.replicas + 2 > heavy.replicas)
        continue;
      replica_nodes* chosen = nullptr;
      for (auto& at : placed) {
        const bool fits = contains(at, from) && !contains(at, to) &&
                          crowd(load, at, light, from) <= crowd(load, at, heavy, {});
        if (fits && (!chosen || chosen->front() == from))
          chosen = &at;
      }
      if (!chosen)
        continue;
      replace(load, *chosen, from, to);
      return true;
    }
  return false;
}

/// Moves one preferred leadership from this node to a node that has at least two fewer. The move
/// may go through other nodes, each of which gets one and gives one.
bool even_leaders(node_map& load, std::vector<replica_nodes>& placed, const std::string& from) {
  struct step {
    replica_nodes* partition;
    std::string giver;
  };
  std::map<std::string, step> reached{{from, {}}};
  for (std::deque<std::string> open{from}; !open.empty(); open.pop_front())
    for (auto& at : placed) {
      if (at.empty() || at.front() != open.front())
        continue;
      for (const auto& name : at) {
        if (!load.contains(name) || !reached.try_emplace(name, &at, open.front()).second)
          continue;
        open.push_back(name);
        if (load.at(name).leaders + 2 > load.at(from).leaders)
          continue;
        ++load.at(name).leaders;
        --load.at(from).leaders;
        for (auto taker = std::string{name}; taker != from; taker = reached.at(taker).giver) {
          auto& given = *reached.at(taker).partition;
          std::iter_swap(given.begin(), std::ranges::find(given, taker));
        }
        return true;
      }
    }
  return false;
}

} // namespace

std::vector<replica_nodes> spread_replicas(std::vector<roomy_node> nodes, std::uint32_t partitions,
                                           std::size_t replicas) {
  WAYBILL_ASSERT(replicas >= 1 && replicas <= nodes.size());
  std::vector<replica_nodes> result(partitions);
  std::map<std::string, std::size_t> led; ///< of this topic
  for (auto& chosen : result) {
    std::set<std::string> racks; ///< a node without a rack shares none
    const auto take = [&](auto&& weight) {
      const auto best = std::ranges::min_element(nodes, {}, [&](const roomy_node& each) {
        return std::tuple{contains(chosen, each.name), racks.contains(each.rack), weight(each),
                          each.name};
      });
      chosen.push_back(best->name);
      if (!best->rack.empty())
        racks.insert(best->rack);
      ++best->replicas;
      return best;
    };
    ++take([&led](const roomy_node& n) {
        return std::tuple{led[n.name], n.leaders, n.replicas};
      })->leaders;
    ++led[chosen.front()];
    while (chosen.size() < replicas)
      take([](const roomy_node& n) { return std::pair{n.replicas, n.leaders}; });
  }
  auto load = loads(std::move(nodes), result); // a node that leads late had replicas before
  while (even_replicas(load, result)) {
  }
  return result;
}

std::vector<replica_nodes> spread_without(const std::string& leaving, std::vector<roomy_node> nodes,
                                          std::vector<replica_nodes> placed) {
  auto load = loads(std::move(nodes), placed);
  load.erase(leaving);
  for (auto& at : placed) {
    const auto found = std::ranges::find(at, leaving);
    if (found == at.end())
      continue;
    const bool led = found == at.begin();
    at.erase(found);
    const auto stayed = static_cast<std::ptrdiff_t>(at.size());
    if (auto* const next = newcomer(load, at)) {
      at.push_back(next->name);
      ++next->replicas;
    }
    if (!led || at.empty())
      continue;
    // Prefers an existing replica, which has the messages, on the node that leads least. Absent
    // nodes come last.
    const auto leaders = [&](const std::string& name) {
      const auto node = load.find(name);
      return node == load.end() ? UINT64_MAX : node->second.leaders;
    };
    const auto behind = at.begin() + std::max<std::ptrdiff_t>(stayed, 1);
    std::iter_swap(at.begin(), std::ranges::min_element(at.begin(), behind, {}, leaders));
    if (const auto node = load.find(at.front()); node != load.end())
      ++node->second.leaders;
  }
  return placed;
}

std::vector<replica_nodes> spread_to(const std::vector<std::size_t>& wanted,
                                     std::vector<roomy_node> nodes,
                                     std::vector<replica_nodes> placed) {
  WAYBILL_ASSERT(wanted.size() == placed.size());
  auto load = loads(std::move(nodes), placed);
  for (std::size_t i = 0; i < placed.size(); ++i) {
    auto& at = placed[i];
    const auto count = wanted[i] == 0 ? at.size() : wanted[i];
    while (at.size() < count) {
      auto* const next = newcomer(load, at);
      if (!next)
        break;
      next->leaders += at.empty() ? 1 : 0;
      ++next->replicas;
      at.push_back(next->name);
    }
    while (at.size() > count) {
      const auto gone = leaver(load, at);
      if (const auto node = load.find(*gone); node != load.end())
        --node->second.replicas;
      at.erase(gone);
    }
  }
  return placed;
}

std::vector<replica_nodes> spread_evenly(std::vector<roomy_node> nodes,
                                         std::vector<replica_nodes> placed) {
  auto load = loads(std::move(nodes), placed);
  for (auto& at : placed)
    while (part_racks(load, at)) {
    }
  while (even_replicas(load, placed)) {
  }
  const auto gives = [&](const auto& each) { return even_leaders(load, placed, each.first); };
  while (std::ranges::any_of(load, gives)) {
  }
  return placed;
}

std::optional<std::string> better_leader(const std::string& leader, const replica_nodes& replicas,
                                         const std::vector<std::string>& able) {
  if (replicas.empty() || replicas.front() == leader)
    return std::nullopt;
  if (contains(able, replicas.front()))
    return replicas.front();
  const auto next =
      std::ranges::find_if(replicas, [&](const auto& n) { return contains(able, n); });
  if (contains(replicas, leader) || next == replicas.end())
    return std::nullopt;
  return *next;
}

bool may_leave(const replica_nodes& replicas, const std::vector<std::string>& in_sync,
               const std::vector<std::string>& absent) {
  return std::ranges::all_of(replicas, [&](const std::string& each) {
    return contains(in_sync, each) || contains(absent, each);
  });
}

std::optional<std::string> only_rack(const racks_by_node& racks, const replica_nodes& replicas,
                                     const std::vector<std::string>& in_sync) {
  const auto first = in_sync.empty() ? racks.end() : racks.find(in_sync.front());
  if (replicas.size() < 2 || first == racks.end() || first->second.empty())
    return std::nullopt;
  const auto& rack = first->second;
  const auto is_inside = [&](const std::string& node) {
    const auto found = racks.find(node);
    return found != racks.end() && found->second == rack;
  };
  const bool has_other_rack =
      !std::ranges::all_of(replicas, is_inside) ||
      std::ranges::any_of(racks, [&rack](const auto& each) { return each.second != rack; });
  if (!has_other_rack || !std::ranges::all_of(in_sync, is_inside))
    return std::nullopt;
  return rack;
}

} // namespace waybill
