// The interfaces of a partition's leader, of its couriers, and of the sessions that it answers.
#pragma once

#include "actors/messages/replicas.hpp"
#include "actors/rules/delivery/diagnosis.hpp"
#include "actors/rules/serving/growth_requests.hpp"
#include "actors/rules/serving/partition_view.hpp"
#include "actors/rules/serving/transaction_requests.hpp"
#include "actors/rules/serving/trash_requests.hpp"
#include "storage/model/shipping.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

class batch_ticket;
using ticket_ptr = std::shared_ptr<batch_ticket>;

using publish_outcomes = std::vector<publish_outcome>;

/// Where a leader's answers to publishes go: a producer session.
using publisher_actor = caf::typed_actor<caf::reacts_to<atom::published, publish_outcomes>>;

using settle_outcomes = std::vector<settle_outcome>;

/// Where a leader's deliveries go: a consumer session.
using receiver_actor =
    caf::typed_actor<caf::reacts_to<atom::deliver, chunks>,
                     caf::reacts_to<atom::settled, settle_outcomes>,
                     // The leader ended the subscription (its group was removed).
                     caf::reacts_to<atom::ended, std::uint32_t, caf::error>>;

/// PRODUCER SESSION: one open producer of one client.
using producer_session_actor = publisher_actor::extend<
    // From the connection. `call`, partition, number, previous, the batch.
    caf::reacts_to<atom::publish, call_id, std::uint32_t, batch_number, batch_number, shared_bytes>,
    // Likewise, but no consumer gets a message of the batch before its transaction is committed.
    caf::reacts_to<atom::prepare, call_id, std::uint32_t, batch_number, batch_number, shared_bytes>,
    // Either of these, with the count that it was routed by.
    caf::reacts_to<atom::publish, call_id, routed_batch>, caf::reacts_to<atom::close, call_id>,
    caf::reacts_to<atom::vanished>, caf::reacts_to<atom::tick>,
    // From itself, while batches of a Kafka client wait for room.
    caf::reacts_to<atom::publish>,
    // From the frontend: a batch of a transaction's part in that partition.
    caf::reacts_to<atom::prepare, call_id, transaction_id, routed_batch>>;

/// CONSUMER SESSION: one subscription of one client.
using consumer_session_actor = receiver_actor::extend<
    // From the connection: partition, and what to do; `question` is unused here.
    caf::reacts_to<atom::settle, call_id, std::uint32_t, settle_request>,
    caf::reacts_to<atom::credit, call_id, std::uint32_t, std::uint64_t>,
    // No further message comes until the next `credit`; answered when every leader knows.
    caf::reacts_to<atom::pause, call_id>,
    // From its supervisor: that topic has grown.
    caf::reacts_to<atom::changed, topic_id>,
    // One message of any partition, whatever the credit; answered `taken_message`.
    caf::reacts_to<atom::take, call_id>, caf::reacts_to<atom::close, call_id>,
    caf::reacts_to<atom::vanished>, caf::reacts_to<atom::tick>>;

/// What the deletion of a partition would take.
struct partition_contents {
  std::uint64_t messages = 0, dead_letters = 0;
  std::uint64_t bytes = 0; ///< an estimate, with its trash
  bool is_empty = false;   ///< it has none of these and no trash, and is now closed
};

/// PARTITION LEADER: leads one partition in one epoch, then ends.
using partition_leader_actor = audited_actor::extend<
    // From a producer session; answered by `published` once committed, or refused.
    caf::reacts_to<atom::publish, publisher_actor, publish_request>,
    // From a producer session: open this producer (instance; 1: take over; for which user). Answers
    // once committed.
    caf::replies_to<atom::open, std::string, std::uint64_t, bool, naming,
                    std::string>::with<opened_here>,
    // From an admin session: forget this producer. Answers once committed; `not_found`: unknown.
    caf::replies_to<atom::release, std::string>::with<done>,
    // From a consumer session; the group is created if it does not exist. Answers the group's
    // lease.
    caf::replies_to<atom::join, receiver_actor, join_request>::with<milliseconds>,
    // Likewise, with a filter, an expiry or a start. Answers once the group is committed.
    caf::replies_to<atom::subscribe, receiver_actor, join_request>::with<join_result>,
    // From a consumer session: answers once what it gave back is free (`closed`), or counted.
    caf::replies_to<atom::leave, consumer_id, leaving>::with<done>,
    // From a consumer session: its credit here. Answers once no more than that will be out.
    caf::replies_to<atom::credit, consumer_id, std::uint32_t, std::uint64_t>::with<done>,
    // From a consumer session: one message beyond its credit. Answers after its delivery.
    caf::replies_to<atom::take, consumer_id>::with<taken_message>,
    // From a consumer session; answered by `settled`.
    caf::reacts_to<atom::settle, settle_request>,
    // From any node, for a borrower of this group. Answers once committed.
    caf::replies_to<atom::settle, std::string, settle_request>::with<settle_outcome>,
    // From an admin session: commit or roll back prepared messages. Answers once committed.
    caf::replies_to<atom::decide, decide_request>::with<decide_result>,
    caf::replies_to<atom::list, undecided_request>::with<undecided_list>,
    // From an admin session: create or change a group. Answers once committed.
    caf::replies_to<atom::group, std::string, policy_update>::with<done>,
    caf::replies_to<atom::remove, std::string, discard_options>::with<done>,
    // From an admin session: from there on the group reads. Answers once committed.
    caf::replies_to<atom::seek, std::string, seek_target>::with<seek_result>,
    // From an admin session: why does the group not settle its messages here?
    caf::replies_to<atom::explain, std::string>::with<finding>,
    // From an admin session: what nobody has in hand of its messages goes.
    caf::replies_to<atom::purge, purge_wish>::with<purge_result>,
    // From an admin session: a person knows what retention has dropped unread of this group.
    // Answers once committed.
    caf::replies_to<atom::alarm, std::string>::with<done>,
    caf::replies_to<atom::describe>::with<partition_view>,
    caf::replies_to<atom::count, count_wish>::with<group_count>,
    // From an admin session: the partition takes no more messages, if the wish holds.
    caf::replies_to<atom::close, close_wish>::with<close_result>,
    // From an admin session: somebody has looked at the dead letters of this group.
    caf::reacts_to<atom::looked, std::string>,
    // Dead letters back to their group, or gone for good. Answers once committed.
    caf::replies_to<atom::redrive, std::string, std::vector<message_offset>>::with<redrive_result>,
    caf::replies_to<atom::purge, std::string, std::vector<message_offset>,
                    discard_options>::with<redrive_result>,
    // Dead letters to another partition. Answers when it is known what became of each.
    caf::replies_to<atom::transfer, std::string, std::vector<message_offset>,
                    transfer_wish>::with<redrive_result>,
    // The transfers that these are in are given up: all of their dead letters, the ones answered,
    // are ordinary ones again, whether they arrived or not. Answers once committed.
    caf::replies_to<atom::release, std::string, std::vector<message_offset>>::with<redrive_result>,
    // From an admin session: the group's dead letters that are on their way.
    caf::replies_to<atom::transfers, std::string>::with<transfers_ptr>,
    // From its courier: what became of the transfer that this entry began.
    caf::reacts_to<atom::carried, log_index, carried>,
    // From an admin session: the books of the replica on that node (empty: the leader's own), or
    // how far they are. The number of an audit that was begun; 0: begin one.
    caf::replies_to<atom::audit, std::string, std::uint64_t>::with<audit_answer>,
    // From an admin session: what only this node's store can tell.
    caf::replies_to<atom::letters, std::string, message_offset, std::uint32_t>::with<letter_list>,
    // From an admin session: asks every replica that can be reached.
    caf::replies_to<atom::verify, message_offset, log_position>::with<verify_result>,
    // Likewise: what happened to a message; the newest messages with a key, so many at the most, in
    // entries before that one, or in all (0).
    caf::replies_to<atom::trace, message_offset>::with<story_ptr>,
    caf::replies_to<atom::trace, std::string, log_index, std::uint32_t>::with<found_messages>,
    // Likewise: messages as they lie there, and what groups have settled of them.
    caf::replies_to<atom::read, browse_wish>::with<browsed_ptr>,
    // Likewise, for a backup: committed entries after that position; the newest checkpoint.
    caf::replies_to<atom::replay, log_position>::with<log_slice>,
    caf::replies_to<atom::checkpoint, state_request>::with<state_slice>,
    // From an admin session, for Kafka's clients: a group's position. Answers once committed.
    caf::replies_to<atom::group, offset_request>::with<offset_result>,
    // Likewise, but only from this node. The last one drops the messages before an offset.
    caf::replies_to<atom::fetch, fetch_request>::with<fetch_result>,
    caf::reacts_to<atom::fetch, fetch_report>,
    caf::replies_to<atom::fetch, offset_query>::with<found_offset>,
    caf::replies_to<atom::fetch, message_offset, discard_options>::with<found_offset>,
    // From an admin session: list, restore or empty the trash.
    caf::replies_to<atom::trash, trash_request>::with<trash_result>,
    // From a partition supervisor that is about to delete the topic. An empty partition then
    // refuses publishes for a few seconds.
    caf::replies_to<atom::remove>::with<partition_contents>,
    // From an admin session or another leader.
    caf::replies_to<atom::decide, transaction_request>::with<transaction_response>,
    // From the leader of a child.
    caf::replies_to<atom::create, parent_request>::with<parent_response>,
    // From a producer session of this node: a batch that has waited for room.
    caf::reacts_to<atom::publish, publisher_actor, publish_request, ticket_ptr>,
    // From a follower.
    caf::reacts_to<atom::stored, replica_answer>,
    // Likewise, now and then.
    caf::reacts_to<atom::mark, replica_mark>,
    // From the partition supervisor: a node with a replica can be reached, or cannot.
    caf::reacts_to<atom::peer, peer_news>,
    // From a partition supervisor: somebody has changed who shall have replicas, or wants it to be
    // so soon. The record is read.
    caf::reacts_to<atom::changed>,
    // From a partition supervisor with a copy: the coordinator answers it anew, and may have lost
    // the record. That is read; if it is none from before, answers the commit index. 0: this leader
    // does not know it yet.
    caf::replies_to<atom::session>::with<log_index>,
    // From the partition supervisor: the topic's settings are others now; the last is how many
    // replicas were asked for.
    caf::reacts_to<atom::retain, retention_settings, std::uint32_t>,
    caf::reacts_to<atom::retain, topic_layout>,
    // To itself: leases, delays, checkpoints.
    caf::reacts_to<atom::tick>,
    // From the partition supervisor: settle what is in flight, write a checkpoint, end.
    caf::replies_to<atom::stop>::with<done>>;

/// COURIER: sends one transfer's batch to its target until it is known what became of it, tells its
/// leader, and ends; or ends with its leader.
using courier_actor = publisher_actor::extend<
    // To itself: go on where something was missing.
    caf::reacts_to<atom::tick>>;

} // namespace waybill
