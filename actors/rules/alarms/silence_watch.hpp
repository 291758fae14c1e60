// Which silent consumers people are told of: a moment without a word is no news. Pure.
// Source: docs/design.md, section 6.
#pragma once

#include "actors/rules/delivery/delivery.hpp"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

class silence_watch {
public:
  /// Who lives answers much sooner.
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
  /// Those who have said nothing for `told_after`.
  [[nodiscard]] const std::vector<silent_consumer>& told() const noexcept { return told_; }
  /// When to look again; none: when somebody falls silent.
  [[nodiscard]] std::optional<milliseconds> next() const noexcept { return next_; }

private:
  std::vector<silent_consumer> told_;
  std::optional<milliseconds> next_;
};

} // namespace waybill
