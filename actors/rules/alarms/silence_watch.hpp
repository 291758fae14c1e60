// Decides which silent consumers raise an alarm: a short silence does not. Pure.
// Source: docs/alarms.md.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

class silence_watch {
public:
  /// A live consumer answers much sooner.
  static constexpr milliseconds told_after{5'000};

  /// @returns whether `told` has changed
  bool look(const std::vector<silent_consumer>& silent, milliseconds now) {
    std::vector<silent_consumer> long_silent;
    next_.reset();
    for (const auto& each : silent) {
      const auto due = each.since + told_after;
      if (due <= now)
        long_silent.push_back(each);
      next_ = std::min(next_.value_or(milliseconds::max()), std::max(due, now + told_after / 5));
    }
    return std::exchange(told_, long_silent) != long_silent;
  }
  /// The consumers that have been silent for `told_after`.
  [[nodiscard]] const std::vector<silent_consumer>& told() const noexcept { return told_; }
  /// When to look again; none: not before a consumer falls silent.
  [[nodiscard]] std::optional<milliseconds> next() const noexcept { return next_; }

private:
  std::vector<silent_consumer> told_;
  std::optional<milliseconds> next_;
};

} // namespace waybill
