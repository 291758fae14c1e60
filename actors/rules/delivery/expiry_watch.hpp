// When the unsettled messages of a group expire, by a time of their own or by their queue's time to
// live. It ends with the leader. Pure. Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/arrival_times.hpp"
#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/schedule.hpp"

namespace waybill {

class expiry_runs;

/// The times of a message; none are set if it came without.
[[nodiscard]] message_times find_times(const timed_messages& all, message_offset offset);

/// A message is *overdue* from its expiry until it is settled, whatever its state.
class expiry_watch {
public:
  /// Both outlive this.
  expiry_watch(const timed_messages& timed, const arrival_times& arrivals)
      : timed_{&timed}, arrivals_{&arrivals} {}

  /// Does nothing if the message does not expire.
  void watch(message_offset offset, const message_times& times, const moment& now);
  /// Messages from here on are no longer settled, so their runs are due again.
  void rewind(message_offset first) noexcept { cursor_ = std::min(cursor_, first); }
  /// These are settled.
  void forget(offset_range range) {
    expiring_.remove(range);
    overdue_.remove(range);
  }

  /// The next message that has become overdue by its own time.
  [[nodiscard]] std::optional<message_offset> take_due(const moment& now);
  /// The messages that have become overdue by their queue's time to live.
  [[nodiscard]] offset_set take_due(const group& g, const expiry_runs& runs, const moment& now);
  [[nodiscard]] const offset_set& overdue() const noexcept { return overdue_; }
  /// When the next message and the next run are due, on the steady clock.
  [[nodiscard]] std::optional<milliseconds> next_message() const { return expiring_.next(); }
  [[nodiscard]] std::optional<milliseconds> next_run() const noexcept { return next_run_; }

private:
  friend class dispatch_checker;
  const timed_messages* timed_;
  const arrival_times* arrivals_;
  schedule expiring_;
  offset_set overdue_;
  message_offset cursor_; ///< earlier messages of runs are settled or overdue
  std::optional<milliseconds> next_run_;
};

} // namespace waybill
