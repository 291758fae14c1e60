// The alarms of one group in one partition: what fills, what is stuck, and who is silent.
#pragma once

#include "actors/limit_gauge.hpp"
#include "actors/rules/alarms/silence_watch.hpp"
#include "actors/rules/delivery/group_watch.hpp"

#include <optional>
#include <string>

namespace waybill {

struct group_gauges {
  group_gauges(const alarm_way& to, const delivery_limits& limits, const std::string& whose);
  /// The group may have filled further: no alarm is taken back.
  void rose(const group_fill& now);
  void look(const group_fill& now, milliseconds at);
  /// A person has looked at the dead letters.
  void looked(const group_fill& now);
  void length_changed(length_state now, const group_policy& policy);
  /// When the next look is due; none: only a change makes one due.
  [[nodiscard]] std::optional<milliseconds> next() const;
  limit_gauge ranges, waiting, behind, consumers;
  standing_alarm held_back, unread, in_doubt, stuck, growing, silent;
  standing_alarm nearly_full, full, dropping;
  stuck_watch settling;
  growth_watch letters;
  dropped_watch dropped;
  silence_watch answering;
  pace_watch pace;

private:
  void tell_stuck(const group_fill& now, milliseconds at);
  void tell_growing(const group_fill& now);
  void tell_silent(milliseconds at);
};

} // namespace waybill
