// The requests and responses of Kafka's group APIs.
#pragma once

#include "net/kafka/rules/apis.hpp"
#include "net/kafka/rules/group_coordinator.hpp"
#include "storage/kafka/broker_table.hpp"
#include "storage/model/transaction_records.hpp"

namespace waybill::kafka {

struct partition_position {
  std::int32_t partition = 0;
  std::int64_t offset = -1;
  std::string metadata{};
  error code = error::none;
  std::int32_t leader_epoch = -1;
  std::uint64_t log = 0; ///< not on the wire: `offset_request::log`, once the commit is admitted
};
struct topic_positions {
  std::string name{};
  std::vector<partition_position> partitions{};
};

/// A group that a request names. Its handler fills in the results.
struct requested_group {
  std::string id{};
  std::vector<topic_positions> topics{};
  bool wants_all_topics = false;
  error code = error::none;

  /// Sets the code of the group and of all partitions.
  void fail(error why);
};

struct leaving_member {
  member_identity who{};
  error code = error::none;
};

/// Of any group API, which uses only its own fields.
struct group_request {
  std::vector<requested_group> groups{}; ///< exactly one, unless the API takes a list
  member_request member{};
  std::vector<leaving_member> leaving{};
  std::set<std::string> states{}; ///< ListGroups' filter, in lower case
  std::int8_t key_type = 0;       ///< FindCoordinator: 0 for groups, 1 for transactions
  bool requires_stable = false;   ///< OffsetFetch: the client retries `unstable_offset_commit`
  bool wants_operations = false;  ///< DescribeGroups: those that the client is allowed
  std::string transactional_id{}; ///< TxnOffsetCommit, like the next
  transaction_producer producer{};

  [[nodiscard]] bool lists(group_phase phase) const;
};
/// Valid only if `in` is good afterwards.
[[nodiscard]] group_request read_group_request(api key, reader& in);

struct found_coordinator {
  std::string key{};
  status outcome{};
  broker_info node{.id = -1};
};
struct described_group {
  group_state state{};
  bool exists = false;
  error code = error::none;
};

void write_find_coordinator(writer& out, const std::vector<found_coordinator>& found);
void write_join_group(writer& out, const member_response& joined);
void write_sync_group(writer& out, const member_response& synced);
void write_heartbeat(writer& out, error code);
void write_leave_group(writer& out, error code, const std::vector<leaving_member>& members);
void write_offset_commit(writer& out, const requested_group& group);
void write_txn_offset_commit(writer& out, const requested_group& group);
void write_offset_fetch(writer& out, const std::vector<requested_group>& groups);
void write_offset_delete(writer& out, const requested_group& group);
void write_describe_groups(writer& out, const group_request& request,
                           const std::vector<described_group>& groups);
void write_list_groups(writer& out, error code, const std::vector<group_state>& groups);
void write_delete_groups(writer& out, const std::vector<requested_group>& groups);

} // namespace waybill::kafka
