// Keeps a node's replica of the AMQP records in step with the coordinator, and decides what happens
// when the coordinator has lost records. Source: docs/internals/replication.md.
//
// While the coordinator has this node's latest marker, it is right: what it lacks was deleted. A
// node that misses its marker begins a round of recovery, or joins one:
//
// 1. It asks for the round in its marker. From then on no node trusts the coordinator's records.
// 2. Each node writes back what the coordinator lacks of its replica, and answers in its marker.
// 3. The round is over when all nodes have answered, or most of them and some time has passed.
// 4. The nodes with the newest replica remove what was deleted. Then all follow the coordinator.
//
// A marker also says what its node knew of the others. So a node that comes late, with an older
// replica, finds that it has nothing to write back.
#pragma once

#include "actors/rules/amqp/topology_replica.hpp"

namespace waybill::amqp {

struct sync_time {
  milliseconds steady{};
  wall_time wall{};
};

class topology_sync {
public:
  /// @param round_timeout how long a round waits for the last nodes, once most have answered
  topology_sync(std::string node, const stored_lines& stored, milliseconds round_timeout);

  // ---- News of the coordinator
  /// The session has broken: what comes from now on may be of another history.
  void interrupt();
  /// The news that follows names all records.
  void begin_listing();
  /// @param now version 0: the record is gone
  void take(const std::string& key, coordinator_record now);
  /// Records that the node may route by, and that have changed since the last call.
  [[nodiscard]] std::vector<std::pair<std::string, coordinator_record>> take_trusted();

  // ---- One step: `begin_step`, a flush of the coordinator, `decide`, its writes, `end_step`.
  // After a failure or an interruption the next step begins anew.
  [[nodiscard]] bool has_work(wall_time now) const;
  /// Whether other nodes have newer markers than the replica knows. That needs a step, but no
  /// haste.
  [[nodiscard]] bool has_new_covers() const;
  void begin_step();
  /// Writes in this order, some at a time. None: nothing is to be done now.
  [[nodiscard]] record_changes decide(const sync_time& now);
  /// All writes of `decide` have taken effect.
  void end_step();
  [[nodiscard]] topology_replica& replica() { return replica_; }

  /// Whether the coordinator's records count.
  [[nodiscard]] bool is_in_step() const { return is_in_step_; }
  /// Whether routes may be missing: from the start or a loss on, until the node is in step.
  [[nodiscard]] bool is_recovering() const { return is_recovering_; }
  /// Whether the node has not heard of most others since its start. One of them may know that the
  /// coordinator is back from a backup, which is newer than this node's replica.
  [[nodiscard]] bool is_alone() const;
  /// Whether the node knows of any other, from its replica or from the coordinator.
  [[nodiscard]] bool has_peers() const { return !peers().empty(); }
  /// Whether the coordinator has confirmed a marker for all changes that the replica has.
  [[nodiscard]] bool is_marked() const;
  /// None: no round is open. Otherwise the nodes that have not answered.
  [[nodiscard]] std::optional<std::vector<std::string>> awaited() const;

private:
  struct recovery {
    recovery_round round{};
    milliseconds since{};
    bool is_behind = false; ///< the coordinator has lost something of this replica
  };

  [[nodiscard]] sync_marker own_marker() const;
  template <class Member>
  [[nodiscard]] auto highest(Member sync_marker::*member) const;
  /// What the coordinator has of each node, by all markers.
  [[nodiscard]] revision_map covered() const;
  [[nodiscard]] std::vector<std::string> peers() const;
  [[nodiscard]] bool owes_marker(wall_time now) const;
  [[nodiscard]] record_changes write_marker(const sync_marker& next) const;
  /// Whether another node has written back a newer replica than this node's.
  [[nodiscard]] bool is_outdated() const;
  /// Whether such a node has answered this round, and so is about to remove what was deleted.
  [[nodiscard]] bool awaits_removals() const;
  void check(const sync_time& now);
  /// None: the round is over, and this node has done its part.
  [[nodiscard]] std::optional<record_changes> recover(milliseconds steady);
  [[nodiscard]] record_changes follow(const sync_time& now);

  const std::string node_;
  const milliseconds round_timeout_;
  topology_replica replica_;
  coordinator_records records_;
  std::map<std::string, sync_marker> markers_; ///< by node
  std::set<std::string> changed_;              ///< keys, for `take_trusted`
  revision_map covered_before_;                ///< the flush of this step
  recovery_round settled_before_{};            ///< likewise
  std::optional<recovery> recovery_;
  std::optional<sync_marker> writing_;
  recovery_round settled_{};
  revision started_{}, begun_{}; ///< this process's first marker, and its latest try
  bool is_in_step_ = false, is_recovering_ = true, was_interrupted_ = true;
};

} // namespace waybill::amqp
