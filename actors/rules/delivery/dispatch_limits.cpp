// Messages that leave a group without a delivery: those beyond its length limit, and those whose
// queue's time to live has run out. Both wait for their burial. See dispatch.hpp.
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

} // namespace

/// The unsettled messages that are neither out nor about to be buried.
offset_set dispatch::waiting_in(const group& g, offset_range range) const {
  offset_set waiting{g.settled().outside(range)};
  if (waiting.empty())
    return waiting;
  for (const auto& ranges : {out_ranges(), burials_.waiting().inside(range)})
    for (const auto& each : ranges)
      waiting.remove(each);
  return waiting;
}

void dispatch::bury_loaded(const group& g, gathering& out, const moment& now,
                           const message_lookup& look, std::set<message_offset>& wanted) {
  while (!burials_.waiting().empty() && settling_.count() < loaded_burials_max) {
    const auto offset = burials_.waiting().first();
    if (filter_.needs_verdict(offset))
      return;
    const auto facts = look(offset, wants_key::no);
    if (!facts)
      return void(wanted.insert(offset));
    bury_first(g, out, now, facts->bytes);
  }
}

// ---- A queue's time to live ---------------------------------------------------------------------

void dispatch::expire_in_order(const group& g, const expiry_runs& runs, const moment& now) {
  if (!begun_ || (runs.size() == 0 && !expiry_.next_run()))
    return;
  for (const auto& range : expiry_.take_due(g, runs, now).ranges()) {
    for (auto at = reserved_.lower_bound(range.first);
         at != reserved_.end() && at->first < range.end;)
      expire(g, (at++)->first);
    for (const auto& each : waiting_in(g, range).ranges())
      for (const auto& decided : undecided().outside(each))
        reject(decided, message_state::to_bury);
  }
}

// ---- Length limits ------------------------------------------------------------------------------

group_length dispatch::backlog(const group& g, message_offset next, const body_sizes& sizes) const {
  group_length found;
  found.messages = g.unsettled(next) - out_count() - burials_.waiting().count();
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
    drop(each);
}

void dispatch::drop(offset_range range) {
  reject(range, message_state::to_bury);
  burials_.note_overflow(range);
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

/// A consumer has room, and its next message waits only for a read, a verdict or a commit.
bool dispatch::is_about_to_deliver() const {
  return !open_.empty() && (lacks_message_ || filter_.is_awaited() || awaits_earlier_ ||
                            (!ordered_ && has_retries()));
}

std::uint64_t dispatch::drop_oldest(const group& g, message_offset next, const body_sizes& sizes) {
  const auto length_max = g.policy().max_length.value_or(UINT64_MAX);
  const auto bytes_max = g.policy().max_bytes.value_or(UINT64_MAX);
  const offset_range open{std::min(g.floor(), next), next};
  if (!begun_ || pauses_ > 0 || is_switching(g) || is_about_to_deliver() ||
      (g.unsettled(next) - out_count() - burials_.waiting().count() <= length_max &&
       sizes.bytes(open) <= bytes_max))
    return 0;
  // No message makes way for one that may yet be rolled back or filtered.
  filter_.list_arrivals(g, next);
  auto waiting = waiting_in(g, open);
  for (const auto& ranges : {undecided().ranges(), filter_.unexamined().ranges()})
    for (const auto& each : ranges)
      waiting.remove(each);
  remove_first(waiting, prefetch_left());
  const auto excess = overflow_.excess(g.policy(), std::move(waiting), sizes);
  for (const auto& range : excess.ranges())
    drop(range);
  return excess.count();
}

} // namespace waybill
