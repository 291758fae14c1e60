// Alarms that stand while a condition lasts. Their owner raises and clears them, and they end with
// it. Also the gauge that raises `limit-near` while a quantity is near its limit.
#pragma once

#include "actors/rules/alarms/alarms.hpp"
#include "actors/rules/alarms/near_limit.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace caf {
class actor_system;
class local_actor;
} // namespace caf

namespace waybill {

/// Sends an alarm to the desk, from an actor or from any other thread.
using alarm_way = std::function<void(alarm_report)>;
/// @pre the holder of the result ends before `self`
[[nodiscard]] alarm_way alarms_of(caf::local_actor& self);
/// For callers that are no actors. @pre the holder of the result ends before `system`
[[nodiscard]] alarm_way alarms_to_desk(caf::actor_system& system);

/// `limit-near` of a limit that stands on the page of limits. `whose`: `orders#3, group billing`;
/// empty: the node's.
[[nodiscard]] alarm_report near_alarm(std::string_view key, const std::string& whose,
                                      std::uint64_t limit, std::uint64_t value);

/// One alarm. Its owner's end clears it, because the owner no longer sees the cause. A successor
/// raises the alarm anew.
class standing_alarm {
public:
  standing_alarm(alarm_way to, std::string name, std::string subject, alarm_level level)
      : to_{std::move(to)}, report_{std::move(name), std::move(subject), level, {}, false} {}
  ~standing_alarm();
  standing_alarm(const standing_alarm&) = delete;
  standing_alarm& operator=(const standing_alarm&) = delete;

  [[nodiscard]] bool is_raised() const noexcept { return report_.raised; }
  /// For people.
  [[nodiscard]] std::string subject() const { return subject_text(report_.subject); }
  /// `why`, here and below, is a sentence for people.
  void raise(std::string why);
  /// As `raise`, but announced even if the alarm stands: it has grown worse.
  void raise_anew(std::string why);
  void take_back(std::string why);

private:
  alarm_way to_;
  alarm_report report_;
};

/// `limit-near` for one thing that fills. One thread at a time.
class limit_gauge {
public:
  limit_gauge(alarm_way to, std::string_view key, const std::string& whose, near_limit limit);

  /// Takes the current value, and raises or clears the alarm.
  void look(std::uint64_t value) {
    if (limit_.look(value))
      tell(value);
  }
  /// For frequent places where the value can only have grown. Never clears the alarm, so that it
  /// does not come and go with every round.
  void rose(std::uint64_t value) {
    if (!limit_.is_near())
      look(value);
  }

private:
  void tell(std::uint64_t value);

  std::string_view key_;
  std::string whose_;
  near_limit limit_;
  standing_alarm alarm_;
};

} // namespace waybill
