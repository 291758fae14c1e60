// A leader's calls for growth and compaction: to its parent's leader, its supervisor, and the
// node's compactor.
#pragma once

#include "actors/limit_gauge.hpp"
#include "actors/partition/leading/leader_scope.hpp"
#include "actors/rules/serving/served_partition.hpp"

namespace waybill {

class layout_host final : public growth_host, public compaction_host, public control_observer {
public:
  /// @param served need not be made yet
  layout_host(const leader_scope& scope, const served_partition& served)
      : scope_{scope}, served_{served} {}

private:
  /// Nobody hears of the leader of an added partition before its birth.
  void leads() override;
  void ends(const failure& /*told*/) override;
  void lacks_groups(const std::string& text) override;
  void compaction_held(const std::string& text) override;
  void set_alarm(standing_alarm& alarm, const std::string& text, const char* when_cleared) const;

  void ask_parent(std::uint32_t parent, const parent_request& request,
                  host_answer<parent_response> then) override;
  [[nodiscard]] milliseconds unreachable_at(milliseconds now) const override {
    return scope_.node->outages.latest(now);
  }
  void born() override { leads(); }
  void raise_counts(const count_history& counts) override;

  [[nodiscard]] bool is_busy() const override { return scope_.node->is_compacting; }
  [[nodiscard]] compaction_pass_ptr begin_pass(compaction_plan plan) override;
  void run(compaction_pass_ptr pass, wall_time now, host_answer<compaction_step> then) override;
  void pass_ended(const failure& why) override;

  const leader_scope& scope_;
  const served_partition& served_;
  std::optional<milliseconds> unborn_since_; ///< none once the supervisor knows why it waits
  bool has_compaction_alarm_ = false;
  standing_alarm groups_alarm_{alarms_of(*scope_.self), "groups-missing", scope_.name(),
                               alarm_level::warning};
  standing_alarm held_alarm_{alarms_of(*scope_.self), "compaction-held", scope_.name(),
                             alarm_level::warning};
};

} // namespace waybill
