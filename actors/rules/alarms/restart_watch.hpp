// Whether a part of a node restarts often enough for an alarm. Pure.
#pragma once

#include "config/limits.hpp"

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

class restart_watch {
public:
  explicit restart_watch(const supervision_limits& limits) : limits_{limits} {}

  /// Counts a restart of `subject`.
  /// @returns the restarts within `restarts_within` if they have just exceeded `restarts_alarm`;
  ///   else 0
  [[nodiscard]] std::size_t restarted(const std::string& subject, milliseconds now) {
    auto& each = subjects_[subject];
    forget(each, now);
    each.times.push_back(now);
    if (each.often || each.times.size() <= limits_.restarts_alarm)
      return 0;
    each.often = true;
    return each.times.size();
  }

  /// Lets time pass. @returns the subjects whose alarm is over
  [[nodiscard]] std::vector<std::string> over(milliseconds now) {
    std::vector<std::string> result;
    for (auto each = subjects_.begin(); each != subjects_.end();) {
      forget(each->second, now);
      if (!each->second.times.empty()) {
        ++each;
        continue;
      }
      if (each->second.often)
        result.push_back(each->first);
      each = subjects_.erase(each);
    }
    return result;
  }

  /// When `over` has something to do; none: not before the next restart.
  [[nodiscard]] std::optional<milliseconds> next() const {
    std::optional<milliseconds> first;
    for (const auto& [subject, each] : subjects_) {
      const auto due = each.times.back() + limits_.restarts_within + milliseconds{1};
      if (!first || due < *first)
        first = due;
    }
    return first;
  }

private:
  struct history {
    std::deque<milliseconds> times; ///< within `restarts_within`
    bool often = false;
  };
  void forget(history& of, milliseconds now) const {
    while (!of.times.empty() && of.times.front() + limits_.restarts_within < now)
      of.times.pop_front();
  }

  supervision_limits limits_;
  std::map<std::string, history> subjects_;
};

} // namespace waybill
