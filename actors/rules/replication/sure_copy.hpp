// Whether a copy may claim by the coordinator's record without asking the other members first.
// Pure. Source: docs/internals/replication.md.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <utility>

namespace waybill {

/// Whether a copy has all that its leader has committed.
/// @param stored up to here its disk has the leader's log
/// @param committed the commit index that the leader told the copy
[[nodiscard]] constexpr bool has_all(const log_position& stored, epoch leading,
                                     log_index committed) {
  return stored.written == leading && committed <= stored.index;
}

/// The record alone does not prove that a member has all committed entries. The member's disk may
/// have lost some since. Or the record may come from a backup, in which a replica that left the set
/// is a member again. The leader knows, so the copy asks it once in each of this node's coordinator
/// sessions. A session from before a restore never reads the backup. Sessions are counted from 1.
///
/// If the leader is gone by then, the record's version does not help. A backup from just before the
/// copy left has the very version under which it was a member. But `is_whole` stays true, and then
/// the other replicas' logs decide (actors/rules/replication/election).
class sure_copy {
public:
  /// Call it for a leader, a new session, or a copy that has replaced the sure one.
  /// @returns whether to ask the leader what is committed; if a question is under way,
  ///   `knows_nothing` says whether to ask again
  [[nodiscard]] bool asks(copy_id copy, std::uint64_t session) noexcept {
    if (is_sure(copy, session))
      return false;
    is_again_ = std::exchange(asked_in_, session) == session;
    return !is_again_;
  }
  /// The leader has read the record since it was asked, and the entries that it named are on this
  /// copy's disk.
  void has_caught_up(copy_id copy, std::uint64_t asked_in) noexcept {
    whole_ = copy;
    if (asked_in_ != asked_in)
      return; // another session has begun
    copy_ = copy;
    sure_in_ = std::exchange(asked_in_, 0);
  }
  /// The leader could not say what is committed.
  /// @returns whether to ask the current leader at once
  [[nodiscard]] bool knows_nothing(std::uint64_t asked_in) noexcept {
    if (asked_in_ != asked_in)
      return false;
    asked_in_ = 0;
    return is_again_;
  }
  /// No actor is left to report that the copy has caught up.
  void stops_asking() noexcept { asked_in_ = 0; }

  /// The copy has caught up since this process began, in any session. So its disk has lost nothing
  /// that it answered for. Only its membership may be in doubt.
  [[nodiscard]] bool is_whole(copy_id copy) const noexcept {
    return copy != copy_id{} && whole_ == copy;
  }
  [[nodiscard]] bool is_sure(copy_id copy, std::uint64_t session) const noexcept {
    return copy != copy_id{} && copy_ == copy && sure_in_ == session;
  }

private:
  copy_id copy_, whole_;
  std::uint64_t sure_in_ = 0, asked_in_ = 0;
  bool is_again_ = false; ///< a reason to ask again came during the question
};

} // namespace waybill
