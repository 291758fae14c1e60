// From Waybill's error codes to Kafka's. Source: docs/errors.md.
#include "net/kafka/rules/errors.hpp"

namespace waybill::kafka {

error error_of(ec code) {
  switch (code) {
  case ec::none:
    return error::none;
  case ec::not_leader:
  case ec::partitions_changed:
  case ec::partition_offline:
    return error::not_leader_or_follower;
  case ec::disk_full:
    return error::storage_error;
  case ec::unknown_topic:
  case ec::unknown_partition:
    return error::unknown_topic_or_partition;
  case ec::topic_exists:
    return error::topic_already_exists;
  case ec::unknown_group:
    return error::group_id_not_found;
  case ec::bad_name:
    return error::invalid_topic;
  case ec::bad_argument:
    return error::invalid_request;
  case ec::limit_reached:
    return error::policy_violation;
  case ec::not_allowed:
    return error::topic_authorization_failed;
  case ec::version_unsupported:
    return error::unsupported_version;
  default:
    return retry_can_help(code) ? error::request_timed_out : error::unknown_server_error;
  }
}

error read_error_of(ec code) {
  if (code == ec::fenced)
    return error::fenced_leader_epoch;
  if (code == ec::out_of_order)
    return error::unknown_leader_epoch;
  return retry_can_help(code) ? error::not_leader_or_follower : error_of(code);
}

error produce_error_of(ec code) {
  switch (code) {
  case ec::not_leader: // it may have stored the batch
    return error::request_timed_out;
  case ec::unknown_producer:
    return error::not_leader_or_follower;
  case ec::overloaded:
  case ec::extension_failed:
  case ec::queue_full:
    return error::not_enough_replicas;
  case ec::message_too_large:
  case ec::batch_too_large:
    return error::message_too_large;
  case ec::damaged:
    return error::corrupt_message;
  case ec::malformed_batch:
  case ec::rejected:
  case ec::bad_argument:
    return error::invalid_record;
  case ec::version_unsupported:
    return error::unsupported_for_message_format;
  case ec::out_of_order:
    return error::out_of_order_sequence_number;
  case ec::fenced:
    return error::invalid_producer_epoch;
  case ec::already_decided:
    return error::invalid_txn_state;
  default:
    return error_of(code);
  }
}

status status_of(const failure& why) { return {error_of(why.code), why.detail}; }

} // namespace waybill::kafka
