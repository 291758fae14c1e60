// The structs of net/model whose tables are used outside the source that defines them.
#pragma once

#include "net/model/calls.hpp"
#include "net/model/table.hpp"

namespace waybill {

WAYBILL_HAS_TABLE(log_position);
WAYBILL_HAS_TABLE(retention_change);
WAYBILL_HAS_TABLE(transaction_totals);
WAYBILL_HAS_TABLE(compaction_info);
WAYBILL_HAS_TABLE(history_info);
WAYBILL_HAS_TABLE(compaction_books);
WAYBILL_HAS_TABLE(growth_options);
WAYBILL_HAS_TABLE(partition_info);
WAYBILL_HAS_TABLE(group_backlog);
WAYBILL_HAS_TABLE(topic_info);
WAYBILL_HAS_TABLE(purged::part);
WAYBILL_HAS_TABLE(trash_item_info);
WAYBILL_HAS_TABLE(trash_listing);
WAYBILL_HAS_TABLE(emptied_trash);
WAYBILL_HAS_TABLE(policy_change);
WAYBILL_HAS_TABLE(group_info);
WAYBILL_HAS_TABLE(group_finding);
WAYBILL_HAS_TABLE(sought);
WAYBILL_HAS_TABLE(dead_letter_info);
WAYBILL_HAS_TABLE(group_books);
WAYBILL_HAS_TABLE(partition_books);
WAYBILL_HAS_TABLE(replica_verdict);
WAYBILL_HAS_TABLE(trace_step);
WAYBILL_HAS_TABLE(group_standing);
WAYBILL_HAS_TABLE(message_trace);
WAYBILL_HAS_TABLE(node_info);
WAYBILL_HAS_TABLE(forced_info);
WAYBILL_HAS_TABLE(adoption_info);
WAYBILL_HAS_TABLE(alarm_info);
WAYBILL_HAS_TABLE(amqp_exchange_info);
WAYBILL_HAS_TABLE(amqp_queue_info);
WAYBILL_HAS_TABLE(visit_info);
WAYBILL_HAS_TABLE(user_info);

} // namespace waybill

namespace waybill::model {

WAYBILL_HAS_TABLE(edge_report);

/// For `field::one_of`.
inline constexpr const char* dead_letter_causes =
    "nack lease-expired disconnected leader-changed expired filter overflow";
inline constexpr const char* transaction_states = "committed undecided rolled-back unknown";
inline constexpr const char* protocol_names = "native amqp http kafka";
inline constexpr const char* drop_reasons =
    "unroutable returned expired retention skipped purged dead-letters-purged group-deleted "
    "queue-deleted topic-deleted group-expired overflow rejected";
inline constexpr const char* large_id_help = "May exceed 2^53: use id_text";

/// Messages that the topic's logs still have.
[[nodiscard]] std::uint64_t held_messages(const topic_info& topic);
/// Whether the node says that the books balance, and counts and sums add up. The node's word alone
/// is no proof.
[[nodiscard]] bool is_right(const group_books& group);
[[nodiscard]] bool adds_up(const transaction_totals& totals);
/// `PARTITION-NUMBER`, or `topic-ID` of a deleted topic.
[[nodiscard]] std::string item_id(const trash_item_info& item);

// Requests that those of the trash repeat.
WAYBILL_HAS_TABLE(create_topic_with_request);
WAYBILL_HAS_TABLE(set_topic_request);
WAYBILL_HAS_TABLE(delete_topic_request);
WAYBILL_HAS_TABLE(delete_group_request);
WAYBILL_HAS_TABLE(purge_topic_request);
WAYBILL_HAS_TABLE(purge_dead_letters_request);

/// The address, or `socket`.
[[nodiscard]] std::string origin_of(const visit_info& visit);

} // namespace waybill::model
