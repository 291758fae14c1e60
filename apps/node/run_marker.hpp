// The file `RUNNING` in the data directory, by which a node learns how its predecessor has ended.
#pragma once

#include "actors/limit_gauge.hpp"

#include <filesystem>
#include <string>

namespace waybill {

/// Only for people: nothing that the node recovers depends on it. So the file is not synced, and
/// errors are ignored.
class run_marker {
public:
  /// Creates the file. If it is there already, raises the alarm `unclean-restart`.
  /// @pre this process holds the directory's lock
  run_marker(const std::filesystem::path& data_directory, const std::string& node,
             const alarm_way& alarms);
  /// The node has stopped cleanly, and still holds the lock.
  void remove() const;

private:
  std::filesystem::path file_;
};

} // namespace waybill
