// Keeps a node's metadata replica in step with the coordinator, and decides what happens when the
// coordinator has lost records. Source: docs/internals/metadata.md.
//
// What revisions or evidence decide is repaired at once. For the rest, a coordinator that has this
// node's latest marker is right: what it lacks was deleted. A node that misses its marker begins a
// round of recovery, or joins one:
//
// 1. It asks for the round in its marker. From then on no node trusts the coordinator's records.
// 2. Each node writes back what the coordinator lacks of its replica, and answers in its marker.
// 3. The round is over when all nodes have answered, or most of them and some time has passed.
// 4. Each node removes what it knows to be deleted. Then all follow the coordinator.
//
// A marker also says what its node knew of the others. So a node that comes late, with an older
// replica, finds that it has nothing to write back.
#pragma once

#include "actors/rules/metadata/replica.hpp"

#include <chrono>

namespace waybill::metadata {

using std::chrono::milliseconds;

struct sync_time {
  milliseconds steady{};
  wall_time wall{};
};

struct sync_options {
  std::string node;
  node_kind kind = node_kind::clustered;
  milliseconds round_timeout{};  ///< how long a round waits for the last nodes, after most
  bool is_whole_cluster = false; ///< its operator says so; void once another node is known
};

/// The other nodes that have a session with the coordinator.
enum class running_peers : std::uint8_t { none, some };

/// How far the records that a node goes by can be trusted.
struct sync_status {
  /// The coordinator answers, and is known to have lost none of this node's records.
  bool is_in_step = false;
  /// From the start or a loss on, until the node is in step.
  bool is_recovering = true;
  /// The node has not heard of most others since its start. One of them may know that the
  /// coordinator is back from a backup, which is newer than this node's replica.
  bool is_alone = true;
  /// Any record may be missing, even a binding of an exchange that has some.
  bool may_lack_records = true;
  /// Most nodes have compared their replicas with the coordinator since this node last connected.
  /// Until then a setting may be outdated, so nothing is discarded because of one.
  bool is_confirmed = false;
  friend bool operator==(const sync_status&, const sync_status&) = default;
};

class sync {
public:
  /// @param rows outlive this
  sync(row_table rows, sync_options options, const stored_lines& stored);

  // ---- News of the coordinator
  /// The session has broken: what comes from now on may be of another history.
  void interrupt();
  void take(const record_news& news);
  /// These are all records below the prefix.
  void take_listing(std::string_view prefix, record_news all);
  void set_running(running_peers now) { running_ = now; }

  // ---- One step: `begin_step`, a flush of the coordinator, `decide`, its requests, `end_step`.
  // After a failure or an interruption the next step begins anew.
  [[nodiscard]] bool has_work(wall_time now) const;
  /// Whether other nodes have newer markers than the replica knows. That needs a step, but no
  /// haste.
  [[nodiscard]] bool has_new_covers() const;
  void begin_step();
  /// None: nothing is to be done now.
  [[nodiscard]] sync_requests decide(const sync_time& now);
  /// All writes of `decide` have taken effect.
  void end_step();
  [[nodiscard]] replica& records() { return replica_; }
  [[nodiscard]] const replica& records() const { return replica_; }

  [[nodiscard]] sync_status status() const;
  /// As in `status`, which takes longer.
  [[nodiscard]] bool is_recovering() const { return is_recovering_ && !is_single(); }
  /// Whether the coordinator has confirmed a marker for all changes that the replica has.
  [[nodiscard]] bool is_marked() const;
  /// Whether a round is open.
  [[nodiscard]] bool is_in_round() const { return recovery_.has_value(); }
  /// The nodes that have not answered the round, or else have not confirmed this node's marker.
  [[nodiscard]] std::vector<std::string> awaited() const;
  /// As in `cluster_view`. Draining nodes are among them, since they serve clients.
  [[nodiscard]] std::map<std::string, std::set<std::string>> voters() const;

private:
  struct recovery {
    recovery_round round{};
    milliseconds since{};
    bool is_behind = false; ///< the coordinator has lost something of this replica
  };

  [[nodiscard]] bool is_single() const { return options_.kind == node_kind::single; }
  void take_marker(const std::string& node, const coordinator_record& now);
  [[nodiscard]] sync_marker own_marker() const;
  template <class Member>
  [[nodiscard]] auto highest(Member sync_marker::*member) const;
  /// What the coordinator has of each node, by all markers.
  [[nodiscard]] marker_numbers covered() const;
  /// The other nodes that any marker names, unless they have long been silent.
  [[nodiscard]] std::vector<std::string> known_nodes() const;
  /// Those that count for a majority.
  [[nodiscard]] std::vector<std::string> peers() const;
  [[nodiscard]] bool is_majority_without(std::size_t silent) const;
  /// The peers whose markers do not name this one of the node's yet.
  [[nodiscard]] std::vector<std::string> unaware_of(marker_number own) const;
  [[nodiscard]] bool is_known_to_most(marker_number own) const;
  [[nodiscard]] bool is_blank() const;
  [[nodiscard]] marker_number earliest_origin(marker_number at_most) const;
  void adopt_earlier_origin();
  void forget_witnesses();
  /// Whether nodes that have kept their disks vouch for this connection.
  [[nodiscard]] bool has_witnesses() const;
  [[nodiscard]] bool owes_marker(wall_time now) const;
  [[nodiscard]] record_changes write_marker(sync_marker next) const;
  /// Whether another node has written back a newer replica than this node's.
  [[nodiscard]] bool is_outdated() const;
  /// Whether such a node has answered this round, and so is about to remove what was deleted.
  [[nodiscard]] bool awaits_removals() const;
  void check(const sync_time& now);
  /// None: the round is over, and this node has done its part.
  [[nodiscard]] std::optional<record_changes> recover(milliseconds steady);
  [[nodiscard]] record_changes follow(const sync_time& now);

  sync_options options_;
  replica replica_;
  std::map<std::string, sync_marker> markers_; ///< by node
  std::uint64_t own_version_ = 0;              ///< of this node's marker
  running_peers running_ = running_peers::none;
  // As of `begin_step`, and so before its flush:
  marker_numbers covered_before_;
  recovery_round settled_before_{};
  bool was_known_before_ = false;
  std::optional<recovery> recovery_;
  std::optional<sync_marker> writing_;
  recovery_round settled_{};
  /// The first markers of this process and of this connection, and the latest try.
  marker_number started_{}, connected_{}, begun_{};
  bool is_recovering_ = true, is_confirmed_ = false, was_interrupted_ = true;
};

} // namespace waybill::metadata
