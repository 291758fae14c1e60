// Which of a group's dead letters a command is about: chosen by cause, by the reason's words, by
// time, by key and by a filter.
#pragma once

#include "actors/rules/delivery/reason_shape.hpp"
#include "actors/rules/filter/expression.hpp"
#include "net/admin/when.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::admin {

/// The causes of a dead letter, as the contract names them.
inline constexpr std::array<std::string_view, 7> letter_whys = {
    "nack", "lease-expired", "disconnected", "leader-changed", "expired", "filter", "overflow"};

/// Conditions on a dead letter. A condition that is not set is true of all.
struct letter_choice {
  std::optional<std::string> why;    ///< one of `letter_whys`
  std::optional<std::string> reason; ///< a part of the letter's reason
  std::optional<when> since;         ///< the letter died then or later; a span: so long ago
  std::optional<std::string> key;    ///< the letter's key
  std::vector<std::string> shapes{}; ///< the reason has one of these shapes (`reason_shape`)
  std::optional<filter_expression> filter{}; ///< matches; one that it cannot evaluate does not

  [[nodiscard]] bool is_set() const {
    return why || reason || since || key || !shapes.empty() || filter;
  }
  /// Whether keys or headers must be read. They come only with the bodies.
  [[nodiscard]] bool wants_bodies() const { return key || filter; }
  /// `letter`: has `why`, `reason`, `died`, `key`, `headers`.
  template <class Letter>
  [[nodiscard]] bool matches(const Letter& letter, wall_time now) const {
    return (!why || letter.why == *why) &&
           (!reason || letter.reason.find(*reason) != std::string::npos) &&
           (!since || letter.died >= since_time(now)) && (!key || letter.key == *key) &&
           (shapes.empty() || std::ranges::count(shapes, reason_shape(letter.reason)) > 0) &&
           (!filter ||
            filter->evaluate({letter.key, {letter.headers.begin(), letter.headers.end()}, {}})
                    .outcome == filter_outcome::matches);
  }
  /// @pre `since` is given
  [[nodiscard]] wall_time since_time(wall_time now) const {
    if (const auto* span = std::get_if<std::chrono::milliseconds>(&*since))
      return now - *span;
    return std::get<wall_time>(*since);
  }
};

} // namespace waybill::admin
