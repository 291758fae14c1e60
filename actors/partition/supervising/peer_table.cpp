// News of other nodes, and what is asked about them.
#include "actors/partition/supervising/peer_table.hpp"

#include "actors/figures/figures_board.hpp"

#include <algorithm>
#include <ranges>

namespace waybill {

peer_table::peer_table(const supervisor_scope& scope)
    : scope_{scope}, view_(scope.node->node, scope.node->process, scope.is_clustered(),
                           pace_of(scope.node->cluster), scope.now().steady) {}

void peer_table::hear(const peer_news& news) {
  if (news.now == peer_state::up && !view_.is_up(news.node) &&
      view_.process_of(news.node) == news.process)
    scope_.node->outages.note_outage(scope_.now().steady); // however short, it has lost requests
  news_.insert_or_assign(news.node, news);
  view_.hear({news.node, news.process, news.now}, scope_.now().steady);
  update_board();
}

void peer_table::hear_of_unlisted(const std::string& node, process_id process) const {
  if (is_unreached(node, process))
    scope_.node->outages.note_outage(scope_.now().steady);
}

std::vector<std::string> peer_table::take(const versioned_list& records) {
  std::vector<std::string> gone;
  for (const auto& [key, stored] : records) {
    const auto node = key.substr(node_prefix.size());
    const auto record = parse_node_record(stored.value);
    if (stored.version != 0 && record)
      listed_.insert_or_assign(node, *record);
    else if (listed_.erase(node) > 0)
      gone.push_back(node);
  }
  update_board();
  const auto names = std::views::keys(listed_);
  view_.list({names.begin(), names.end()});
  return gone;
}

void peer_table::take_states(const versioned_list& records) {
  states_.take(records);
  update_board();
}

bool peer_table::is_unreached(const std::string& node, process_id process) const {
  return node != scope_.node->node && !view_.is_up(node) &&
         !(view_.is_gone(node) && view_.process_of(node) == process);
}

void peer_table::update_board() {
  const bool has_unreached_node = std::ranges::any_of(
      listed_, [this](const auto& each) { return is_unreached(each.first, each.second.process); });
  scope_.node->outages.set(has_unreached_node, scope_.now().steady);
  auto racks = *scope_.node->racks.load();
  for (const auto& [node, record] : listed_)
    racks.insert_or_assign(node, record.rack);
  std::erase_if(racks,
                [this](const auto& each) { return state_of(each.first) == membership::removed; });
  scope_.node->racks = std::make_shared<const racks_by_node>(std::move(racks));
  for (const auto& [node, each] : news_)
    if (state_of(node) == membership::removed)
      scope_.node->figures->forget_peer(node);
    else
      scope_.node->figures->tell_peer(node, each.now == peer_state::up);
}

bool peer_table::is_forgotten(const std::string& node) const {
  return state_of(node) == membership::removed && node != scope_.node->node && !view_.is_up(node);
}

std::vector<roomy_node> peer_table::placeable() const {
  std::vector<roomy_node> all;
  for (const auto& [node, each] : listed_)
    if (state_of(node) == membership::active)
      all.push_back({.name = node, .rack = each.rack});
  return all;
}

peer_actor peer_table::reach(const std::string& node) const {
  return view_.is_up(node) ? news_.at(node).partitions : peer_actor{};
}

std::vector<peer_news> peer_table::reached() const {
  std::vector<peer_news> all;
  for (const auto& [node, each] : news_)
    if (each.now == peer_state::up)
      all.push_back(each);
  return all;
}

std::string peer_table::clients_of(const std::string& node) const {
  const auto found = listed_.find(node);
  return found == listed_.end() ? std::string{} : found->second.clients;
}

bool peer_table::is_cut_off() const {
  const auto unreached = std::ranges::count_if(listed_, [this](const auto& each) {
    return each.first != scope_.node->node && !view_.is_up(each.first);
  });
  return !news_.empty() && unreached > std::ssize(reached());
}

node_list peer_table::list() const {
  const auto& here = *scope_.node;
  std::map<std::string, node_view> all;
  all[here.node].record = {here.process, {}, {}, {}, 0, here.started};
  all[here.node].reachable = true;
  for (const auto& [node, record] : listed_)
    all[node].record = record;
  all[here.node].record = with_versions(all[here.node].record, here);
  for (const auto& [node, each] : news_) {
    all[node].reachable = each.now == peer_state::up;
    all[node].partitions = each.partitions;
  }
  for (const auto& [node, state] : states_.leaving())
    all[node].state = state;
  node_list nodes;
  for (auto& [node, each] : all) {
    each.name = node;
    if (!is_forgotten(node))
      nodes.push_back(std::move(each));
  }
  return nodes;
}

} // namespace waybill
