// Finds the messages whose time has run out.
#include "actors/rules/delivery/expiry_watch.hpp"

#include "actors/rules/delivery/expiry_runs.hpp"

namespace waybill {

message_times find_times(const timed_messages& all, message_offset offset) {
  const auto found = all.find(offset);
  return found == all.end() ? message_times{} : found->second;
}

void expiry_watch::watch(message_offset offset, const message_times& times, const moment& now) {
  if (times.expires != wall_time{})
    expiring_.add(offset, now.steady + arrivals_->until_expiry(offset, times, now));
}

std::optional<message_offset> expiry_watch::take_due(const moment& now) {
  while (const auto offset = expiring_.take_due(now.steady)) {
    // The wall clock may have been set back since the wait began.
    const auto times = find_times(*timed_, *offset);
    if (times.expires == wall_time{} || arrivals_->until_expiry(*offset, times, now).count() <= 0) {
      overdue_.add(just(*offset));
      return offset;
    }
    watch(*offset, times, now);
  }
  return std::nullopt;
}

offset_set expiry_watch::take_due(const group& g, const expiry_runs& runs, const moment& now) {
  next_run_.reset();
  offset_set due;
  while (const auto next = runs.from(g.settled().first_outside(cursor_))) {
    offset_range rest{std::max(next->offsets.first, cursor_), next->offsets.end};
    if (const auto first = g.settled().first_outside(rest.first);
        next->expires > now.clock() && first < rest.end) {
      if (const auto wait = arrivals_->until(first, next->expires, next->time_to_live, now);
          wait.count() > 0) {
        next_run_ = now.steady + wait;
        break;
      }
      // While the log's time stands still, a run has messages of all ages.
      rest.end = std::min(rest.end, arrivals_->older_than(next->time_to_live, now.steady));
    }
    for (const auto& open : g.settled().outside(rest))
      due.add(open);
    cursor_ = rest.end;
  }
  overdue_.unite(due);
  return due;
}

} // namespace waybill
