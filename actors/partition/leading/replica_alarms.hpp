// The alarms of a led partition's replicas: too few are in sync, or commits wait for one.
#pragma once

#include "actors/partition/leading/leader_scope.hpp"
#include "actors/rules/replication/leader.hpp"

#include <string>

namespace waybill {

class replica_alarms final : public partition_observer {
public:
  replica_alarms(const leader_scope& scope, const leader& lead);

  [[nodiscard]] bool is_under_replicated() const { return under_replicated_.is_raised(); }
  [[nodiscard]] bool is_at_minimum() const { return at_minimum_.is_raised(); }

private:
  void set_changed(const set_health& health) override;
  void held_up(const std::string& why) override;
  void replica_differs(const std::string& node, log_index committed) override;

  const leader_scope& scope_;
  const leader& leader_;
  standing_alarm under_replicated_, at_minimum_, waits_;
};

/// Whom the leader's commits wait for, and what a person can do; empty: they go on.
[[nodiscard]] std::string what_holds_up(const leader& lead);

} // namespace waybill
