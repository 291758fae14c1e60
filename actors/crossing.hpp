// The structs in messages that cross to other nodes, and how CAF writes and reads them. Included by
// actors/messages.hpp, which has the types and says which messages cross.
//
// A struct crosses member by member, in order; the list below gives only the number of its members.
// A wrong number does not compile, so a new member cannot be left behind. Structs only grow at
// their end. One that has grown gets a second number: its members in cluster version 11. Over a
// link of that version the others are left out, and keep their defaults.
//
// Too few bytes, or an unknown enumerator, make an incoming message an error. Memory follows the
// bytes that are there, not a stated length. CAF 0.17.6 loses that error and hands on an empty
// message. No actor takes one, and an actor that waits for an answer is told `internal`. So a
// question to another node is answered by at least `done`, never by an empty message.
#pragma once

#include <caf/all.hpp>

#define WAYBILL_CROSSING_STRUCTS(X)                                                                \
  /* replication, and what nodes say to each other */                                              \
  X(replica_name, 2)                                                                               \
  X(replication, 6)                                                                                \
  X(replica_answer, 9, 8)                                                                          \
  X(epoch_begin, 4)                                                                                \
  X(follow_request, 7)                                                                             \
  X(following, 5)                                                                                  \
  X(forced_leader, 5)                                                                              \
  X(replica_end, 2)                                                                                \
  X(stray_copy, 6)                                                                                 \
  X(stray_copies, 4)                                                                               \
  X(led_partition, 3)                                                                              \
  X(install_piece, 5)                                                                              \
  X(books_mark, 2)                                                                                 \
  X(books_mark::part, 2)                                                                           \
  X(replica_mark, 3)                                                                               \
  X(node_greeting, 4)                                                                              \
  /* publishing */                                                                                 \
  X(publish_request, 13)                                                                           \
  X(publish_outcome, 9)                                                                            \
  X(opened_here, 4)                                                                                \
  /* consuming */                                                                                  \
  X(join_request, 14)                                                                              \
  X(join_result, 4, 3)                                                                             \
  X(entry_origin, 3)                                                                               \
  X(chunk, 6)                                                                                      \
  X(chunk::message, 5)                                                                             \
  X(taken_message, 3)                                                                              \
  X(settle_request, 9)                                                                             \
  X(settle_outcome, 4)                                                                             \
  X(offset_request, 10)                                                                            \
  X(group_position, 4)                                                                             \
  /* transactions */                                                                               \
  X(transaction_decision, 3)                                                                       \
  X(decide_request, 2)                                                                             \
  X(refused_decision, 2)                                                                           \
  X(decide_result, 1)                                                                              \
  X(undecided_request, 5)                                                                          \
  X(listed_transaction, 10, 7)                                                                     \
  X(undecided_list, 3)                                                                             \
  X(transaction_view, 7)                                                                           \
  X(transaction_id, 3)                                                                             \
  X(transaction_producer, 2)                                                                       \
  X(listed_part, 2)                                                                                \
  X(request_number, 3)                                                                             \
  X(named_entry, 2)                                                                                \
  X(batch_receipt, 3)                                                                              \
  X(client_connection, 2)                                                                          \
  X(position_number, 2)                                                                            \
  X(held_position, 5)                                                                              \
  X(transaction_request, 20)                                                                       \
  X(described_name, 6)                                                                             \
  X(transaction_response, 8)                                                                       \
  /* administration */                                                                             \
  X(group_policy, 18, 17)                                                                          \
  X(group_counts, 15)                                                                              \
  X(group_view, 19)                                                                                \
  X(partition_view, 17, 16)                                                                        \
  X(policy_update, 20, 19)                                                                         \
  X(count_wish, 2)                                                                                 \
  X(group_count, 6)                                                                                \
  X(close_wish, 6)                                                                                 \
  X(close_result, 1)                                                                               \
  X(seek_target, 6)                                                                                \
  X(seek_result, 4)                                                                                \
  X(purge_wish, 4)                                                                                 \
  X(purged_group, 4)                                                                               \
  X(purge_result, 2)                                                                               \
  X(consumer_view, 7)                                                                              \
  X(finding, 7)                                                                                    \
  X(dead_letter, 10)                                                                               \
  X(redrive_result, 4)                                                                             \
  X(transfer_wish, 2)                                                                              \
  X(letter_transfer, 2)                                                                            \
  X(replica_finding, 4)                                                                            \
  X(verify_result, 5)                                                                              \
  X(audited_group, 21)                                                                             \
  X(audited_partition, 19)                                                                         \
  X(audit_answer, 4)                                                                               \
  X(standing, 3)                                                                                   \
  X(story_step, 11)                                                                                \
  X(message_story, 17)                                                                             \
  X(found_messages, 4)                                                                             \
  X(browse_wish, 11)                                                                               \
  X(outcome_range, 2)                                                                              \
  X(filter_error, 2)                                                                               \
  X(discarded_range, 3)                                                                            \
  X(browsed_messages, 13, 12)                                                                      \
  /* growth and compaction */                                                                      \
  X(parent_request, 3)                                                                             \
  X(inherited_group, 2)                                                                            \
  X(closed_gate, 3)                                                                                \
  X(discard_terms, 6)                                                                              \
  X(removed_group, 2)                                                                              \
  X(parent_response, 5, 4)                                                                         \
  X(compaction_view, 5)                                                                            \
  X(audited_compaction, 6)                                                                         \
  /* the trash */                                                                                  \
  X(discard_options, 4)                                                                            \
  X(trash_entry, 11)                                                                               \
  X(ended_item, 6)                                                                                 \
  X(partition_contents, 4)                                                                         \
  X(trash_request, 9, 8)                                                                           \
  X(history_view, 4)                                                                               \
  X(trash_prospect, 7)                                                                             \
  X(trash_result, 12, 8)                                                                           \
  /* backups */                                                                                    \
  X(log_point, 3)                                                                                  \
  X(log_slice, 5)                                                                                  \
  X(state_request, 5)                                                                              \
  X(state_slice, 6)

/// Values that the actors of one node share. They cross as copies; an empty pointer stays empty.
#define WAYBILL_CROSSING_POINTERS(X)                                                               \
  X(letter_list)                                                                                   \
  X(transfers_ptr)                                                                                 \
  X(books_ptr)                                                                                     \
  X(summary_cursor_ptr)                                                                            \
  X(summary_ptr)                                                                                   \
  X(group_wish_ptr)                                                                                \
  X(group_part_ptr)                                                                                \
  X(story_ptr)                                                                                     \
  X(browsed_ptr)

namespace waybill {

#define WAYBILL_DECLARE(type, ...)                                                                 \
  caf::error inspect(caf::serializer& to, type& x);                                                \
  caf::error inspect(caf::deserializer& from, type& x);
WAYBILL_DECLARE(failure)
WAYBILL_CROSSING_STRUCTS(WAYBILL_DECLARE)
WAYBILL_CROSSING_POINTERS(WAYBILL_DECLARE)
#undef WAYBILL_DECLARE

} // namespace waybill
