// Alarms that clients tell of themselves: which are taken, how many, and when they are over. A
// client may die at any time, so its alarm stands only while it is repeated. Pure. Source:
// docs/alarms.md.
#pragma once

#include "actors/rules/alarms/alarms.hpp"
#include "storage/model/error.hpp"

#include <map>
#include <optional>
#include <vector>

namespace waybill {

inline constexpr std::size_t told_at_once_max = 32;
inline constexpr std::chrono::milliseconds told_stays_max = std::chrono::days{1};

class told_alarm_list {
public:
  /// All or nothing. @param now the steady clock @returns the reports for the book
  /// @errors `bad_name`, `bad_argument`, `limit_reached`
  [[nodiscard]] result<std::vector<alarm_report>> take(const told_alarms& told,
                                                       std::chrono::milliseconds now);
  /// The reports of those that were not repeated in time.
  [[nodiscard]] std::vector<alarm_report> over(std::chrono::milliseconds now);
  /// When `over` has something; none: no alarm stands.
  [[nodiscard]] std::optional<std::chrono::milliseconds> next() const;

private:
  struct standing {
    std::string user;
    std::chrono::milliseconds until{};
  };
  [[nodiscard]] std::optional<failure> objection(const told_alarms& told) const;

  std::map<std::pair<std::string, std::string>, standing> standing_; ///< by name and subject
};

} // namespace waybill
