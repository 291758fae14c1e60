// The lists of lost messages in a node's data directory. An alarm stands for each list until a
// person removes it, also across restarts. Source: docs/internals/audit.md.
#pragma once

#include "actors/limit_gauge.hpp"
#include "storage/store.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace waybill {

/// A list's writer tells no actor. The list is found here, even if the node was killed in between.
class lost_lists {
public:
  /// @param data outlives this object
  lost_lists(const store& data, std::string node, alarm_way to)
      : data_{data}, node_{std::move(node)}, to_{std::move(to)} {}
  /// Reads the folder and its new lists. Call it now and then, on a thread that may block. A
  /// changed list is read once it has not grown since the last look.
  void look();
  /// The number of messages in the lists that were read.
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
