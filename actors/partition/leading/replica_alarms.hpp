// The alarms of a led partition's replicas: too few are in sync, all of them are in one rack, or
// commits wait for one.
#pragma once

#include "actors/partition/leading/leader_scope.hpp"
#include "actors/rules/replication/leader.hpp"

#include <string>
#include <vector>

namespace waybill {

class replica_alarms final : public control_observer {
public:
  replica_alarms(const leader_scope& scope, const leader& lead);

  [[nodiscard]] bool is_under_replicated() const { return under_replicated_.is_raised(); }
  [[nodiscard]] bool is_at_minimum() const { return at_minimum_.is_raised(); }
  /// Call when a node's rack may have changed.
  void check_racks();

private:
  void set_changed(const set_health& health) override;
  void held_up(const std::string& why) override;
  void replica_differs(const std::string& node, log_index committed) override;

  const leader_scope& scope_;
  const leader& leader_;
  standing_alarm under_replicated_, at_minimum_, waits_, one_rack_;
  std::vector<std::string> in_sync_; ///< nodes, as of the last `set_changed`
};

/// Whom the leader's commits wait for, and what a person can do; empty: they go on.
[[nodiscard]] std::string what_holds_up(const leader& lead);

} // namespace waybill
