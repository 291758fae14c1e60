// The storage writer's watch over the disk: it keeps `node_context::disk_full`, and raises and
// clears the alarms about room. Belongs to the writer's thread.
#pragma once

#include "actors/context.hpp"
#include "actors/limit_gauge.hpp"
#include "actors/rules/alarms/disk_watch.hpp"

#include <cstdint>
#include <string>

namespace waybill {

/// Publishing must stop before the store's own reserve is reached, however low the setting is.
[[nodiscard]] std::uint64_t free_bytes_min_of(const node_context& node);

class disk_monitor {
public:
  /// Looks at the disk at once. `self` and `node` outlive this.
  disk_monitor(caf::local_actor& self, node_context& node);

  /// Once a second; also publishes the store's metrics, and has it erase when that is due.
  void tick();
  /// Looks again after many bytes: a second of dead letters can be more than the disk has left.
  void written(std::uint64_t bytes);
  /// The store has answered `disk_full`.
  void refused(const failure& why);

private:
  void look();
  void watch_pending();
  void watch_backlogs();
  void erase_if_due();
  void announce(const std::string& cause);

  caf::local_actor& self_;
  node_context& node_;
  limit_gauge space_;
  disk_watch watch_;
  milliseconds erase_at_;
  standing_alarm growing_{alarms_of(self_), "topic-growing", "retain-age", alarm_level::warning};
  std::uint64_t free_bytes_ = 0;   ///< at the last look
  std::uint64_t unseen_bytes_ = 0; ///< written since
};

} // namespace waybill
