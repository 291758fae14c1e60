// Finds out whether a partition needs a leader, and claims the next epoch for this node's copy. A
// part of `copy_keeper`; `election` says when to claim. Source: docs/internals/replication.md
// ("Election").
#pragma once

#include "actors/rules/replication/copy_host.hpp"
#include "actors/rules/replication/log_ends.hpp"
#include "actors/rules/replication/sure_copy.hpp"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace waybill {

class copy_keeper;

class claimant {
public:
  claimant(copy_keeper& of, const seen_record& found);
  claimant(const claimant&) = delete;
  claimant& operator=(const claimant&) = delete;

  // ---- Events
  /// Reads the record, and claims if it is this copy's turn.
  void look();
  void take(const seen_record& found);
  /// Reads the record. Meanwhile the copy neither follows nor claims.
  void read_alone(std::function<void(const result<void>&)> then);
  /// The copy follows this node in this epoch.
  void follows(const std::string& leader, epoch leading);
  void set_replicas(const std::vector<std::string>& replicas) { record_.replicas = replicas; }
  /// Another node wants this copy to claim. @param in the epoch that it knows
  void claim_soon(epoch in, answer_to<void> answer);
  /// A person makes this copy the leader, as it is.
  void force(answer_to<forced_leader> answer);
  /// Tells all who wait for a claim that there is none.
  void refuse(const failure& why);

  /// Asks a leader what is committed: with that on its disk the copy may claim by the record alone.
  void ask_what_is_committed();
  void has_caught_up(copy_id copy, std::uint64_t session) { sure_.has_caught_up(copy, session); }
  /// The copy has another follower: the former one's word will not come.
  void stops_asking() { sure_.stops_asking(); }
  /// The node has a new session, so the answers of other members may be outdated.
  void forget_ends() { asking_.reset(); }

  // ---- Questions
  /// As last seen, or as a leader's call has implied.
  [[nodiscard]] const partition_record& record() const noexcept { return record_; }
  /// The epoch of the record as it was last read.
  [[nodiscard]] epoch recorded() const noexcept { return recorded_; }
  [[nodiscard]] bool is_claiming() const noexcept { return is_claiming_; }
  [[nodiscard]] bool is_forced() const noexcept { return forcing_.has_value(); }

private:
  /// A `host_answer` that is dropped once this claimant is gone.
  template <class F>
  auto on_answer(F then);
  [[nodiscard]] milliseconds steady() const;
  [[nodiscard]] member_record self() const;
  void read_again_later();
  void judge();
  void await_record();
  [[nodiscard]] candidate as_candidate() const;
  void ask_for_ends();
  void tell_lacking_word(const candidate& c);
  void told_committed(std::uint64_t session, log_index committed);
  void claim();
  void claim_by_force();
  void write_claim(std::uint64_t over, const partition_record& next);
  void claim_answered(std::uint64_t over, const partition_record& next, const seen_record& found);
  void win(const partition_record& next, std::uint64_t version);
  void lead(won_claim won, snapshot_ptr applied);
  void answer_all(const result<void>& outcome);

  copy_keeper& copy_;
  std::shared_ptr<const void> life_ = std::make_shared<char>();
  partition_record record_;
  std::uint64_t version_ = 0; ///< of the record; 0: none was seen
  epoch recorded_;
  bool is_reading_ = false, is_claiming_ = false;
  bool is_new_ = true; ///< it has neither read the record that it began with again, nor followed
  /// The version that a claim without an answer was written over, until the record has another.
  std::optional<std::uint64_t> open_claim_;
  milliseconds reads_again_at_{};
  /// The epoch without a leader, and when this copy claims the next one.
  std::optional<std::pair<epoch, milliseconds>> turn_;
  std::vector<answer_to<void>> asked_; ///< nodes that want this copy to claim
  epoch asked_in_;
  std::optional<std::pair<answer_to<forced_leader>, forced_leader>> forcing_;
  sure_copy sure_;
  std::optional<log_ends> asking_;
  std::optional<milliseconds> asks_again_at_;
};

} // namespace waybill
