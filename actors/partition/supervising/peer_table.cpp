// News of other nodes, and what is asked about them.
#include "actors/partition/supervising/peer_table.hpp"

#include "actors/rules/replication/spread.hpp"

#include <algorithm>
#include <ranges>

namespace waybill {

peer_table::peer_table(const supervisor_scope& scope)
    : scope_{scope}, view_(scope.node->node, scope.node->process, scope.is_clustered(),
                           pace_of(scope.node->cluster), scope.now().steady) {}

void peer_table::hear(const peer_news& news) {
  news_.insert_or_assign(news.node, news);
  view_.hear({news.node, news.process, news.now}, scope_.now().steady);
  scope_.node->figures->tell_peer(news.node, news.now == peer_state::up);
}

std::vector<std::string> peer_table::take(const versioned_list& records, bool is_all) {
  if (is_all)
    listed_.clear();
  std::vector<std::string> gone;
  for (const auto& [key, stored] : records) {
    const auto node = key.substr(node_prefix.size());
    const auto record = parse_node_record(stored.value);
    if (stored.version != 0 && record)
      listed_.insert_or_assign(node, *record);
    else if (listed_.erase(node) > 0)
      gone.push_back(node);
  }
  auto racks = *scope_.node->racks.load();
  for (const auto& [node, record] : listed_)
    racks.insert_or_assign(node, record.rack);
  scope_.node->racks = std::make_shared<const racks_by_node>(std::move(racks));
  const auto names = std::views::keys(listed_);
  view_.list({names.begin(), names.end()});
  return gone;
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
  return listed_.size() > 1 && !news_.empty() && std::ranges::none_of(news_, [](const auto& each) {
           return each.second.now == peer_state::up;
         });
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
  node_list nodes;
  for (auto& [node, each] : all) {
    each.name = node;
    nodes.push_back(std::move(each));
  }
  return nodes;
}

} // namespace waybill
