// Who belongs into a partition's in-sync set, and how its leader changes the coordinator's record
// of it: rules 5 and 6 of section 4, and what rule 4 says of proposals. Pure. Source:
// docs/design.md, section 4.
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
  bool is_gone =
      false; ///< its process has ended, or its log cannot follow (another copy took its place)
  bool is_late =
      false; ///< it has not stored for `replica_lag` what it was sent, or cannot be reached so long
  bool is_slow = false;    ///< likewise, for half of that time
  bool is_leaving = false; ///< it stops cleanly
  bool is_wanted = true;   ///< its node is among the partition's `replicas`
};

/// What the set is judged by.
struct set_question {
  replica_name self; ///< the leader
  std::vector<replica_name> recorded;
  std::vector<replica_state>
      others; ///< each name once; a member of whom nothing is known is not here
  std::size_t min_in_sync = 1;
  log_index start;     ///< of this epoch
  log_index committed; ///< at this moment: `commit_rule::uncount` may have moved it
};

/// The set that the leader should propose; none: the recorded one stands.
///
/// Added is who is wanted, neither gone, late nor leaving, and has answered up to this epoch's
/// start and the commit index. Removed is a member that is gone, late, leaving or not wanted any
/// more; a new copy of a node takes its old one's place in the same write, unless that still
/// follows. The leader stays. The proposed set is never smaller than `min_in_sync`, unless the
/// recorded one was (then nobody is removed without somebody in its place): of those that should
/// go, the gone ones go first, then the others in the order of the set. Members keep their order;
/// who is added comes last.
[[nodiscard]] std::optional<std::vector<replica_name>> next_in_sync(const set_question& q);

/// Whether the commit index should wait for this replica (`commit_rule::count`) so that it can be
/// added: it would be, and lacks at most `near` entries of the leader's log.
[[nodiscard]] bool is_nearly_in_sync(const set_question& q, const replica_state& who,
                                     log_index last, std::uint64_t near);

/// Whether another member could lead in this one's place: it follows, under the name that is
/// recorded. One whose copy was given up does not, nor does the copy that was begun in its place.
[[nodiscard]] bool has_heir(const std::vector<replica_name>& recorded, const replica_name& self,
                            const std::vector<replica_name>& following);

/// The coordinator's record of a set, as a leader changes it: one proposal at a time, over a known
/// version. A lost answer settles nothing, nor does the same version read again: the write may
/// still arrive, so it is repeated. Settled is a proposal when the record was seen at a higher
/// version, whoever wrote it.
class recorded_set {
public:
  /// The record, or what of it concerns a leader.
  struct record {
    std::uint64_t version = 0;
    epoch current;
    std::vector<replica_name> in_sync;
  };
  enum class next_step : std::uint8_t {
    go_on,    ///< nothing is under way: `known()` is the set
    repeat,   ///< write the proposal again, over the same version
    step_down ///< somebody leads a higher epoch, or the record is not there any more (version 0)
  };

  recorded_set(epoch leading, record known);
  /// @pre !is_proposing(); `in_sync` is what will be written over `known().version`
  void propose(std::vector<replica_name> in_sync);
  /// The record was read, or came as the answer to a compare-and-set. What is older than what is
  /// known changes nothing.
  [[nodiscard]] next_step saw(const record& found);
  /// Of a compare-and-set there was no answer, or an error.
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
