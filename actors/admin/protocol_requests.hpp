// The requests of AMQP's queues and of Kafka's clients that the RPC protocol does not have. Plain
// values, without tables.
#pragma once

#include "actors/admin/topic_requests.hpp"
#include "actors/coordination/cluster_records.hpp"
#include "actors/rules/serving/partition_view.hpp"
#include "actors/rules/serving/requests.hpp"
#include "actors/rules/serving/transaction_requests.hpp"

namespace waybill::model {

// ---- Topics and nodes ---------------------------------------------------------------------------

/// With the views of its groups. Only the node may ask, like the next.
struct inspect_topic_request {
  WAYBILL_ANSWERED_BY(topic_details);
  std::string topic;
};
struct inspect_topics_request {
  WAYBILL_ANSWERED_BY(std::vector<topic_details>);
};
/// What is absent stays as it is.
struct alter_topic_request {
  WAYBILL_ANSWERED_BY(none);
  std::string name;
  settings_change change{};
};
struct remove_topic_request {
  WAYBILL_ANSWERED_BY(none);
  std::string name;
  topic_id id{};        ///< the topic must have it; 0: whichever has the name
  topic_deletion why{}; ///< counts only if the node asks
};
struct list_deleted_topics_request {
  WAYBILL_ANSWERED_BY(resolved_list);
  std::string topic; ///< the name that they had
};
/// Answered with the topic as it was in the trash.
struct undelete_topic_request {
  WAYBILL_ANSWERED_BY(resolved_ptr);
  std::string topic; ///< the name that it had
  topic_id id{};
  std::string to{}; ///< the name that it is to get; empty: the one that it had
  bool dry_run = false;
};
struct cluster_member {
  std::string name;
  process_id process; ///< 0: the coordinator does not know the node now
  bool reachable = false;
  membership state = membership::active;
};
struct list_members_request {
  WAYBILL_ANSWERED_BY(std::vector<cluster_member>);
};

// ---- Queues. Only the node may ask these, of a topic's first partition. -------------------------

/// Unlike the others, answered with the sum over all partitions.
struct count_group_request {
  WAYBILL_ANSWERED_BY(group_count);
  std::string topic;
  count_wish what{};
};
struct close_queue_request {
  WAYBILL_ANSWERED_BY(close_result);
  std::string topic;
  close_wish conditions{};
  topic_id id{}; ///< as in `remove_topic_request`
};
/// Does not end the alarm of growing dead letters, as a person's listing does.
struct read_dead_letters_request {
  WAYBILL_ANSWERED_BY(letters_page);
  std::string topic, group;
  message_offset from{};
  std::uint32_t most = 0;
};
struct discard_dead_letters_request {
  WAYBILL_ANSWERED_BY(none);
  std::string topic, group;
  std::vector<message_offset> offsets{};
  discard_options discard{};
};

// ---- Transactions -------------------------------------------------------------------------------

/// Only the node may ask. One with a connection gets `partition_offline` if another node leads.
struct transaction_call {
  WAYBILL_ANSWERED_BY(transaction_response);
  partition_id to{};
  transaction_request request{};
};

// ---- Reading by offset --------------------------------------------------------------------------

/// Reaches the leader on any node. Requests of one session to one partition keep their order.
struct group_offset_request {
  WAYBILL_ANSWERED_BY(offset_result);
  std::string topic;
  std::uint32_t partition = 0;
  offset_request request{};
};
/// The next three are answered `not_leader` for a partition that another node leads. If they name
/// an earlier leader epoch than the partition has, `fenced`; if a later one, `out_of_order`.
struct find_offset_request {
  WAYBILL_ANSWERED_BY(found_offset);
  std::string topic;
  std::uint32_t partition = 0;
  offset_query query{};
  std::int32_t leader_epoch = -1;
};
/// Answered with the new log start. @errors `bad_argument`: beyond the log's end
struct delete_records_request {
  WAYBILL_ANSWERED_BY(found_offset);
  std::string topic;
  std::uint32_t partition = 0;
  std::optional<message_offset> before{}; ///< none: the high watermark
};
/// Waits until there are `bytes_min` or a partition has failed, for `wait` at most. The session
/// applies the limits `kafka.fetch-*`. A session has one fetch at a time.
struct fetch_records_request {
  WAYBILL_ANSWERED_BY(std::vector<fetched_partition>); ///< in the order of `parts`
  struct part {
    std::string topic;
    std::uint32_t partition = 0;
    message_offset from{};
    std::uint64_t bytes_max = 0;
    topic_id id{}; ///< as in `remove_topic_request`
    std::int32_t leader_epoch = -1;
  };
  std::vector<part> parts{};
  std::uint64_t bytes_min = 0, bytes_max = 0;
  milliseconds wait{};
  std::string client{};              ///< for traces
  bool accepts_empty_batches = true; ///< which cover a gap at the end
  bool accepts_zstd = true;
  bool accepts_control_batches = false; ///< empty ones, which cover that gap instead
};

} // namespace waybill::model
