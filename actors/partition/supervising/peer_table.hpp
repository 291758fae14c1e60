// The other nodes of the cluster: their records at the coordinator, and the handles of those that
// answer.
#pragma once

#include "actors/metadata/node_states.hpp"
#include "actors/partition/supervising/supervisor_scope.hpp"
#include "actors/rules/replication/cluster_view.hpp"
#include "actors/rules/replication/spread.hpp"

#include <map>
#include <string>
#include <vector>

namespace waybill {

class peer_table {
public:
  explicit peer_table(const supervisor_scope& scope);

  void hear(const peer_news& news);
  /// The process runs, though the coordinator does not list it.
  void hear_of_unlisted(const std::string& node, process_id process) const;
  /// @returns the nodes whose record has gone
  std::vector<std::string> take(const versioned_list& records);
  void take_states(const versioned_list& records);
  /// The node's leaders are told the last news of that node. @returns the news
  const peer_news& pass_on(const std::string& node) { return passed_on_[node] = news_.at(node); }
  void begin_session() { view_.begin_session(); }

  [[nodiscard]] const cluster_view& view() const { return view_; }
  /// The last news of each node that was ever heard of.
  [[nodiscard]] const std::map<std::string, peer_news>& news() const { return news_; }
  /// What was passed on, for a leader that begins.
  [[nodiscard]] const std::map<std::string, peer_news>& news_for_leaders() const {
    return passed_on_;
  }
  /// Nodes that have a session with the coordinator, this one included.
  [[nodiscard]] const std::map<std::string, node_record>& listed() const { return listed_; }
  [[nodiscard]] membership state_of(const std::string& node) const { return states_.of(node); }
  /// Whether some node is being drained, or was removed.
  [[nodiscard]] bool has_leaving() const { return !states_.leaving().empty(); }
  /// The listed nodes that may get new replicas, without their load.
  [[nodiscard]] std::vector<roomy_node> placeable() const;
  /// Empty: the node does not answer.
  [[nodiscard]] peer_actor reach(const std::string& node) const;
  [[nodiscard]] std::vector<peer_news> reached() const;
  /// Where a node has clients connect; empty: not known.
  [[nodiscard]] std::string clients_of(const std::string& node) const;
  /// Whether other nodes live, as far as is known, and this node is in a minority of them.
  [[nodiscard]] bool is_cut_off() const;
  [[nodiscard]] node_list list() const;

private:
  /// Removed, and not running.
  [[nodiscard]] bool is_forgotten(const std::string& node) const;
  /// There is no link to that process, and it is not known to have ended.
  [[nodiscard]] bool is_unreached(const std::string& node, process_id process) const;
  void update_board();

  const supervisor_scope& scope_;
  cluster_view view_;
  std::map<std::string, peer_news> news_, passed_on_;
  std::map<std::string, node_record> listed_;
  node_states states_;
};

} // namespace waybill
