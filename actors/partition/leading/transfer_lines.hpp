// A leader's calls to other partitions, for transfers and transactions, and its couriers.
#pragma once

#include "actors/partition/leading/leader_scope.hpp"
#include "actors/partition/peer_calls.hpp"
#include "actors/rules/serving/served_partition.hpp"

#include <map>

namespace waybill {

class transfer_lines final : public transfer_host, public peer_host {
public:
  /// @param served need not be made yet
  transfer_lines(leader_scope& scope, const served_partition& served)
      : scope_{scope}, node_{scope}, served_{served} {}

  /// Why the leader cannot go on after this actor's end; none: it was no courier that failed.
  [[nodiscard]] std::optional<failure> defect_in(const caf::down_msg& down) const;

private:
  void find_topic(const std::string& name, host_answer<target_topic> then) override;
  void open(const std::string& topic, partition_id target, const std::string& producer,
            host_answer<opened_here> then) override;
  void begin_courier(courier_order order) override;
  void end_courier(log_index begun) override;
  void call(partition_id to, const transaction_request& request,
            host_answer<transaction_response> then) override;
  void look_up(const std::string& name, answer_to<topic_ptr> then) const;

  const leader_scope& scope_;
  node_host& node_;
  const served_partition& served_;
  std::map<log_index, courier_actor> couriers_; ///< by the entry that began the transfer
  peer_calls<leader_pointer> peers_;
};

} // namespace waybill
