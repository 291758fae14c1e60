// Collects alarms, and hands them to sinks: the log is the first. A repeated alarm is announced
// once. Each sink has its own queue, so a slow or failing sink holds up no other.
#pragma once

#include "actors/context.hpp"
#include "actors/rules/alarms/alarm_book.hpp"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace waybill {

/// One listener to alarms. Its handle is looked up each time, because a restarted sink has a new
/// one.
struct alarm_sink {
  std::string name;
  std::function<alarm_sink_actor()> find; ///< any thread; an empty handle: not at this moment
  std::uint64_t waiting_max = 0;          ///< alarms that wait for it
};

struct alarm_desk_args {
  /// The standing alarms. The book outlives a desk that fails, and belongs to one desk at a time.
  std::shared_ptr<alarm_book> book;
  /// A sink that does not take an alarm within `patience` is not told of it.
  milliseconds patience{};
  std::vector<alarm_sink> sinks;
};

[[nodiscard]] alarm_desk_actor spawn_alarm_desk(caf::actor_system& system, alarm_desk_args args);

} // namespace waybill
