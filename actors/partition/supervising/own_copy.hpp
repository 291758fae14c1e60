// One partition on this node. It hosts the `copy_keeper`, with a leader's or a follower's actor,
// and tells clients and people why the partition has no leader.
#pragma once

#include "actors/partition/supervising/supervisor_scope.hpp"
#include "actors/rules/replication/copy_keeper.hpp"

#include <optional>
#include <set>
#include <string>

namespace waybill {

struct known_topic_state;

class own_copy final : copy_host {
public:
  /// @param topic outlives this
  own_copy(partition_supervisor_state& all, known_topic_state& topic, std::uint32_t number);
  /// The leader and the follower end with their supervisor, however that ends.
  ~own_copy();

  [[nodiscard]] copy_keeper& keeper() { return keeper_; }
  [[nodiscard]] const copy_keeper& keeper() const { return keeper_; }
  /// Empty: this node has no leader of the partition.
  [[nodiscard]] const partition_leader_actor& leader() const { return leader_; }
  [[nodiscard]] bool has_child() const { return leader_ || follower_; }
  /// It has had a leader, is out of service, or is other nodes' alone.
  [[nodiscard]] bool has_begun() const { return has_begun_; }
  /// For clients.
  [[nodiscard]] topic_view::place place() const;

  // ---- Events
  /// @param found the partition's record; a single node passes none
  void begin(const versioned_record& found);
  /// The supervisor's timer for this partition.
  void look();
  /// As `copy_keeper::look_for_leader`. Both looks wait for room among the node's elections.
  void look_for_leader(const std::string& node);
  [[nodiscard]] caf::result<following> follow(const follow_request& call);
  /// The leader serves clients from now on.
  void leads(epoch since);
  /// The leader cannot begin, for this reason.
  void leader_waits(const std::string& why);
  void child_ended(const caf::down_msg& down);
  /// Ends the leader with this reason, and the follower.
  void end_children(const failure& why);
  /// The topic has another name. The leader ends with this reason; it and the follower begin anew.
  void renamed(const failure& why);

  // ---- From the directory of leaders
  void has_leader(const std::string& node);
  void lacks_leader(const failure& why);
  /// In a cluster, people are told if no leader begins soon.
  void await_leader();
  /// The coordinator has the topic's record, but none of this partition.
  void lack_record();
  /// Counts the copy on the node's board, as following or as offline.
  void count();

private:
  [[nodiscard]] bool is_wound_up() const override;
  [[nodiscard]] bool is_out_of_service() const override { return is_out_of_service_; }
  [[nodiscard]] bool knows_leader() const override;
  void begin_follower(const replica_name& self) override;
  void await(log_index committed, std::uint64_t session) override;
  void end_follower() override;
  void stop_follower(host_answer<snapshot_ptr> then) override;
  void begin_leader(won_claim won) override;
  void end_leader(const failure& why) override;
  void ask_committed(host_answer<log_index> then) override;
  void ask_log_end(const std::string& node, host_answer<replica_end> then) override;
  void ask_to_claim(const std::string& node, epoch in) override;
  void wake_after(milliseconds span) override;
  void keeps(const partition_record* record) override;
  void tell(copy_trouble trouble, const failure& why) override;
  void forced(const forced_leader& how) override;

  void look_in_turn();
  void look_now();
  void leader_ended(const failure& why);
  void go_offline(const failure& why);
  void tell_given_up(const failure& why);
  void look_at_leaderless();
  void tell_leaderless(const seen_record& found);
  void look_at_replicas();
  void ask_replicas(const partition_record& record);
  void tell_offline();
  /// Clients are told this reason from now on; so are people, if an alarm stands.
  void change_reason(const failure& why);
  [[nodiscard]] std::string name() const; ///< as the subject of an alarm

  partition_supervisor_state& all_;
  supervisor_scope& scope_;
  known_topic_state& topic_;
  partition_id id_;
  answer_gate gate_;
  actor_disk<supervisor_pointer> disk_;
  actor_record<supervisor_pointer> record_;
  copy_keeper keeper_;
  partition_leader_actor leader_;
  replica_follower_actor follower_;

  // The looks that wait.
  std::set<std::string> sought_on_;
  bool is_woken_ = false, is_in_line_ = false;

  bool is_renamed_ = false; ///< its leader is ending for that reason
  bool has_begun_ = false, is_out_of_service_ = false;
  failure why_{ec::partition_offline, "it has no leader yet"};
  std::optional<milliseconds> leaderless_since_;
  bool has_had_leader_ = false;
  milliseconds asks_replicas_at_{};
  std::string given_up_because_; ///< empty: not given up since the last leader
  std::optional<standing_alarm> offline_;
  std::optional<counted_one> counted_; ///< a leader has a place of its own on the board
};

} // namespace waybill
