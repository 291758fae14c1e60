// The alarms of a led partition's transactions. Source: docs/alarms.md.
#pragma once

#include "actors/limit_gauge.hpp"
#include "actors/partition/leading/leader_scope.hpp"
#include "actors/rules/replication/leader.hpp"

#include <optional>

namespace waybill {

class transaction_alarms final : public control_observer {
public:
  transaction_alarms(const leader_scope& scope, leader& lead);

private:
  /// Events of one kind since their alarm was raised.
  struct recent_events {
    std::uint64_t count = 0;
    milliseconds until{}; ///< on the steady clock
    bool is_announced = false;
  };

  void applied(const entry& e, const applied_entry& changes, const own_entry& known) override;
  void checkpoints() override;
  void endangered(message_offset below) override;
  void commit_lost(message_offset offset) override;
  void leads() override { look_at_doubts(); }
  void orphans_changed(std::size_t parts) override;
  void turned() override;

  void note(recent_events& events, std::uint64_t more) const;
  /// Forgets the events once they are old. @returns whether it has done so now
  bool pass_time(recent_events& events) const;
  void look_at_oldest();
  void look_at_retention();
  void look_at_doubts();
  [[nodiscard]] std::size_t undecided_rows() const;
  [[nodiscard]] const transaction_table& table() const {
    return leader_.state().groups().transactions();
  }

  const leader_scope& scope_;
  leader& leader_;
  limit_gauge undecided_limit_, ranges_limit_;
  standing_alarm undecided_, conflict_, expired_, in_doubt_;
  std::size_t orphans_ = 0;
  std::optional<message_offset> reported_; ///< the message that `undecided_` names
  message_offset endangered_below_;
  recent_events conflicts_, expirations_;
};

} // namespace waybill
