// Which of a group's dead letters a command is about: chosen by cause, by the reason's words, by
// time, by key and by a filter.
#pragma once

#include "actors/rules/delivery/reason_shape.hpp"
#include "net/admin/when.hpp"
#include "storage/model/records_codec.hpp"

#include <algorithm>
#include <array>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace waybill::admin {

/// The causes of a dead letter, as the contract names them.
inline constexpr std::array<std::string_view, 7> letter_whys = {
    "nack", "lease-expired", "disconnected", "leader-changed", "expired", "filter", "overflow"};

using letter_filter = std::function<bool(const waybill::message_view&)>;
/// It is false of a letter for which the expression cannot be evaluated. @throws client_error
[[nodiscard]] letter_filter parse_letter_filter(const std::string& expression);

/// Conditions on a dead letter. A condition that is not set is true of all.
struct letter_choice {
  std::optional<std::string> why;    ///< one of `letter_whys`
  std::optional<std::string> reason; ///< a part of the letter's reason
  std::optional<when> since;         ///< the letter died then or later; a span: so long ago
  std::optional<std::string> key;    ///< the letter's key
  std::vector<std::string> shapes{}; ///< the reason has one of these shapes (`reason_shape`)
  letter_filter filter{};            ///< is true of its key and headers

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
           (!filter || filter({letter.key, {letter.headers.begin(), letter.headers.end()}, {}}));
  }
  /// @pre `since` is given
  [[nodiscard]] wall_time since_time(wall_time now) const {
    if (const auto* span = std::get_if<std::chrono::milliseconds>(&*since))
      return now - *span;
    return std::get<wall_time>(*since);
  }
};

} // namespace waybill::admin
