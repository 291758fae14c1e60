// A group's clock: leases that run out, what waits for its time, what expires; and messages that
// come with times, or again. See dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

// ---- time ---------------------------------------------------------------------------------------

void dispatch::tick(const group& g, gathering& out, const moment& now, spread random) {
  end_leases(g, out, now, random);
  while (const auto offset = expiry_.take_due(now))
    expire(g, *offset);
  while (const auto offset = delayed_.take_due(now.steady)) {
    const auto failed = g.attempts().find(*offset);
    move(just(*offset), message_state::none,
         failed != g.attempts().end() ? destination{retry_state(g, failed->second)}
                                      : by_time(*offset, find_times(*timed_, *offset), now));
  }
  end_probations(now);
  if (ranking_deadline_ && *ranking_deadline_ <= now.steady)
    ranking_deadline_.reset();
  overflow_.tick(now);
}

std::optional<milliseconds> dispatch::next_tick() const {
  if (filter_.is_due())
    return milliseconds{0};
  std::optional<milliseconds> next;
  if (!deadlines_.empty())
    next = std::get<0>(*deadlines_.begin());
  for (const auto& other : {delayed_.next(), expiry_.next_message(), expiry_.next_run(),
                            suspects_.next_tick(), ranking_deadline_, overflow_.next_tick()})
    if (other && (!next || *other < *next))
      next = other;
  return next;
}

// ---- what expires -------------------------------------------------------------------------------

/// What nobody has is buried now; what is out, when it comes back unacknowledged.
void dispatch::expire(const group& g, message_offset offset) {
  if (undecided().contains(offset) || is_leaving(offset))
    return;
  if (move(just(offset), message_state::any_waiting, {}) > 0 || is_placed_by_key(g, offset))
    move(just(offset), message_state::none, {message_state::to_bury});
}

/// A few each time: acknowledgements of others go between.
void dispatch::bury_waiting(const group& g, gathering& out, const moment& now) {
  const auto& to_bury = burials_.waiting();
  for (std::size_t buried = 0;
       buried < bury_most && !to_bury.empty() && !filter_.needs_verdict(to_bury.first()); ++buried)
    bury_first(g, out, now, size_unknown);
}

void dispatch::bury_first(const group& g, gathering& out, const moment& now, std::uint64_t bytes) {
  const auto offset = burials_.waiting().first();
  give_up(g, out, offset, burials_.record_of(g, offset), now, bytes);
}

void dispatch::postpone_burials(const group& g, group_changes& proposed) {
  for (auto& letter : std::exchange(proposed.dead, {})) {
    if (!settling_.contains(letter.offset))
      continue; // something else has settled it meanwhile
    burials_.note_postponed(letter);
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
    move(just(letter.offset), message_state::settling, {message_state::to_bury});
  }
}

// ---- what comes --------------------------------------------------------------------------------

void dispatch::arrived(const group& g, message_offset offset, const moment& now) {
  if (!begun_ || g.settled().contains(offset))
    return;
  expiry_.watch(offset, timed_->at(offset), now);
  place(g, offset, now);
}

void dispatch::reopened(const group& g, offset_range range, const moment& now) {
  if (!begun_)
    return; // a leader that begins finds them
  seen_.add(range);
  expiry_.rewind(range.first);
  filter_.list(range);
  move({range.first, std::clamp(cursor_, range.first, range.end)}, message_state::none,
       {message_state::due});
  if (!ordered_) // else they take their turn, to hold up their keys
    for (const auto& waiting : undecided().inside(range))
      move(waiting, message_state::due, {});
  for (auto at = timed_->lower_bound(range.first); at != timed_->end() && at->first < range.end;
       ++at) {
    move(just(at->first), message_state::due, {});
    expiry_.watch(at->first, at->second, now);
    place(g, at->first, now);
  }
}

} // namespace waybill
