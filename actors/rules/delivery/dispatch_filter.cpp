// A group's filter, and prepared messages: what must happen before a first delivery. See
// dispatch.hpp.
//
// Examination does not move a message that matches. It only takes it out of `unexamined_`, at whose
// members deliveries and burials stop. Undecided messages are examined after their commit, or one
// that is rolled back could become a dead letter.
// Offsets below compaction's horizon are examined even without a filter, to settle the gaps.
#include "actors/rules/delivery/dispatch.hpp"

#include <algorithm>
#include <utility>

namespace waybill {
// ---- what needs a verdict -----------------------------------------------------------------------

void dispatch::policy_changed(const group& g, message_offset next) {
  recheck_ = true;
  if (begun_ &&
      (filter_ != g.policy().filter || has_leases_ != (g.policy().kind == group_kind::leases)))
    restart_filter(g, next);
  if (begun_ && priorities_ != g.policy().priorities)
    restart_ranking(g);
}

message_offset dispatch::verdicts_end() const {
  if (!filter_.empty())
    return {UINT64_MAX};
  return has_leases_ ? *horizon_ : message_offset{};
}

/// Messages that are out or rejected keep their verdict.
void dispatch::restart_filter(const group& g, message_offset next) {
  filter_ = g.policy().filter;
  has_leases_ = g.policy().kind == group_kind::leases;
  unexamined_ = {};
  ahead_ = {};
  listed_end_ = {};
  is_filter_due_ = g.floor() < verdicts_end();
  list_arrivals(g, next);
  if (unexamined_.empty())
    return;
  for (const auto& ranges : {out_ranges(), rejected_.ranges()})
    for (const auto& range : ranges)
      unexamined_.remove(range);
}

void dispatch::list_arrivals(const group& g, message_offset next) {
  if (verdicts_end() == message_offset{})
    return;
  for (const auto& range : g.settled().outside({std::exchange(listed_end_, next), next}))
    list_unexamined(range);
}

/// @pre the messages are not settled
void dispatch::list_unexamined(offset_range range) {
  if (verdicts_end() == message_offset{})
    return;
  range.end = std::min({range.end, listed_end_, verdicts_end()});
  for (const auto& decided : undecided().outside(range))
    unexamined_.add(decided);
}

/// Whether a delivery has to stop at this message.
bool dispatch::stops_for_filter(const group& g, message_offset offset) {
  if (!needs_verdict(offset) || g.attempts().contains(offset))
    return false;
  awaits_verdict_ = true;
  is_filter_due_ = !is_filter_stalled_;
  return true;
}

std::uint64_t dispatch::unexamined_count(message_offset next) const {
  return filter_.empty() ? 0 : unexamined_.count() + (next.value - listed_end_.value);
}

// ---- verdicts -----------------------------------------------------------------------------------

std::size_t dispatch::examine(const group& g, gathering& out, const examination& with,
                              std::size_t most, std::set<message_offset>& wanted) {
  is_filter_due_ = is_filter_stalled_ = false;
  if (verdicts_end() == message_offset{} || pauses_ > 0 || is_switching(g))
    return 0;
  list_arrivals(g, with.next);
  ahead_.remove({message_offset{}, cursor_});
  // Filtered messages move the end of the settled ones, at which a held-back group has to stop.
  // A length limit counts the messages that match, and so bounds them itself.
  const bool is_limited = g.policy().max_length || g.policy().max_bytes;
  const auto ahead_max = held_back(g) ? 1 : is_limited ? UINT64_MAX : limits_.filter_ahead_max;
  std::size_t examined = 0;
  while (examined < most) {
    auto range = expired_unexamined();
    const bool is_in_turn = range.first == range.end;
    if (is_in_turn) {
      if (unexamined_.empty())
        break;
      const auto first = unexamined_.first();
      if (ahead_.count() >= ahead_max && first >= ahead_.end())
        break;
      // After a seek back `ahead_` bounds nothing, and each gap would become a settled range.
      if (first < *horizon_ && !is_limited && !awaits_verdict_ && priorities_ == 0 &&
          g.settled_ranges() + rejected_.range_count() > limits_.filter_ahead_max)
        break;
      range = {first, std::min(unexamined_.first_outside(first),
                               message_offset{first.value + (most - examined)})};
    }
    if (range.first < *horizon_ && pass_gap(g, out, with, range.first)) {
      ++examined;
      continue;
    }
    const auto end = examine_range(g, out, with, range, wanted);
    examined += end.value - range.first.value;
    unexamined_.remove({range.first, end});
    if (is_filter_stalled_)
      break;
    if (const message_offset last{end.value - 1};
        is_in_turn && last >= cursor_ && !rejected_.contains(last))
      ahead_.add(just(last));
  }
  return examined;
}

/// Settles the offsets from `first` on that have no message. @returns false: none is known
bool dispatch::pass_gap(const group& g, gathering& out, const examination& with,
                        message_offset first) {
  const offset_range gap{
      first, std::min(with.gap_end(first).value_or(first), unexamined_.first_outside(first))};
  if (gap.first == gap.end)
    return false;
  for (auto* const place : {&unexamined_, &come_, &returned_, &expired_, &overflowed_})
    place->remove(gap);
  ranked_.remove(gap);
  rejected_.add(gap);
  settling_.add(gap);
  out.pass_compacted(g.name(), gap);
  return true;
}

/// Burials do not wait for a filter that has stopped far before them. Empty: there is none.
offset_range dispatch::expired_unexamined() const {
  auto offset = expired_.first_inside({});
  for (std::size_t seen = 0; offset && seen < bury_most; ++seen) {
    if (unexamined_.contains(*offset))
      return just(*offset);
    offset = expired_.first_inside(after(*offset));
  }
  return {};
}

/// Stops after the first message that is not filtered. @returns the end of what has a verdict
message_offset dispatch::examine_range(const group& g, gathering& out, const examination& with,
                                       offset_range range, std::set<message_offset>& wanted) {
  auto offset = range.first;
  std::optional<filter_verdict> verdict;
  for (; offset < range.end; offset = after(offset)) {
    const auto redrive = std::ranges::upper_bound(
        with.addressed, offset, {}, [](const addressed_range& each) { return each.offsets.end; });
    const bool is_redriven = redrive != with.addressed.end() && redrive->offsets.first <= offset;
    const bool was_delivered = g.attempts().contains(offset) || in_transaction_.contains(offset);
    const auto stored = offset < *horizon_ ? with.gap_end(offset) : offset;
    if (stored > offset)
      range.end = offset; // `pass_gap` goes on
    if (stored != offset)
      verdict.reset();
    else if (is_redriven || was_delivered || filter_.empty())
      verdict = filter_verdict{};
    else
      verdict = with.look(g.name(), filter_, offset);
    if (!verdict || verdict->outcome != filter_outcome::filtered)
      break;
  }
  if (const offset_range filtered{range.first, offset}; filtered.first < filtered.end) {
    reject(filtered);
    settling_.add(filtered);
    out.filter(g.name(), filtered);
  }
  if (offset == range.end)
    return offset;
  if (!verdict)
    wanted.insert(offset);
  const bool is_invalid = verdict && verdict->outcome == filter_outcome::invalid;
  // Burials may be postponed for long. An expired message goes on, because they wait for it.
  const bool has_no_room =
      is_invalid && invalid_.size() >= limits_.filter_ahead_max && !expired_.contains(offset);
  is_filter_stalled_ = !verdict || has_no_room;
  if (is_filter_stalled_)
    return offset;
  if (is_invalid) {
    reject(just(offset));
    expired_.add(just(offset));
    invalid_.emplace(offset, cut_reason(std::move(verdict->reason), limits_.reason_bytes_max));
  }
  return after(offset);
}

/// Takes the messages out of their places. Beyond the cursor only those with a time have one.
void dispatch::reject(offset_range range) {
  rejected_.add(range);
  expired_.remove(range);
  overflowed_.remove(range);
  for (auto offset = range.first; offset < std::min(range.end, cursor_); offset = after(offset))
    forget_waiting(offset);
  for (auto at = timed_->lower_bound(range.first); at != timed_->end() && at->first < range.end;
       ++at)
    forget_waiting(at->first);
}

void dispatch::forget_verdicts(offset_range range) {
  unexamined_.remove(range);
  ahead_.remove(range);
  if (rejected_.remove(range) > 0)
    invalid_.erase(invalid_.lower_bound(range.first), invalid_.lower_bound(range.end));
}

/// The first message from `from` on that is neither settled nor rejected.
message_offset dispatch::first_open(const group& g, message_offset from) const {
  from = g.settled().first_outside(from);
  while (rejected_.contains(from))
    from = g.settled().first_outside(rejected_.first_outside(from));
  return from;
}

} // namespace waybill
