// Puts a leader's figures on the node's board: at most once a second, and only after an event. A
// group that comes or goes is told at once. Source: docs/monitoring.md.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/leader_tally.hpp"
#include "actors/partition/leading/replica_alarms.hpp"
#include "actors/rules/serving/served_partition.hpp"

#include <optional>

#include <deque>

namespace waybill {

class figures_teller final : public partition_observer {
public:
  figures_teller(const leader_scope& scope, served_partition& served, const replica_alarms& alarms)
      : scope_{scope}, leader_{served.lead()}, retention_{served.retention()}, alarms_{alarms} {}

  /// These messages go to the consumer now. @pre the leader leads
  void count_delivered(consumer_id who, const chunks& messages);

private:
  void leads() override;
  void appended(const entry& e) override;
  void stored(log_index up_to) override;
  void committed(log_index up_to) override;
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void repeated() override { tally_->repeated(); }
  void joined(const join_request& who) override { tally_->joined(who.consumer, who.group); }
  void left(consumer_id who) override { tally_->left(who); }
  void commit_lost(message_offset) override { tally_->commit_lost(); }
  void refused(const std::string& group, std::uint64_t messages) override {
    tally_->refused(group, messages);
  }
  /// An idle leader has no turn otherwise.
  void set_changed(const set_health&) override { leader_.wake_at(leader_.time().steady()); }
  void turned() override;

  void count_settled(const delivery_record& record);
  [[nodiscard]] std::vector<std::string> reported_groups() const;
  [[nodiscard]] partition_figures figures() const;
  [[nodiscard]] group_figures figures_of(const group_view& view, const group_fill& fill) const;

  const leader_scope& scope_;
  leader& leader_;
  const retention_watch& retention_;
  const replica_alarms& alarms_;
  // Both are there once the leader leads.
  std::optional<leader_place> place_;
  std::optional<leader_tally> tally_;
  milliseconds next_{}; ///< no figures are told before
  std::size_t groups_told_ = 0;
  std::deque<std::string> committers_; ///< the last groups that have committed, each once
};

} // namespace waybill
