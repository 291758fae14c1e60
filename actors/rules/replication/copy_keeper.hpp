// The life of a node's copy of one partition. The copy begins and ends by the record; in between it
// follows, claims or leads, and it is given up when it has lost something. Pure: the product and
// the simulation run this class, each with its own hosts. Source: docs/internals/replication.md
// ("Moving").
#pragma once

#include "actors/rules/replication/claimant.hpp"
#include "actors/rules/replication/cluster_view.hpp"

#include <optional>
#include <string>
#include <vector>

namespace waybill {

struct copy_terms {
  partition_id partition;
  std::string topic; ///< for people
  std::uint32_t min_in_sync = 1;
  durability confirms = durability::replicated;
};

class copy_keeper {
public:
  struct hosts {
    disk_host& disk;
    record_host& coordinator;
    copy_host& own;
  };
  /// The node has no copy until `begin`. The hosts and `view` outlive the keeper.
  copy_keeper(copy_terms terms, const cluster_view& view, hosts with)
      : terms_{std::move(terms)}, view_{view}, disk_{with.disk},
        coordinator_{with.coordinator}, host_{with.own} {}
  copy_keeper(const copy_keeper&) = delete;
  copy_keeper& operator=(const copy_keeper&) = delete;

  // ---- Events of this node
  /// Begins the copy if the record gives this node one; else deletes what is left of a former one.
  /// @param found a single node passes none, and reads the record when it claims
  void begin(const seen_record& found, const moment& now);
  /// Reads the record, and begins or ends the copy by it.
  void record_changed(const moment& now);
  /// Looks whether the partition needs a leader, and whether the copy is sure of its log.
  void look(const moment& now);
  /// Looks for a leader if the copy's is on that node. @param node empty: on any node
  void look_for_leader(const std::string& node, const moment& now);
  /// The node has heard of a leader that serves the partition.
  void leader_known(const moment& now);
  /// The node has a new session with the coordinator.
  void session_begun(const moment& now);
  /// The topic has another name, for people.
  void rename_topic(std::string name) { terms_.topic = std::move(name); }
  void has_caught_up(copy_id copy, std::uint64_t session);
  void follower_ended(const failure& why, const moment& now);
  void leader_ended(const failure& why, const moment& now);

  // ---- Calls of other nodes
  /// A leader calls the copy to follow. On success the host hands the call to the follower.
  /// @errors `not_leader`: a higher epoch has begun; `damaged`: the leader is to let the copy begin
  /// anew; all others: the leader calls again
  [[nodiscard]] result<void> called(const follow_wish& wish, const moment& now);
  /// The follower has promised that node's epoch.
  void follows(const std::string& leader, epoch leading);
  /// Answers once the copy has won the epoch after `in`, or why it does not claim.
  void claim(epoch in, answer_to<void> answer, const moment& now);
  /// A person makes the copy the leader, whatever it lacks. Answers once it has won.
  void force(answer_to<forced_leader> answer, const moment& now);
  /// Where the log ends on the disk. A damaged copy is told without its number: it does not count.
  [[nodiscard]] result<replica_end> end_of_log() const;

  // ---- Questions
  /// Null: the node has no copy.
  [[nodiscard]] const partition_record* record() const {
    return claimant_ ? &claimant_->record() : nullptr;
  }
  /// 0: not known at this moment.
  [[nodiscard]] copy_id name() const noexcept { return name_; }
  [[nodiscard]] bool is_given_up() const noexcept { return is_given_up_; }
  /// Whether no record can have this copy lead: there is none for it, or only an outdated one.
  [[nodiscard]] bool is_stray() const;
  /// Whether this node looks at the partition before the others do, when its leader is lost with
  /// many others. That is true on one of the remaining replicas, and on each about equally often.
  [[nodiscard]] bool looks_first() const;
  /// The partition, for people.
  [[nodiscard]] std::string subject() const;

private:
  friend class claimant;

  [[nodiscard]] result<recovered_partition> on_disk() const;
  void ask_for_copy();
  void begin_follower();
  void look_for_leader();
  void take_changed(const seen_record& found);
  void end_copy();
  void delete_copy(const seen_record& found);
  void leader_damaged(const failure& why);
  void give_up(const failure& why);
  /// A copy that was given up leads by force.
  void take_back(copy_id name);
  void begin_anew(const follow_wish& wish);
  [[nodiscard]] bool may_hold_confirmed(const follow_wish& request) const;
  void list_lost(const std::vector<epoch_begin>& written);
  void replace_given_up();

  copy_terms terms_;
  const cluster_view& view_;
  disk_host& disk_;
  record_host& coordinator_;
  copy_host& host_;
  event_time time_;

  std::optional<claimant> claimant_; ///< none: the node has no copy
  copy_id name_;
  bool follows_ = false, leads_ = false; ///< a follower or a leader lives
  bool is_ending_ = false;               ///< other nodes have the replicas
  bool lacks_room_ = false;              ///< the follower has ended on a full disk
  /// The copy has lost something and does nothing. It stays until a leader tells which of its
  /// messages are to be listed as lost.
  bool is_given_up_ = false;
};

} // namespace waybill
