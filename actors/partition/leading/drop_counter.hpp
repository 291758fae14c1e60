// Counts the messages that a partition drops by rule or on request, for the node's edge counts.
// Only the leader counts, so the sum over all nodes has each drop once.
#pragma once

#include "actors/figures/edge_counters.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/partition/leading/leader_scope.hpp"
#include "actors/rules/replication/leader.hpp"

namespace waybill {

class drop_counter final : public control_observer {
public:
  drop_counter(const leader_scope& scope, const leader& lead)
      : counters_{*scope.node->figures->edges}, leader_{lead} {}

  /// A partition without groups is purged by the same record that retention writes.
  void purge_requested(const purge_wish& request);

private:
  void leads() override { has_led_ = true; }
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void ends(const failure& told) override;

  void count(const group_record& record, const applied_entry& changes);

  edge_counters& counters_;
  const leader& leader_;
  bool has_led_ = false;     ///< before, the leader replays entries that were counted already
  message_offset purge_end_; ///< of the last purge that was requested
};

} // namespace waybill
