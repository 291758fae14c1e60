// What nodes say to each other about replicas: the interfaces of a follower and of a peer.
#pragma once

#include "actors/coordination/cluster_records.hpp"
#include "actors/messages/storage.hpp"
#include "actors/rules/books_marks.hpp"
#include "actors/rules/replication/adoption.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// What a follower's books amount to, for its leader to compare.
struct replica_mark {
  replica_name who;
  epoch leading; ///< that it follows
  books_mark books;
};

/// What a leader says to the node of a replica.
struct follow_request {
  partition_id partition;
  epoch leading;
  std::string node;             ///< the leader's
  caf::strong_actor_ptr leader; ///< a `partition_leader_actor`
  /// Its copy knows as committed what was given up when a leader was made by force: it is to begin
  /// another one.
  bool begin_anew = false;
  std::vector<epoch_begin> written{}; ///< then: by whom the leader's log was
  epoch forced{}; ///< the newest one whose leader a person made; what is older may be given up
};

/// Where the replica stands, with that epoch promised on its disk.
struct following {
  replica_name who;
  caf::strong_actor_ptr follower; ///< a `replica_follower_actor`
  log_position last;
  log_position committed;              ///< known to be
  std::uint64_t held_on_full_disk = 0; ///< as in `replica_stand`
};

/// REPLICA FOLLOWER: keeps this node's copy of a partition equal to its leader's log.
using replica_follower_actor = audited_actor::extend<
    // From a leader, by way of the partition supervisor.
    caf::replies_to<atom::follow, follow_request>::with<following>,
    // From the leader, in its order; answered by `stored` to the leader.
    caf::reacts_to<atom::replicate, replication>,
    // From a copy carrier of the leader's node, one after the other. After the last it ends, for
    // its copy has another name.
    caf::replies_to<atom::install, install_piece>::with<done>,
    // From the leader: what only this node's store can tell. An audit by its number, as above.
    caf::replies_to<atom::audit, std::uint64_t>::with<audit_answer>,
    caf::replies_to<atom::verify, message_offset, log_position>::with<verify_result>,
    // From the partition supervisor: `stored`, with this number, once the disk has its leader's log
    // up to that entry.
    caf::reacts_to<atom::stored, log_index, std::uint64_t>,
    // To itself: checkpoints.
    caf::reacts_to<atom::tick>,
    // From the partition supervisor: ends, and hands over what its log amounts to, as far as it has
    // applied it.
    caf::replies_to<atom::stop>::with<snapshot_ptr>>;

/// One partition that a node leads. No leader: it leads it no longer.
struct led_partition {
  partition_id partition;
  epoch leading;
  caf::strong_actor_ptr leader; ///< a `partition_leader_actor`
};

/// Copies of one node that nobody serves.
struct stray_copies {
  std::vector<stray_copy> copies;
  std::vector<std::string> topics; ///< what their node knows of their topics: `known_topic`
  // Another node may take a partition for lost that this one does not.
  std::vector<partition_id> served{};   ///< it knows their leaders
  std::vector<stray_copy> leaderless{}; ///< its replicas that wait for an ordinary election
};
/// What was taken in again, or would be.
struct adoption {
  std::vector<adopted_topic> topics;
  std::vector<std::string> silent; ///< nodes that did not say what they have
  std::uint64_t plan = 0;          ///< its number, for a person's yes
  bool is_other = false;           ///< than the one that was shown: nothing was done
};
using adoption_ptr = std::shared_ptr<const adoption>;

// Figures for people who look: actors/figures/summary.hpp.
using summary_cursor_ptr = std::shared_ptr<const struct summary_cursor>;
using summary_ptr = std::shared_ptr<const struct node_summary>;
using group_wish_ptr = std::shared_ptr<const struct group_wish>;
using group_part_ptr = std::shared_ptr<const struct group_part>;

/// What a node's figures desk tells to that of another node.
using figures_source_actor = caf::typed_actor<
    // What has changed on its board.
    caf::replies_to<atom::describe, summary_cursor_ptr>::with<summary_ptr>,
    // What it knows of one group: its series, or the reasons of its dead letters.
    caf::replies_to<atom::describe, group_wish_ptr>::with<group_part_ptr>>;

/// What nodes ask of each other about partitions: a part of the PARTITION SUPERVISOR's interface.
/// It passes questions for figures on to its figures desk.
using peer_actor = figures_source_actor::extend<
    // From another node's partition supervisor: what it leads, or leads no longer.
    caf::reacts_to<atom::leads, std::string, std::vector<led_partition>>,
    // From a link supervisor, repeatedly: that node and process run without a session with the
    // coordinator.
    caf::reacts_to<atom::peer, std::string, std::uint64_t>,
    // From a leader: this node has a replica, which is to follow it. Answers once the epoch is
    // promised.
    caf::replies_to<atom::follow, follow_request>::with<following>,
    // From a leader that is about to end, or from its node when it has: this node's replica is to
    // claim the epoch after this one.
    // Answers when it has, or why not.
    caf::replies_to<atom::claim, partition_id, epoch>::with<done>,
    // From a member that would claim and is not sure of its log: where does this node's end? A
    // damaged copy is told without its number: it does not count.
    caf::replies_to<atom::log_end, partition_id>::with<replica_end>,
    // From another node: the partition's record has changed in what concerns this one. It is read:
    // a copy begins, or ends.
    caf::reacts_to<atom::changed, partition_id>,
    // From another node's partition supervisor, for a person: this node's replica is to lead
    // although it is not in sync. Answers when its claim has won.
    caf::replies_to<atom::force, partition_id>::with<forced_leader>,
    // Likewise: which copies does this node have that nobody serves?
    caf::replies_to<atom::adopt>::with<stray_copies>,
    // Likewise, while nobody leads: what this node's store says of a receipt. `unknown_partition`:
    // it has no copy.
    caf::replies_to<atom::verify, partition_id, message_offset, log_position>::with<verify_result>>;

/// Another node, as this one sees it.
struct peer_news {
  using state = peer_state;
  std::string node;
  process_id process;
  state now = state::lost;
  peer_actor partitions; ///< empty unless the node is up
};

} // namespace waybill
