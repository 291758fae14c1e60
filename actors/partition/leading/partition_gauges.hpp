// The alarms of a led partition's limits and groups. An alarm is raised as soon as its cause is
// there, and taken back with the next checkpoint or when the leader ends.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/partition/leading/group_gauges.hpp"
#include "actors/partition/leading/leader_scope.hpp"
#include "actors/rules/replication/leader.hpp"
#include "storage/model/memory_pool.hpp"

#include <map>
#include <optional>
#include <string>

namespace waybill {

class partition_gauges final : public partition_observer {
public:
  partition_gauges(const leader_scope& scope, leader& lead);

  /// A person has looked at the group's dead letters.
  void looked_at_letters(const std::string& group);
  /// @pre the group exists
  [[nodiscard]] group_gauges& of(const std::string& group);

private:
  void begun() override { look(); }
  void leads() override;
  void appended(const entry& e) override;
  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void checkpoints() override { look(); }
  void joined(const join_request& who) override { rose(who.group); }
  void left(consumer_id) override { look_by(leader_.time().steady()); }
  void lapsed(const lapsed_leases& leases) override;
  void missing(message_offset offset) override;
  void endangered(message_offset below) override;
  void length_changed(const std::string& group, length_state now) override;
  void turned() override;

  void applied_group(const group_record& record);
  void tell_expired(const group_record& record, const applied_entry& changes) const;
  [[nodiscard]] std::optional<group_fill> fill_of(const std::string& group);
  void rose(const std::string& group);
  void look();
  [[nodiscard]] std::vector<std::string> watched_groups() const;
  void look_by(milliseconds when);
  void warn(const std::string& group, message_offset endangered_below);
  void warn_all(message_offset endangered_below);
  void warn_of_unclaimed(message_offset endangered_below);
  [[nodiscard]] const groups_state& groups() const { return leader_.state().groups(); }

  const leader_scope& scope_;
  leader& leader_;
  limit_gauge requests_, groups_, all_groups_, producers_, timed_;
  standing_alarm unclaimed_; ///< retention takes messages that no group was there to read
  std::map<std::string, group_gauges> of_groups_;
  std::optional<milliseconds> due_; ///< the next look
  memory_reservation producer_memory_{memory_account{scope_.node->figures->memory->producers}};
};

} // namespace waybill
