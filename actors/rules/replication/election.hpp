// When a replica claims the leadership of its partition, and which in-sync set its claim names.
// Pure. The claim itself is a compare-and-set of the coordinator's record: safety rests on that and
// on epochs alone; a needless claim costs a change of leader, never a message. Source:
// docs/design.md, section 4 ("Election").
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
  silent, ///< nothing is heard of it, but nobody says that its process has ended
  gone ///< its process has ended, it has let the partition go, or it is this node's own former one
};

/// Where a replica's log ends on its disk, as its node tells who asks before a claim.
struct replica_end {
  /// The copy that is there now; without a number: a damaged one, one that is being filled, or none
  /// counts.
  replica_name who;
  log_position last;
};

/// A replica that asks itself whether to claim.
struct candidate {
  replica_name self;
  epoch current;                     ///< recorded; 0: nobody has ever led
  std::vector<replica_name> in_sync; ///< recorded, in order; empty only before the first epoch
  replica_name leader;               ///< recorded
  leader_sight sight = leader_sight::heard;
  milliseconds silent_for{}; ///< for `silent`
  milliseconds session_timeout{4'000};
  /// Replicas whose nodes answer, this one included; also those that are no members: they catch up
  /// and join while the leader stays silent.
  std::size_t reachable = 1;
  std::size_t min_in_sync = 1;
  std::vector<replica_name>
      gone{};             ///< members whose processes have ended: nobody waits for their turn
  bool was_asked = false; ///< the leader hands over to this replica
  std::size_t place_in_replicas =
      0; ///< before the first epoch: how many wanted nodes that live come before it
  /// Since its process began, its log has had all that was committed at some moment: it has caught
  /// up with a leader, or led. Else the disk may have lost the log's end, and nobody has noticed.
  bool is_sure = true;
  // For who is not sure:
  log_position last{};             ///< its log's
  std::vector<replica_end> ends{}; ///< of others that can be reached, as they have answered
  milliseconds asking_for{};       ///< since the last of those that can be reached was first asked
  /// It was sure in this process, so its log has lost nothing: but the record may be back from a
  /// backup, in which who has left the set is a member again.
  bool is_whole = false;
  std::size_t keepers = 1; ///< nodes that are to have a replica or have a member, this one included
};

/// Whether it must know where the other members' logs end: it is a member that would claim and is
/// not sure of its own, or another copy in the place of the recorded leader's.
[[nodiscard]] bool must_ask(const candidate& c);

/// Whether it would claim, but for one thing: more than one disk is promised (`min_in_sync` from 2
/// on), and no member with a sound log has said where that ends, while one of them still might. Its
/// own word is then that of one disk. Only that member can help, or a person who gives it up. Who
/// is whole may take the word of replicas that are no members: see `claim_delay`.
[[nodiscard]] bool lacks_a_word(const candidate& c);

/// Who is to be asked to claim in its place: the member with the most, by its last entry's epoch,
/// then index. None: nobody has more, as far as they have answered; or they see by themselves that
/// the leader is gone. Only of a recorded leader's own process the others may think that it leads.
[[nodiscard]] std::optional<replica_name> whom_to_ask(const candidate& c);

/// After how long it claims; none: it does not stand.
///
/// Only a member of the in-sync set stands, by name: another copy on a member's node does not. Who
/// was asked claims at once, and who is itself the recorded leader (its node was started again, or
/// its leader ended). Who still hears the leader does not stand. If the leader is gone each waits
/// 50 ms x its place among the members that are neither gone nor the leader. If the leader is
/// silent, a member stands after the session's time-out, in the same order, and only if it reaches
/// `min_in_sync` replicas. Before the first epoch all copies are equally empty: each waits one
/// session time-out x its place among the wanted nodes that live.
///
/// Who must ask does not stand while a member that has answered has more than it, nor while it
/// could not commit anything: who has more may be about to start. For members that have not
/// answered it waits one session time-out at the most, but for one if it lacks a word.
///
/// Who is whole waits for nobody once fewer than `min_in_sync` replicas have not answered, members
/// or not, and none that has answered has more: what was confirmed without it would lie on so many
/// disks. So a leader may be followed whose machine took this node's way to the coordinator along.
[[nodiscard]] std::optional<milliseconds> claim_delay(const candidate& c);

/// The set that the claim names: the recorded one, in order, without the old leader where at least
/// `min_in_sync` members are left; otherwise it stays, and commits wait for it or for another in
/// its place. Before the first epoch: the claimant alone. A claimant that is its own old leader
/// changes nothing.
[[nodiscard]] std::vector<replica_name> claimed_set(const candidate& c);

} // namespace waybill
