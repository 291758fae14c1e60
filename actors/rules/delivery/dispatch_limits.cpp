// Messages that leave a group without a delivery: those beyond its length limit, and those whose
// queue's time to live has run out. Both wait in `expired_` for their burial. See dispatch.hpp.
#include "actors/rules/delivery/body_sizes.hpp"
#include "actors/rules/delivery/dispatch.hpp"
#include "actors/rules/delivery/expiry_runs.hpp"

#include <algorithm>

namespace waybill {

namespace {

/// `bury_loaded` stops while so many messages are in proposals.
constexpr std::uint64_t loaded_burials_max = 2'000;
/// Of one consumer. One without a prefetch count would otherwise switch the limit off.
constexpr std::uint64_t prefetch_left_max = 1'000;

void remove_first(offset_set& from, std::uint64_t count) {
  while (count > 0 && !from.empty()) {
    const auto first = from.first();
    const auto run = std::min(count, from.first_outside(first).value - first.value);
    count -= from.remove({first, message_offset{first.value + run}});
  }
}

std::uint64_t body_bytes_in(const offset_set& messages, const body_sizes& sizes) {
  std::uint64_t bytes = 0;
  for (const auto& range : messages.ranges())
    bytes += sizes.bytes(range);
  return bytes;
}

} // namespace

/// The unsettled messages that are neither out nor about to be buried.
offset_set dispatch::waiting_in(const group& g, offset_range range) const {
  offset_set waiting{g.settled().outside(range)};
  if (waiting.empty())
    return waiting;
  for (const auto& ranges : {out_ranges(), expired_.inside(range)})
    for (const auto& each : ranges)
      waiting.remove(each);
  return waiting;
}

/// @pre the messages are `waiting_in` the group, and not undecided
void dispatch::withdraw(const group& g, offset_range range) {
  reject(range);
  for (auto at = g.attempts().lower_bound(range.first);
       at != g.attempts().end() && at->first < range.end; ++at)
    forget_waiting(at->first);
  expired_.add(range);
}

void dispatch::bury_loaded(const group& g, gathering& out, const moment& now,
                           const message_lookup& look, std::set<message_offset>& wanted) {
  while (!expired_.empty() && settling_.count() < loaded_burials_max) {
    const auto offset = expired_.first();
    if (needs_verdict(offset))
      return;
    const auto facts = look(offset, wants_key::no);
    if (!facts)
      return void(wanted.insert(offset));
    bury_first(g, out, now, facts->bytes);
  }
}

// ---- A queue's time to live ---------------------------------------------------------------------

void dispatch::expire_in_order(const group& g, const expiry_runs& runs, const moment& now) {
  expiry_due_.reset();
  if (!begun_ || runs.size() == 0)
    return;
  offset_set due;
  while (const auto next = runs.from(g.settled().first_outside(expiry_cursor_))) {
    offset_range rest{std::max(next->offsets.first, expiry_cursor_), next->offsets.end};
    if (const auto first = g.settled().first_outside(rest.first);
        next->expires > now.clock() && first < rest.end) {
      if (const auto wait = arrivals_->until(first, next->expires, next->time_to_live, now);
          wait.count() > 0) {
        expiry_due_ = now.steady + wait;
        break;
      }
      // While the log's time stands still, a run has messages of all ages.
      rest.end = std::min(rest.end, arrivals_->older_than(next->time_to_live, now.steady));
    }
    for (const auto& open : g.settled().outside(rest))
      due.add(open);
    expiry_cursor_ = rest.end;
  }
  for (const auto& range : due.ranges()) {
    overdue_.add(range);
    for (auto at = reserved_.lower_bound(range.first);
         at != reserved_.end() && at->first < range.end;)
      expire(g, (at++)->first);
    for (const auto& each : waiting_in(g, range).ranges())
      for (const auto& decided : undecided().outside(each))
        withdraw(g, decided);
  }
}

// ---- Length limits ------------------------------------------------------------------------------

group_length dispatch::backlog(const group& g, message_offset next, const body_sizes& sizes) const {
  group_length found;
  found.messages = g.unsettled(next) - out_count() - expired_.count();
  const auto prefetch = prefetch_left();
  const auto prefetched = std::min(found.messages, prefetch);
  if (found.messages == 0 && !ordered_ && pauses_ == 0)
    for (const auto who : open_)
      found.credit += consumers_.at(who).room();
  found.credit = std::max(found.credit, prefetch - prefetched);
  found.messages -= prefetched;
  if (g.policy().max_bytes && found.messages > 0) {
    auto waiting = waiting_in(g, {g.floor(), next});
    remove_first(waiting, prefetched);
    found.bytes = body_bytes_in(waiting, sizes);
  }
  return found;
}

void dispatch::overflow(const group& g, offset_range range) {
  if (!begun_)
    return;
  for (const auto& each : waiting_in(g, range).ranges())
    drop(g, each);
}

void dispatch::drop(const group& g, offset_range range) {
  withdraw(g, range);
  overflowed_.add(range);
}

/// The messages that consumers would have by now, if it were not for their credit in bytes. That is
/// the size of a buffer, so these count as held.
std::uint64_t dispatch::prefetch_left() const {
  std::uint64_t left = 0;
  if (ordered_)
    return left;
  for (const auto& [who, c] : consumers_)
    if (c.credit_bytes > 0 && (lacks_bytes_ || c.bytes >= c.credit_bytes) &&
        !silent_.contains(who) && !is_passive(who))
      left += std::min(c.room(), prefetch_left_max);
  return left;
}

/// Takes out what an earlier leader may have delivered. Nobody knows which of it consumers held, so
/// it counts only against a limit that is lower than that leader's, and not while they may hold it.
offset_set dispatch::take_inherited(const group& g, offset_set& waiting) const {
  if (!inherited_leases_end_ &&
      (g.policy().max_length.value_or(UINT64_MAX) < inherited_length_max_ ||
       g.policy().max_bytes.value_or(UINT64_MAX) < inherited_bytes_max_))
    return {};
  const offset_range earlier{message_offset{}, inherited_end_};
  offset_set inherited{waiting.inside(earlier)};
  waiting.remove(earlier);
  return inherited;
}

/// A consumer has room, and its next message waits only for a read, a verdict or a commit.
bool dispatch::is_about_to_deliver() const {
  return !open_.empty() &&
         (lacks_message_ || awaits_verdict_ || awaits_earlier_ || (!ordered_ && has_retries()));
}

std::uint64_t dispatch::drop_oldest(const group& g, message_offset next, const body_sizes& sizes) {
  const auto length_max = g.policy().max_length.value_or(UINT64_MAX);
  const auto bytes_max = g.policy().max_bytes.value_or(UINT64_MAX);
  const offset_range open{std::min(g.floor(), next), next};
  if (!begun_ || pauses_ > 0 || is_switching(g) || is_about_to_deliver() ||
      (g.unsettled(next) - out_count() - expired_.count() <= length_max &&
       sizes.bytes(open) <= bytes_max))
    return 0;
  // No message makes way for one that may yet be rolled back or filtered.
  list_arrivals(g, next);
  auto waiting = waiting_in(g, open);
  for (const auto& ranges : {undecided().ranges(), unexamined_.ranges()})
    for (const auto& each : ranges)
      waiting.remove(each);
  remove_first(waiting, prefetch_left());
  const auto inherited = take_inherited(g, waiting);
  auto length = waiting.count();
  auto bytes = g.policy().max_bytes ? body_bytes_in(waiting, sizes) : 0;
  for (const auto& range : waiting.ranges()) {
    offset_range oldest{range.first, range.first};
    for (; oldest.end < range.end && (length > length_max || bytes > bytes_max); --length) {
      bytes -= std::min(bytes, sizes.bytes(just(oldest.end)));
      oldest.end = after(oldest.end);
    }
    if (oldest.first == oldest.end)
      break;
    drop(g, oldest);
  }
  const auto dropped = waiting.count() - length;
  awaits_inherited_leases_ = !inherited.empty();
  // Once newer messages fill the limit by themselves, the earlier leader would have kept none.
  if (inherited_leases_end_ || (dropped == 0 && length < length_max))
    return dropped;
  for (const auto& range : inherited.ranges())
    drop(g, range);
  return dropped + inherited.count();
}

} // namespace waybill
