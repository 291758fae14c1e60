// Serves one request of a group API, on its client's loop.
#pragma once

#include "net/kafka/group_host.hpp"

namespace waybill::kafka {

class group_handler {
public:
  /// `host` and `asked` outlive this.
  group_handler(group_host& host, const request& asked, group_request parsed)
      : host_{host}, asked_{asked}, client_{*asked.client}, parsed_{std::move(parsed)},
        out_{asked.format} {}

  [[nodiscard]] frontend::task<response> respond(api key);

private:
  // ---- Members and administration: group_service.cpp
  /// Whether the user may do that with the group in some topic.
  [[nodiscard]] bool may_somewhere(need::kind what, const std::string& name) const;
  [[nodiscard]] bool may_see(const group_state& group) const;
  /// A need without a topic is met by any topic. A request confirms and logs only its first
  /// refusal.
  frontend::task<bool> is_granted(need what);
  /// Makes a member's call about the request's one group.
  frontend::task<error> call_as_member(group_call& call);
  /// Fills `survey_`, once. @returns whether it has an answer
  frontend::task<bool> survey();
  /// A group that only the partitions know.
  [[nodiscard]] group_state surveyed_state(const std::string& id) const;
  /// Like `group_call::kind::describe`, but it also finds groups without a record.
  frontend::task<error> look_up(group_call& call);
  frontend::task<> find_coordinators();
  frontend::task<> join_or_sync(api key);
  frontend::task<> heartbeat_or_leave(api key);
  frontend::task<> describe_groups();
  frontend::task<> list_groups();
  frontend::task<error> delete_group(std::string id);

  // ---- Positions: group_offsets.cpp
  /// Fails the partitions that cannot exist, or that the user lacks the grant for.
  frontend::task<> check_partitions(requested_group& group, need::kind what);
  /// Asks about the partitions that have not failed, and fills in the results.
  /// @returns the highest fence that they have stored
  frontend::task<std::uint64_t> ask_positions(requested_group& group, offset_request::kind what,
                                              std::uint64_t fence);
  /// Checks the positions, and makes the call. @returns false: all have failed
  frontend::task<bool> admit_positions(requested_group& group, group_call& call);
  /// After failures that the client will retry.
  frontend::task<> prepare_retry(requested_group& group, group_call& call);
  frontend::task<> commit_offsets(requested_group& group);
  frontend::task<> fetch_offsets(requested_group& group);
  [[nodiscard]] survey_ptr recent_survey_for(const std::string& id) const;
  void add_all_topics(requested_group& group, const group_survey& survey) const;
  void finish_fetch(requested_group& group) const;
  frontend::task<> delete_offsets(requested_group& group);

  // ---- Transactions: group_transactions.cpp

  frontend::task<> hold_offsets(requested_group& group);
  /// Sends `common` to each partition with its position, and fills in the results.
  frontend::task<> hold_each(const transaction_request& common,
                             const std::multimap<partition_id, partition_position*>& inputs);

  group_host& host_;
  const request& asked_;
  frontend::client_context& client_;
  group_request parsed_;
  writer out_;
  survey_ptr survey_;
  bool has_refused_ = false;
  /// A request may name a group or a partition many times, and each answer takes memory.
  std::int64_t response_bytes_left_ = 64 << 20;
};

} // namespace waybill::kafka
