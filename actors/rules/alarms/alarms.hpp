// An alarm as a node reports it to people: a stable name, a subject, and advice. Plain values.
// Source: docs/alarms.md.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

enum class alarm_level : std::uint8_t { notice, warning, critical };
/// `notice`, `warning`, `critical`.
[[nodiscard]] std::string_view to_string(alarm_level level) noexcept;

/// The reporter fills in the first five fields; the alarm desk fills in the rest.
struct alarm_report {
  std::string name;    ///< stable: `disk-full`, `limit-near`, …
  std::string subject; ///< a partition (`partition_name`), a group, or a limit's key
  alarm_level level = alarm_level::warning;
  std::string detail;       ///< a sentence for people: the problem, or why it is over
  bool raised = true;       ///< false: it is over
  std::string advice{};     ///< a sentence for people: what to do
  wall_time since{};        ///< when it was raised
  wall_time at{};           ///< when this report was announced
  std::uint64_t number = 0; ///< of this report; each process counts from 1
  bool anew = false;        ///< announce the alarm although it stands: it has grown worse
};

/// The changes since a caller's last question, and the alarms that stand now.
struct alarm_news {
  std::uint64_t last = 0;            ///< the number of the newest change
  std::vector<alarm_report> raised;  ///< the standing alarms, the oldest first
  std::uint64_t unlisted = 0;        ///< standing alarms beyond `alarms_listed_max`
  std::vector<alarm_report> changes; ///< those after the number asked for, in order
  std::uint64_t missed = 0;          ///< changes that are no longer remembered
};

/// What a client reports about itself.
struct told_alarms {
  struct alarm {
    std::string name, detail;
    bool raised = true;
  };
  std::string user; ///< empty: the client has no name
  std::string source;
  std::vector<alarm> alarms;
  std::chrono::milliseconds stays{};
};

/// One line of the table of alarms.
struct alarm_kind {
  std::string_view name;
  std::string_view means;  ///< when it is raised, and when it is over
  std::string_view advice; ///< a sentence
  enum class lasts : std::uint8_t {
    while_so,   ///< stands until its reporter clears it
    while_told, ///< a client reports it, and it stands while the client repeats it
    event       ///< over once announced; the events of one subject are counted together
  } how = lasts::while_so;
};

/// Every alarm of a node.
[[nodiscard]] std::span<const alarm_kind> alarm_kinds();
/// Null if no alarm has that name.
[[nodiscard]] const alarm_kind* find_alarm_kind(std::string_view name);

} // namespace waybill
