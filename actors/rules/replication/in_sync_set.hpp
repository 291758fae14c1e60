// Which replicas belong in a partition's in-sync set, and how the leader changes the set in the
// coordinator's record. Pure. Source: docs/internals/replication.md (rules 5 and 6, and rule 4 on
// proposals).
#pragma once

#include "actors/rules/replication/replication.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

namespace waybill {

/// What a leader knows of another replica.
struct replica_state {
  replica_name name;
  log_index stored; ///< the highest index answered in this epoch; 0: none
  /// Its process has ended, or its log cannot follow (another copy took its place).
  bool is_gone = false;
  /// For `replica_lag` it has been unreachable, or has not stored what it was sent.
  bool is_late = false;
  bool is_slow = false;    ///< as `is_late`, for half of that time
  bool is_leaving = false; ///< it stops cleanly
  bool is_wanted = true;   ///< its node is among the partition's `replicas`
};

/// The facts by which the set is judged.
struct set_question {
  replica_name self; ///< the leader
  std::vector<replica_name> recorded;
  /// Each name once; members that the leader knows nothing of are absent.
  std::vector<replica_state> others;
  std::size_t min_in_sync = 1;
  log_index start;     ///< of this epoch
  log_index committed; ///< at this moment: `commit_rule::uncount` may have moved it
};

/// The set that the leader should propose; none: the recorded set stands.
/// - A replica is added if it is wanted, and neither gone, late nor leaving. Its answers must reach
///   this epoch's start and the commit index.
/// - A member is removed if it is gone, late, leaving or no longer wanted. The leader stays.
/// - A node's new copy replaces its old copy in the same write, unless the old copy still follows.
/// - The proposed set is never smaller than `min_in_sync`, unless the recorded set was. Then a
///   member is removed only if another replica takes its place.
/// - Gone members are removed first, then the other members in the order of the set.
/// - Members keep their order; added replicas come last.
[[nodiscard]] std::optional<std::vector<replica_name>> next_in_sync(const set_question& q);

/// Whether the commit index should wait for this replica (`commit_rule::count`), so that it can be
/// added. The replica must be eligible, and lack at most `near` entries of the leader's log.
[[nodiscard]] bool is_nearly_in_sync(const set_question& q, const replica_state& who,
                                     log_index last, std::uint64_t near);

/// Whether another member could take over from this leader: one that follows under its recorded
/// name. A copy that was given up does not count, nor does the copy begun in its place.
[[nodiscard]] bool has_heir(const std::vector<replica_name>& recorded, const replica_name& self,
                            const std::vector<replica_name>& following);

/// The coordinator's record of a set, as a leader changes it: one proposal at a time, over a known
/// version. A lost answer settles nothing, nor does reading the same version again. The write may
/// still arrive, so it is repeated. A proposal is settled once the record is seen at a higher
/// version, whoever wrote it.
class recorded_set {
public:
  /// The parts of the record that concern a leader.
  struct record {
    std::uint64_t version = 0;
    epoch current;
    std::vector<replica_name> in_sync;
  };
  enum class next_step : std::uint8_t {
    go_on,    ///< nothing is under way: `known()` is the set
    repeat,   ///< write the proposal again, over the same version
    step_down ///< a higher epoch has begun, or the record is gone (version 0)
  };

  recorded_set(epoch leading, record known);
  /// @pre !is_proposing(); `in_sync` is what will be written over `known().version`
  void propose(std::vector<replica_name> in_sync);
  /// The record was read, or came as the answer to a compare-and-set. A record older than the known
  /// one changes nothing.
  [[nodiscard]] next_step saw(const record& found);
  /// A compare-and-set got no answer, or an error.
  [[nodiscard]] next_step lost_answer() const;

  [[nodiscard]] bool is_proposing() const noexcept { return proposed_.has_value(); }
  [[nodiscard]] const std::optional<std::vector<replica_name>>& proposed() const noexcept {
    return proposed_;
  }
  [[nodiscard]] const record& known() const noexcept { return known_; }

private:
  epoch leading_;
  record known_;
  std::optional<std::vector<replica_name>> proposed_;
};

} // namespace waybill
