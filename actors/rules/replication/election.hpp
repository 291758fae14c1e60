// When a replica claims the leadership of its partition, and which in-sync set its claim names. The
// claim itself is a compare-and-set of the coordinator's record. Safety rests only on that and on
// epochs: a needless claim costs a change of leader, never a message. Pure.
// Source: docs/internals/replication.md.
#pragma once

#include "actors/rules/replication/replication.hpp"
#include "storage/model/types.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

namespace waybill {

using std::chrono::milliseconds;

/// The recorded leader, as another replica sees it.
enum class leader_sight : std::uint8_t {
  heard,  ///< its node answers, and leads
  silent, ///< nothing is heard of the leader, but its process is not known to have ended
  gone ///< its process has ended, it has let the partition go, or it was this node's former leader
};

/// A replica that considers a claim.
struct candidate {
  replica_name self;
  epoch current;                     ///< recorded; 0: nobody has ever led
  std::vector<replica_name> in_sync; ///< recorded, in order; empty only before the first epoch
  replica_name leader;               ///< recorded
  leader_sight sight = leader_sight::heard;
  milliseconds silent_for{}; ///< for `silent`; for `gone`, since the process is known to have ended
  milliseconds session_timeout{4'000};
  /// The replicas whose nodes answer, this one included. Non-members count too: they catch up and
  /// join while the leader stays silent.
  std::size_t reachable = 1;
  std::size_t min_in_sync = 1;
  /// Members whose processes have ended: nobody waits for their turn.
  std::vector<replica_name> gone{};
  bool was_asked = false; ///< the leader hands over to this replica
  /// Before the first epoch: the live wanted nodes ahead of this one.
  std::size_t place_in_replicas = 0;
  /// At some moment since its process began, the log held all committed entries: the replica caught
  /// up with a leader, or led. Otherwise the disk may have lost the log's end unnoticed.
  bool is_sure = true;
  // Only for a candidate that is not sure:
  log_position last{};             ///< the end of its own log
  std::vector<replica_end> ends{}; ///< the answers of the other reachable replicas
  milliseconds asking_for{};       ///< since the last reachable replica was first asked
  /// The candidate was sure in this process, so its log has lost nothing. But the record may come
  /// from a backup, in which a replica that left the set is a member again.
  bool is_whole = false;
  std::size_t keepers = 1; ///< nodes that are to have a replica or have a member, this one included
};

/// Whether the candidate must learn where the other members' logs end. That holds for a member that
/// would claim but is not sure. It also holds for a copy that has replaced the recorded leader's
/// copy.
[[nodiscard]] bool must_ask(const candidate& c);

/// Whether the candidate would claim, but lacks another member's word. That is so if `min_in_sync`
/// is 2 or more, no sound member has told its log's end, and one still might. The candidate's own
/// word is then that of one disk, where more were promised. Only that member can help, or a person
/// who gives it up. A whole candidate may take the word of non-members: see `claim_delay`.
[[nodiscard]] bool lacks_a_word(const candidate& c);

/// The member to ask to claim instead: the one with the longest log, by last epoch, then index.
/// None: no answer shows a longer log, or the members see for themselves that the leader is gone.
/// Members can wrongly think that the leader leads only if it was on the candidate's node.
[[nodiscard]] std::optional<replica_name> whom_to_ask(const candidate& c);

/// How long the candidate waits before it claims; none: it does not stand.
/// - Only a member of the in-sync set stands, by name: another copy on a member's node does not.
/// - A member that was asked claims at once. So does the recorded leader itself, after its node
///   restarted or its leader ended.
/// - A member that still hears the leader does not stand.
/// - If the leader is gone, a member waits 50 ms x its place among the members that are neither
///   gone nor the leader. The wait begins with the news, however late the member looks.
/// - If the leader is silent, members stand after the session's time-out, in the same order. They
///   must reach `min_in_sync` replicas.
/// - Before the first epoch all copies are equally empty. Each waits one session time-out x its
///   place among the wanted nodes that live.
///
/// A candidate that must ask does not stand while a member's answer shows a longer log. Nor does it
/// stand while it could not commit anything: a member with a longer log may be about to start. It
/// waits at most one session time-out for missing answers, unless it `lacks_a_word`.
///
/// A whole candidate stops waiting once fewer than `min_in_sync` replicas, members or not, have yet
/// to answer, and no answer shows a longer log. Anything confirmed without the candidate would lie
/// on `min_in_sync` disks. So it can succeed a leader whose machine took this node's way to the
/// coordinator down with it.
[[nodiscard]] std::optional<milliseconds> claim_delay(const candidate& c);

/// The set that the claim names: the recorded set, in order, without the old leader if at least
/// `min_in_sync` members are left. Otherwise the old leader stays, and commits wait for it or for a
/// replacement. Before the first epoch: the claimant alone. A claimant that is the old leader
/// itself changes nothing.
[[nodiscard]] std::vector<replica_name> claimed_set(const candidate& c);

} // namespace waybill
