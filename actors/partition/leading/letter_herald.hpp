// Tells the node's listeners of each new dead letter of a partition.
#pragma once

#include "actors/partition/leading/leader_scope.hpp"
#include "actors/rules/replication/leader.hpp"

namespace waybill {

class letter_herald final : public control_observer {
public:
  letter_herald(const leader_scope& scope, const leader& lead) : scope_{scope}, leader_{lead} {}

private:
  void leads() override { scope_.node->bell.ring(scope_.topic, {}); }
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;

  const leader_scope& scope_;
  const leader& leader_;
};

} // namespace waybill
