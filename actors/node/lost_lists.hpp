// The lists of lost messages in a node's data directory: of each an alarm stands until a person has
// removed it, also over restarts. Source: docs/design.md, section 7.
#pragma once

#include "actors/limit_gauge.hpp"
#include "storage/store.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace waybill {

/// Who writes a list tells nobody: it is found here, also when the node was killed in between.
class lost_lists {
public:
  /// @param data outlives it
  lost_lists(const store& data, std::string node, alarm_way to)
      : data_{data}, node_{std::move(node)}, to_{std::move(to)} {}
  /// Now and then, not where anybody waits: reads a folder, and what is new in it. A list that
  /// changes is read when it has not grown since the last look.
  void look();
  /// How many messages the lists name that were read.
  [[nodiscard]] std::uint64_t messages() const;

private:
  struct list {
    std::uint64_t bytes = 0;
    std::uint64_t messages = 0;
    bool is_read = false;
    std::optional<alarm_report> alarm; ///< that stands
  };
  void read(const lost_file& which, list& known);
  void take_back(list& known, std::string why);

  const store& data_;
  const std::string node_;
  const alarm_way to_;
  std::map<std::string, list> lists_; ///< by name
};

} // namespace waybill
