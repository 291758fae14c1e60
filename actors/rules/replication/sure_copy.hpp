// Whether a copy may claim by the coordinator's record without asking the other members first.
// Pure. Source: docs/design.md, section 4 ("Who asks before it claims").
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <utility>

namespace waybill {

/// Whether a copy has all that its leader has committed.
/// @param stored up to here its disk has the leader's log
/// @param committed the leader's commit index, as it was told
[[nodiscard]] constexpr bool has_all(const log_position& stored, epoch leading,
                                     log_index committed) {
  return stored.written == leading && committed <= stored.index;
}

/// The record alone does not tell that a member has all: its disk may have lost something since,
/// and the record may be back from a backup, in which who has left the set is a member again. Its
/// leader knows, and is asked once in each session of this node with the coordinator: a backup is
/// never read in the session from before it was put back. Sessions are counted from 1.
///
/// If the leader is gone by then, the record's version does not help: it may be the very one under
/// which this copy was a member, from a backup of just before it left. But `is_whole` stays, and
/// with that the other replicas' logs tell (actors/rules/replication/election).
class sure_copy {
public:
  /// There is a leader, a new session, or another copy in the place of the one that was sure.
  /// @returns whether to ask it what is committed; if that is under way, `knows_nothing` says so
  [[nodiscard]] bool asks(copy_id copy, std::uint64_t session) noexcept {
    if (is_sure(copy, session))
      return false;
    is_again_ = std::exchange(asked_in_, session) == session;
    return !is_again_;
  }
  /// The leader has read the record since it was asked, and what it told is on this copy's disk.
  void has_caught_up(copy_id copy, std::uint64_t asked_in) noexcept {
    whole_ = copy;
    if (asked_in_ != asked_in)
      return; // another session has begun
    copy_ = copy;
    sure_in_ = std::exchange(asked_in_, 0);
  }
  /// It could not say what is committed.
  /// @returns whether to ask at once whoever leads now
  [[nodiscard]] bool knows_nothing(std::uint64_t asked_in) noexcept {
    if (asked_in_ != asked_in)
      return false;
    asked_in_ = 0;
    return is_again_;
  }
  /// Nobody is left who would tell that the copy has caught up.
  void stops_asking() noexcept { asked_in_ = 0; }

  /// It has caught up since this process began, in whatever session: its disk has lost nothing of
  /// what it answered for. Only whether it is a member still may be in doubt.
  [[nodiscard]] bool is_whole(copy_id copy) const noexcept {
    return copy != copy_id{} && whole_ == copy;
  }
  [[nodiscard]] bool is_sure(copy_id copy, std::uint64_t session) const noexcept {
    return copy != copy_id{} && copy_ == copy && sure_in_ == session;
  }

private:
  copy_id copy_, whole_;
  std::uint64_t sure_in_ = 0, asked_in_ = 0;
  bool is_again_ = false; ///< since it asked there was reason to
};

} // namespace waybill
