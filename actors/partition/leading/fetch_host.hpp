// Gives a leader's `fetch_handler` its entries: new ones from the node's cache, older ones from a
// reader of their own, so that a replay delays no delivery. Also reports the partition's backlog.
#pragma once

#include "actors/partition/leading/leader_scope.hpp"
#include "actors/rules/serving/served_partition.hpp"

namespace waybill {

class fetch_host final : public control_observer {
public:
  fetch_host(const leader_scope& scope, served_partition& served)
      : scope_{scope}, served_{served} {}
  ~fetch_host();
  fetch_host(const fetch_host&) = delete;
  fetch_host& operator=(const fetch_host&) = delete;

  [[nodiscard]] caf::result<fetch_result> fetch(const fetch_request& request);
  [[nodiscard]] caf::result<found_offset> find(const offset_query& query);
  /// To a time, one of Kafka's groups seeks by the records' timestamps, as its own clients do.
  [[nodiscard]] caf::result<seek_result> seek(const std::string& group, const seek_target& target);

private:
  void find_offset(const offset_query& query, const answer_to<found_offset>& answer);
  /// Called at each look at the topic's retention, and when that is turned off.
  void endangered(message_offset /*below*/) override;
  void read(message_offset from, std::uint64_t bytes_max, host_answer<entry_list> then) const;

  const leader_scope& scope_;
  served_partition& served_;
  std::uint64_t backlog_bytes_ = 0; ///< as reported
};

} // namespace waybill
