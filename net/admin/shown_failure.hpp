// A failure as a member of a command's result.
#pragma once

#include "net/model/table.hpp"

#include <optional>
#include <string_view>

namespace waybill::admin {

inline constexpr const char* effect_words = "unknown not_applied";
inline constexpr const char* remedy_words = "give_up retry wait find_leader reconnect reopen split";

struct shown_failure {
  std::string_view code, detail, effect, remedy;
};
inline WAYBILL_HAS_TABLE(shown_failure);
WAYBILL_TABLE(shown_failure, "", "",
              {
                  WAYBILL_JSON(code, "code"),
                  WAYBILL_JSON(detail, "detail"),
                  WAYBILL_JSON(effect, "effect").one_of(effect_words),
                  WAYBILL_JSON(remedy, "remedy").one_of(remedy_words),
              });

/// The result refers to `why`.
inline std::optional<shown_failure> show_failure(const std::optional<failure>& why) {
  if (!why)
    return std::nullopt;
  return shown_failure{to_string(why->code), why->detail, to_string(why->effect),
                       to_string(why->remedy)};
}

} // namespace waybill::admin
