// A leader's lines to the other replicas: the handles of their nodes, followers and carriers.
#pragma once

#include "actors/partition/copy_carrier.hpp"
#include "actors/partition/leading/leader_scope.hpp"
#include "actors/rules/replication/leader.hpp"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

class replica_lines final : public leader_host {
public:
  replica_lines(const leader_scope& scope, disk_host& disk, const partition_leader_args& args);
  ~replica_lines();

  void hear(const peer_news& news);
  /// Tells `lead` if the actor that has ended was a follower or a carrier.
  void down(const caf::down_msg& down, leader& lead);
  /// The one that followed last; it counts only while `follower_place::follows`.
  [[nodiscard]] replica_follower_actor follower_on(const std::string& node) const;
  /// `answer` is told when the leader ends.
  void answer_at_end(answer_to<void> answer) { stoppers_.push_back(std::move(answer)); }

private:
  struct line {
    peer_actor peer; ///< empty: the node cannot be reached
    replica_follower_actor follower;
    copy_carrier_actor carrier;
  };

  void call(const std::string& node, follow_wish wish, host_answer<replica_stand> then) override;
  void send(const std::string& node, replication message) override;
  bool read_for(const std::string& node, log_index from, urgency how,
                host_answer<entry_list> then) override;
  bool send_checkpoint(const std::string& node) override;
  void tell_record_changed(const std::string& node) override;
  void ask_to_claim(const std::string& node, host_answer<void> then) override;
  bool offer_leadership(const std::string& node, host_answer<void> then) override;
  void wake_at(milliseconds when) override;
  void end(const failure& why) override;
  void end_offer();

  const leader_scope& scope_;
  disk_host& disk_;
  epoch leading_;
  std::map<std::string, line> lines_; ///< by node
  bool is_offering_ = false;          ///< this leader counts among the node's hand-overs
  std::vector<answer_to<void>> stoppers_;
};

} // namespace waybill
