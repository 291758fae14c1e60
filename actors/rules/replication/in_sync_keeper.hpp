// A leader's in-sync set: who belongs in it, how the coordinator's record of it changes, and whom
// commits wait for. A part of `leader`. Source: docs/internals/replication.md ("Leader").
#pragma once

#include "actors/rules/replication/commit_wait.hpp"
#include "actors/rules/replication/in_sync_set.hpp"
#include "actors/rules/replication/leader_host.hpp"

#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

class leader;

class in_sync_keeper {
public:
  explicit in_sync_keeper(leader& of);

  // ---- Events
  /// Proposes another set, if the followers' state asks for one.
  void look();
  /// Repeats what the coordinator has not answered, and finds whom commits wait for.
  void look_again();
  /// Reads the record: somebody has changed it, or wants what it says to happen soon.
  void record_changed();
  /// Reads the record. @param then is told whether an answer came
  void read_record(std::function<void(bool)> then);
  void saw(const seen_record& found);
  /// Reads the record if no follower answers: they claim after a silence, and cannot tell of it.
  void look_whether_replaced();
  /// @param replicas that were asked for; 0: as many as the record names
  void set_replicas(std::uint32_t replicas) noexcept { replicas_ = replicas; }

  // ---- Questions
  /// As last seen.
  [[nodiscard]] const partition_record& record() const noexcept { return record_; }
  [[nodiscard]] const recorded_set& set() const noexcept { return set_; }
  [[nodiscard]] bool is_proposing() const noexcept { return set_.is_proposing(); }
  /// Whether a member that shall have no replica any more stays until others have joined.
  [[nodiscard]] bool holds_leavers() const;
  /// Whom commits wait for, as a sentence; empty: they go on.
  [[nodiscard]] const std::string& held_up() const noexcept { return held_up_text_; }

private:
  friend struct planted_mistakes; // defined by the simulation alone

  [[nodiscard]] set_question question_of_set() const;
  void propose(const std::vector<replica_name>& next);
  void write();
  [[nodiscard]] wait_question question_of_wait() const;
  void look_at_wait();
  void tell_health();

  leader& leader_;
  partition_record record_;
  recorded_set set_;
  partition_record proposed_; ///< while the set is proposing
  bool is_writing_ = false;
  std::uint32_t replicas_;
  std::optional<milliseconds> read_again_at_;
  milliseconds looked_at_record_{};
  std::optional<milliseconds> small_since_; ///< the set lacks a replica
  std::optional<set_health> told_;
  std::optional<commit_wait> held_up_;
  std::string held_up_text_;
};

} // namespace waybill
