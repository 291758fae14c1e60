// The alarms that stand, and the news about them. A repeated alarm is announced once; a frequent
// event becomes an alarm of its own. Pure. Source: docs/alarms.md.
#pragma once

#include "actors/rules/alarms/alarms.hpp"
#include "actors/rules/alarms/restart_watch.hpp"
#include "actors/rules/alarms/told_alarms.hpp"
#include "actors/rules/delivery/delivery_types.hpp"

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

inline constexpr std::size_t alarm_news_max = 1'000;    ///< remembered for clients that follow
inline constexpr std::size_t alarms_listed_max = 2'000; ///< in one answer
/// Nothing ends the cause of this alarm, so the book clears it after a while.
inline constexpr std::string_view unclean_restart_alarm = "unclean-restart";
inline constexpr std::chrono::hours unclean_restart_stays{1};

class alarm_book {
public:
  explicit alarm_book(const supervision_limits& limits) : restarts_{limits} {}

  /// @returns the reports to announce; none if the alarm is known already
  std::vector<alarm_report> take(alarm_report report, const moment& now);
  /// Likewise for what a client tells. @errors as `told_alarm_list::take`
  result<std::vector<alarm_report>> hear(const told_alarms& what, const moment& now);
  /// Lets time pass. @returns the reports to announce
  std::vector<alarm_report> tick(const moment& now);
  /// When `tick` has something to do; none: not before the next report.
  [[nodiscard]] std::optional<milliseconds> next_tick() const;

  [[nodiscard]] std::uint64_t last() const noexcept { return last_; }
  /// All standing alarms, by name and subject.
  [[nodiscard]] std::vector<alarm_report> raised() const;
  [[nodiscard]] alarm_news news_after(std::uint64_t number) const;

private:
  void put(alarm_report report, const moment& now, std::vector<alarm_report>& told);

  restart_watch restarts_;
  told_alarm_list of_clients_;
  std::map<std::pair<std::string, std::string>, alarm_report> raised_; ///< by name and subject
  /// The subject of `unclean_restart_alarm`, and when that clears.
  std::optional<std::pair<std::string, milliseconds>> unclean_;
  std::deque<alarm_report> changes_;
  std::uint64_t last_ = 0;
};

} // namespace waybill
