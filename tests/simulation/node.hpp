// A node's process: its copy of the partition follows, claims or leads; as
// actors/partition/supervisor_copies.cpp, around the same rules.
#pragma once

#include "actors/rules/replication/election.hpp"
#include "actors/rules/replication/log_ends.hpp"
#include "actors/rules/replication/sure_copy.hpp"
#include "follower.hpp"
#include "leader.hpp"
#include "scene.hpp"

#include <deque>
#include <memory>
#include <optional>

namespace waybill::simulation {

class node : public lifetime {
public:
  /// Knows from the first moment what its disk has: others may ask before its first `tick`.
  node(scene& s, host& at);
  ~node();
  /// Looks what there is to do, and from then on does so by itself.
  void tick();

  // ---- From other nodes
  /// @param begin_anew the leader lets go what the copy has
  void follow(epoch leading, bool begin_anew, std::function<void(const following&)> answer);
  void replicate(const replication& what, std::function<void(const replica_answer&)> answer);
  /// A leader that wants to end asks this replica to claim.
  /// @param in the epoch that it has in mind: in a later one this means nothing
  void claim_soon(epoch in);
  /// Where this copy's log ends on the disk; of a damaged one nothing counts. None: no copy yet.
  [[nodiscard]] std::optional<replica_end> end_of_log() const;

  // ---- From its own shells, as their last word
  void follower_ended(const failure& why);
  void leader_ended(const failure& why);

  [[nodiscard]] leader* leads() const {
    return leader_ && !leader_->has_ended() ? &*leader_ : nullptr;
  }
  [[nodiscard]] follower* follows() const {
    return follower_ && !follower_->has_ended() ? &*follower_ : nullptr;
  }
  /// It leads that epoch, or is about to.
  [[nodiscard]] bool is_at_it(epoch leading) const;
  [[nodiscard]] replica_name name() const { return {at_.number, copy_}; }

private:
  void look();
  void take(const facts& found);
  void judge();
  void begin_copy();
  void renew_copy();
  void end_copy();
  void leader_damaged();
  void copy_begun(copy_id copy);
  [[nodiscard]] std::pair<leader_sight, milliseconds> sight_of_leader();
  [[nodiscard]] candidate question_of_claim();
  void ask_what_is_committed();
  void look_whether_sure();
  void add_log_ends(candidate& c) const;
  void ask_for_ends();
  void ask_for_end(host& other);
  void ask_to_claim(const replica_name& who);
  void claim();
  void write_claim(const facts& next);
  void claim_answered(const facts& next, const facts* found);
  void lead(const facts& won, const log_position& lacking);
  /// Ended shells are destroyed here, when nobody is inside them.
  void sweep();

  scene& scene_;
  host& at_;
  copy_id copy_;             ///< 0: none, or it is being begun
  bool is_given_up_ = false; ///< it stays on the disk until a leader lets it go
  bool is_beginning_ = false, is_offline_ = false, is_claiming_ = false;
  facts view_; ///< the record as it was last seen
  std::optional<epoch> claimed_;
  std::optional<epoch> asked_in_; ///< to claim
  sure_copy sure_;                ///< whether it may claim by the record alone
  std::uint64_t session_ = 0;     ///< with the coordinator, by number
  bool has_session_ = false;
  std::pair<log_index, std::uint64_t> committed_; ///< as a leader told in that session
  std::optional<log_ends> asking_;
  std::optional<std::pair<epoch, milliseconds>> turn_; ///< when it claims
  std::optional<milliseconds> silent_since_;           ///< the leader
  milliseconds rests_until_{};                         ///< its disk had no room to lead on
  std::unique_ptr<follower> follower_;
  std::unique_ptr<leader> leader_;
  std::deque<std::unique_ptr<follower>> old_followers_;
  std::deque<std::unique_ptr<leader>> old_leaders_;
};

} // namespace waybill::simulation
