// A group's clock: leases that run out, what waits for its time, what expires; and messages that
// come with times, or again. See dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

#include <algorithm>
#include <utility>

namespace waybill {
namespace {

message_times find_times(const timed_messages& all, message_offset offset) {
  const auto found = all.find(offset);
  return found == all.end() ? message_times{} : found->second;
}

} // namespace

// ---- time ---------------------------------------------------------------------------------------

void dispatch::tick(const group& g, gathering& out, const moment& now, spread random) {
  end_leases(g, out, now, random);
  // The wall clock may have been set back since these waits began.
  while (const auto offset = expiring_.take_due(now.steady)) {
    const auto times = find_times(*timed_, *offset);
    if (times.expires != wall_time{} && arrivals_->until_expiry(*offset, times, now).count() > 0)
      watch_expiry(*offset, times, now);
    else
      expire(g, *offset);
  }
  while (const auto offset = delayed_.take_due(now.steady)) {
    if (g.attempts().contains(*offset))
      ready_to_start(g, *offset);
    else if (const auto wait = arrivals_->until_due(*offset, find_times(*timed_, *offset), now);
             wait.count() > 0)
      delayed_.add(*offset, now.steady + wait);
    else
      ready_at_first(*offset);
  }
  end_probations(now);
  if (ranking_deadline_ && *ranking_deadline_ <= now.steady)
    ranking_deadline_.reset();
  if (inherited_leases_end_ && *inherited_leases_end_ <= now.steady)
    inherited_leases_end_.reset();
}

std::optional<milliseconds> dispatch::next_tick() const {
  if (is_filter_due_)
    return milliseconds{0};
  std::optional<milliseconds> next;
  if (!deadlines_.empty())
    next = std::get<0>(*deadlines_.begin());
  for (const auto& other :
       {delayed_.next(), expiring_.next(), next_probation_end(), expiry_due_, ranking_deadline_,
        awaits_inherited_leases_ ? inherited_leases_end_ : std::nullopt})
    if (other && (!next || *other < *next))
      next = other;
  return next;
}

/// For its first delivery. In an ordered group others of its key may wait behind it, and it must
/// not wait for what holds the group back.
void dispatch::ready_at_first(message_offset offset) {
  (ordered_ && keys_.turn_of(offset) ? returned_ : come_).add(just(offset));
}

// ---- what expires -------------------------------------------------------------------------------

void dispatch::watch_expiry(message_offset offset, const message_times& times, const moment& now) {
  if (times.expires != wall_time{})
    expiring_.add(offset, now.steady + arrivals_->until_expiry(offset, times, now));
}

/// What nobody has is buried now; what is out, when it comes back unacknowledged.
void dispatch::expire(const group& g, message_offset offset) {
  const auto one = just(offset);
  overdue_.add(one);
  if (undecided().contains(offset) || settling_.contains(offset))
    return;
  if (forget_waiting(offset) || is_placed_by_key(g, offset))
    expired_.add(one);
}

/// A few each time: acknowledgements of others go between.
void dispatch::bury_waiting(const group& g, gathering& out, const moment& now) {
  for (std::size_t buried = 0;
       buried < bury_most && !expired_.empty() && !needs_verdict(expired_.first()); ++buried)
    bury_first(g, out, now, size_unknown);
}

void dispatch::bury_first(const group& g, gathering& out, const moment& now, std::uint64_t bytes) {
  const auto offset = expired_.first();
  expired_.remove(just(offset));
  const auto found = g.attempts().find(offset);
  auto state = found == g.attempts().end() ? attempts_state{} : found->second;
  if (const auto invalid = invalid_.find(offset); invalid != invalid_.end()) {
    state.why = failed_because::filter;
    state.reason = invalid->second;
  } else if (overflowed_.remove(just(offset)) > 0) {
    state.why = failed_because::overflow;
  } else if (!given_up_.contains(offset)) {
    state.why = failed_because::expired;
  }
  give_up(g, out, offset, state, now, bytes);
}

void dispatch::postpone_burials(const group& g, group_changes& proposed) {
  for (auto& letter : std::exchange(proposed.dead, {})) {
    const auto one = just(letter.offset);
    if (!settling_.contains(letter.offset))
      continue; // something else has settled it meanwhile
    if (letter.why != failed_because::expired)
      given_up_.add(one);
    if (letter.why == failed_because::overflow)
      overflowed_.add(one);
    const auto known = g.attempts().find(letter.offset);
    if (letter.attempts > (known == g.attempts().end() ? 0 : known->second.failed)) {
      proposed.failed.push_back({.offset = letter.offset,
                                 .attempt = letter.attempts,
                                 .why = letter.why,
                                 .reason = std::move(letter.reason),
                                 .consumer = std::move(letter.consumer),
                                 .first_delivered = letter.first_delivered,
                                 .not_before = letter.died});
      continue; // `failed` places it once that is committed
    }
    settling_.remove(one);
    expired_.add(one);
  }
}

// ---- what comes --------------------------------------------------------------------------------

void dispatch::arrived(const group& g, message_offset offset, const moment& now) {
  if (!begun_ || g.settled().contains(offset))
    return;
  watch_expiry(offset, timed_->at(offset), now);
  place(g, offset, now);
}

void dispatch::reopened(const group& g, offset_range range, const moment& now) {
  if (!begun_)
    return; // a leader that begins finds them
  seen_.add(range);
  expiry_cursor_ = std::min(expiry_cursor_, range.first);
  list_unexamined(range);
  come_.add({range.first, std::min(range.end, std::max(range.first, cursor_))});
  if (!ordered_) // else they take their turn, to hold up their keys
    for (const auto& waiting : undecided().inside(range))
      come_.remove(waiting);
  for (auto at = timed_->lower_bound(range.first); at != timed_->end() && at->first < range.end;
       ++at) {
    come_.remove(just(at->first));
    watch_expiry(at->first, at->second, now);
    place(g, at->first, now);
  }
}

} // namespace waybill
