// What a leader asks of its host beside disk and record, and what it tells those who watch it.
#pragma once

#include "actors/rules/replication/hosts.hpp"
#include "actors/rules/replication/replicated_state.hpp"

#include <string>
#include <vector>

namespace waybill {

/// The other replicas, by the names of their nodes, and the leader's own life.
class leader_host {
public:
  /// Asks the node's replica to follow. If it does, `send` reaches it until the host calls
  /// `leader::follower_lost`.
  virtual void call(const std::string& node, follow_wish wish, host_answer<replica_stand> then) = 0;
  /// The answer comes by `leader::answered`.
  virtual void send(const std::string& node, replication message) = 0;
  enum class urgency : std::uint8_t { can_wait, commits_wait };
  /// Reads entries for a follower. @returns false: the line to its node has no room for what can
  /// wait, and nothing is read
  [[nodiscard]] virtual bool read_for(const std::string& node, log_index from, urgency how,
                                      host_answer<entry_list> then) = 0;
  /// Brings a follower the newest checkpoint; `leader::checkpoint_sent` follows.
  /// @returns false: this node sends too many already
  [[nodiscard]] virtual bool send_checkpoint(const std::string& node) = 0;
  /// Tells a node to read the record.
  virtual void tell_record_changed(const std::string& node) = 0;
  /// Asks a node to claim the next epoch. Answers when it has won.
  virtual void ask_to_claim(const std::string& node, host_answer<void> then) = 0;
  /// Likewise, for a hand-over that can wait. @returns false: this node has too many under way
  [[nodiscard]] virtual bool offer_leadership(const std::string& node, host_answer<void> then) = 0;

  /// Calls `leader::tick` at that time of the steady clock, or soon after it.
  virtual void wake_at(milliseconds when) = 0;
  /// The leader's last call. @param why `none`: it has stopped as it was asked to
  virtual void end(const failure& why) = 0;

protected:
  ~leader_host() = default;
};

/// How many replicas are in sync, once a shortage has lasted for `replica_lag`.
struct set_health {
  std::size_t members = 0;
  std::size_t wanted = 0; ///< replicas that were asked for
  std::size_t placed = 0; ///< nodes that are to have one
  bool is_held_up = false;
  std::uint64_t member_sum = 0; ///< of their `node_number`s: changes when a member is replaced
  friend bool operator==(const set_health&, const set_health&) = default;
};

/// Hears what happens in a leader, in the order in which it happens.
class leader_observer {
public:
  /// False: it hears of no `appended`, `stored` or `committed`, and of no applied `messages`.
  [[nodiscard]] virtual bool hears_batches() const { return true; }
  /// The state is loaded. The log beyond it is applied next.
  virtual void begun() {}
  /// All entries of earlier epochs are applied, and clients are served.
  virtual void leads() {}
  virtual void appended(const entry&) {}
  /// The leader's own disk has the log up to there.
  virtual void stored(log_index) {}
  virtual void committed(log_index) {}
  virtual void applied(const entry&, const applied_entry&, const own_entry&) {}
  virtual void checkpoints() {}

  /// A follower's log is the leader's up to there, from before.
  virtual void replica_begins(const std::string& /*node*/, log_index) {}
  virtual void replica_stored(const std::string& /*node*/, log_index) {}
  virtual void replica_lost(const std::string& /*node*/) {}
  /// A replica knows this entry as committed, and the leader's log does not have it.
  virtual void replica_differs(const std::string& /*node*/, log_index) {}
  virtual void set_changed(const set_health&) {}
  /// @param why whom commits wait for, as a sentence; empty: they go on again
  virtual void held_up(const std::string& /*why*/) {}

  /// Everybody who waits must be told this now.
  virtual void ends(const failure& /*told*/) {}

protected:
  ~leader_observer() = default;
};

/// What a claim has won, and what the leader must know of its topic and its node.
struct leader_terms {
  partition_id partition;
  std::string topic; ///< for people
  std::string node;
  replica_name self;
  partition_record record; ///< as it was claimed; its epoch is not promised yet
  std::uint64_t version = 0;
  log_position committed; ///< by the record before the claim: a log that lacks it is damaged
  snapshot_ptr applied{}; ///< by the follower that was here; null: the checkpoint is read
  std::uint32_t min_in_sync = 1;
  durability confirms = durability::replicated;
  std::uint32_t replicas = 0; ///< that were asked for; 0: as many as the record names
  bool is_clustered = false;
  std::vector<peer_sight> peers{};
  replication_pace pace{};
  /// After a failover, a leader keeps settled messages at least so long, since a group may have
  /// started in the topic's other partitions meanwhile. 0: it never keeps any for such a group.
  milliseconds broadcast_grace{};
  restored_directory restored{};
  topic_layout layout{};
  wall_time topic_created{};
};

} // namespace waybill
