// When this node last had no link to another node that was running.
#pragma once

#include <atomic>
#include <chrono>

namespace waybill {

using std::chrono::milliseconds;

/// Any thread, but each kind of report comes from one. Times are those of the steady clock.
class link_outages {
public:
  void set(bool has_unreached_node, milliseconds now) {
    if (has_unreached_node) {
      if (counts_from_.load() == milliseconds::max())
        counts_from_ = now + ignored_duration;
      return;
    }
    if (counts_from_.load() <= now)
      ended_ = now;
    counts_from_ = milliseconds::max();
  }
  /// There was one until now, whatever `set` was told.
  void note_outage(milliseconds now) { ended_ = now; }
  /// A process that was paused serves clients again before it notices that its links have ended.
  void note_running(milliseconds now, milliseconds next_report_by) {
    if (paused_from_.load() <= now)
      ended_ = now;
    paused_from_ = next_report_by;
  }

  /// `now` during an outage, and `milliseconds::min()` if there was none.
  [[nodiscard]] milliseconds latest(milliseconds now) const {
    return counts_from_.load() <= now || paused_from_.load() <= now ? now : ended_.load();
  }

private:
  /// It takes a moment to link to a process that starts, or to learn that one has ended.
  static constexpr milliseconds ignored_duration{250};

  std::atomic<milliseconds> counts_from_{milliseconds::max()}, paused_from_{milliseconds::max()};
  std::atomic<milliseconds> ended_{milliseconds::min()};
};

} // namespace waybill
