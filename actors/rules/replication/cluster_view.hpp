// What a node knows of the cluster: which nodes answer it, which the coordinator lists, and its own
// session with the coordinator. All copies of the node judge by it. Pure.
#pragma once

#include "actors/rules/replication/election.hpp"
#include "actors/rules/replication/hosts.hpp"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

class cluster_view {
public:
  /// @param began when this process did, on the steady clock
  cluster_view(std::string node, process_id process, bool is_clustered,
               const replication_pace& pace, milliseconds began)
      : node_{std::move(node)}, process_{process},
        is_clustered_{is_clustered}, pace_{pace}, began_{began} {}

  // ---- Events
  void hear(const peer_sight& peer, milliseconds now);
  /// The nodes that have a session with the coordinator.
  void list(std::set<std::string> nodes) { listed_ = std::move(nodes); }
  void begin_session() noexcept { ++session_; }

  // ---- Questions
  [[nodiscard]] const std::string& node() const noexcept { return node_; }
  [[nodiscard]] process_id process() const noexcept { return process_; }
  [[nodiscard]] bool is_clustered() const noexcept { return is_clustered_; }
  [[nodiscard]] const replication_pace& pace() const noexcept { return pace_; }
  /// This node's session with the coordinator, counted from 1.
  [[nodiscard]] std::uint64_t session() const noexcept { return session_; }
  [[nodiscard]] std::vector<peer_sight> peers() const;
  /// 0: the node was never heard of.
  [[nodiscard]] process_id process_of(const std::string& node) const;
  /// Whether another node answers.
  [[nodiscard]] bool is_up(const std::string& node) const;
  /// Whether the node's process is known to have ended.
  [[nodiscard]] bool is_gone(const std::string& node) const;
  /// True of all nodes until the coordinator has told.
  [[nodiscard]] bool is_listed(const std::string& node) const;
  /// With how long it has been silent, or its port has been known to refuse.
  [[nodiscard]] std::pair<leader_sight, milliseconds> sight_of(const member_record& leader,
                                                               milliseconds now) const;

private:
  std::string node_;
  process_id process_;
  bool is_clustered_;
  replication_pace pace_;
  milliseconds began_;
  std::uint64_t session_ = 1;
  std::map<std::string, peer_sight> peers_;
  std::map<std::string, milliseconds> silent_since_;
  /// By node: its last process that has ended, and when that was heard.
  std::map<std::string, std::pair<process_id, milliseconds>> ended_;
  std::optional<std::set<std::string>> listed_;
};

} // namespace waybill
