// Which delivery times and expiries a partition's replicated state keeps, and for how long.
#include "actors/rules/delivery/groups_content.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill {

void groups_state::apply_times(const timed_messages& times, groups_listener* listener) {
  bool has_expiries = false;
  for (const auto& [offset, each] : times) {
    WAYBILL_ASSERT(offset < content_->next);
    if (content_->is_settled_for_good(offset)) // a start that lies ahead of the log
      continue;
    if (each.queue_ttl != milliseconds{0}) {
      content_->expiries.add(offset, each);
      has_expiries = true;
      continue;
    }
    content_->timed.emplace(offset, each);
    if (content_->is_settled_by_each_group(just(offset)))
      content_->dormant.add(just(offset));
    if (listener)
      listener->timed_arrived(offset);
  }
  if (listener && has_expiries)
    listener->expiries_arrived();
}

bool groups_state::content::is_settled_by_each_group(offset_range range) const {
  const auto covers = [range](const offset_set& settled) {
    return settled.first_outside(range.first) >= range.end;
  };
  if (groups.empty())
    return covers(settled_by_all);
  return std::ranges::all_of(groups,
                             [&](const auto& each) { return covers(each.second.settled()); });
}

/// Forgets the times of what no group gets any more. Those of messages that may return are kept
/// within a bound, since no limit refuses them: without its times a message is simply delivered.
void groups_state::content::forget_times(offset_range settled) {
  constexpr std::uint64_t dormant_max = 200'000;
  for (auto at = timed.lower_bound(settled.first); at != timed.end() && at->first < settled.end;) {
    const auto [offset, times] = *at;
    const bool waits_in_history = history.from() && times.not_before > last_stamp;
    if (is_settled_for_good(offset) && !waits_in_history && !trash.seekable().contains(offset) &&
        (times.not_before == wall_time{} || !trash.may_reopen(offset))) {
      dormant.remove(just(offset));
      at = timed.erase(at);
      continue;
    }
    if (is_settled_by_each_group(just(offset)))
      dormant.add(just(offset));
    ++at;
  }
  while (dormant.count() > dormant_max) {
    timed.erase(dormant.first());
    dormant.remove(just(dormant.first()));
  }
  const bool has_many_runs = expiries.size() > expiry_runs::exact_max;
  expiries.forget(settled, [&](offset_range run) {
    return has_many_runs ? is_settled_by_each_group(run) : is_settled_for_good(run);
  });
}

void groups_state::content::revive_times(offset_range needed) {
  if (dormant.remove(needed) > 0)
    ++revivals;
}

} // namespace waybill
