// What the verdicts of a group's filter do to its messages. See filter_verdicts.hpp.
#include "actors/rules/delivery/dispatch.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

void dispatch::policy_changed(const group& g, message_offset next) {
  recheck_ = true;
  if (begun_ && !filter_.follows(g.policy()))
    restart_filter(g, next);
  if (begun_ && priorities_ != g.policy().priorities)
    restart_ranking(g);
}

/// Messages that are out or rejected keep their verdict.
void dispatch::restart_filter(const group& g, message_offset next) {
  filter_.restart(g, next);
  if (filter_.unexamined().empty())
    return;
  for (const auto& ranges : {out_ranges(), rejected_.ranges()})
    for (const auto& range : ranges)
      filter_.note_examined(range);
}

std::size_t dispatch::examine(const group& g, gathering& out, const examination& with,
                              std::size_t most, std::set<message_offset>& wanted) {
  filter_.begin_examining();
  if (!filter_.is_in_use() || pauses_ > 0 || is_switching(g))
    return 0;
  filter_.list_arrivals(g, with.next);
  filter_.note_cursor(cursor_);
  const auto& unexamined = filter_.unexamined();
  // Filtered messages move the end of the settled ones, at which a held-back group has to stop.
  // A length limit counts the messages that match, and so bounds them itself.
  const bool is_limited = g.policy().max_length || g.policy().max_bytes;
  const auto ahead_max = held_back(g) ? 1 : is_limited ? UINT64_MAX : limits_.filter_ahead_max;
  std::size_t examined = 0;
  while (examined < most) {
    auto range = expired_unexamined();
    const bool is_in_turn = range.first == range.end;
    if (is_in_turn) {
      if (unexamined.empty())
        break;
      const auto first = unexamined.first();
      if (filter_.ahead().count() >= ahead_max && first >= filter_.ahead().end())
        break;
      // After a seek back `ahead_max` bounds nothing, and each gap would become a settled range.
      if (filter_.may_be_compacted(first) && !is_limited && !filter_.is_awaited() &&
          priorities_ == 0 &&
          g.settled_ranges() + rejected_.range_count() > limits_.filter_ahead_max)
        break;
      range = {first, std::min(unexamined.first_outside(first),
                               message_offset{first.value + (most - examined)})};
    }
    if (filter_.may_be_compacted(range.first) && pass_gap(g, out, with, range.first)) {
      ++examined;
      continue;
    }
    const auto end = examine_range(g, out, with, range, wanted);
    examined += end.value - range.first.value;
    filter_.note_examined({range.first, end});
    if (filter_.is_stalled())
      break;
    if (const message_offset last{end.value - 1};
        is_in_turn && last >= cursor_ && !rejected_.contains(last))
      filter_.note_ahead(last);
  }
  return examined;
}

/// Settles the offsets from `first` on that have no message. @returns false: none is known
bool dispatch::pass_gap(const group& g, gathering& out, const examination& with,
                        message_offset first) {
  const offset_range gap{first, std::min(with.gap_end(first).value_or(first),
                                         filter_.unexamined().first_outside(first))};
  if (gap.first == gap.end)
    return false;
  filter_.note_examined(gap);
  reject(gap, message_state::settling);
  out.pass_compacted(g.name(), gap);
  return true;
}

/// Burials do not wait for a filter that has stopped far before them. Empty: there is none.
offset_range dispatch::expired_unexamined() const {
  auto offset = burials_.waiting().first_inside({});
  for (std::size_t seen = 0; offset && seen < bury_most; ++seen) {
    if (filter_.unexamined().contains(*offset))
      return just(*offset);
    offset = burials_.waiting().first_inside(after(*offset));
  }
  return {};
}

/// Stops after the first message that is not filtered. @returns the end of what has a verdict
message_offset dispatch::examine_range(const group& g, gathering& out, const examination& with,
                                       offset_range range, std::set<message_offset>& wanted) {
  auto offset = range.first;
  std::optional<filter_verdict> verdict;
  for (; offset < range.end; offset = after(offset)) {
    const auto stored = filter_.may_be_compacted(offset) ? with.gap_end(offset) : offset;
    if (stored > offset)
      range.end = offset; // `pass_gap` goes on
    if (stored != offset)
      verdict.reset();
    else if (in_transaction_.contains(offset))
      verdict = filter_verdict{};
    else
      verdict = filter_.verdict_of(g, with, offset);
    if (!verdict || verdict->outcome != filter_outcome::filtered)
      break;
  }
  if (const offset_range filtered{range.first, offset}; filtered.first < filtered.end) {
    reject(filtered, message_state::settling);
    out.filter(g.name(), filtered);
  }
  if (offset == range.end)
    return offset;
  if (!verdict)
    wanted.insert(offset);
  const bool is_invalid = verdict && verdict->outcome == filter_outcome::invalid;
  // Burials may be postponed for long. An expired message goes on, because they wait for it.
  const bool has_no_room = is_invalid && burials_.invalid_count() >= limits_.filter_ahead_max &&
                           !burials_.waiting().contains(offset);
  if (!verdict || has_no_room) {
    filter_.stall();
    return offset;
  }
  if (is_invalid) {
    reject(just(offset), message_state::to_bury);
    burials_.note_invalid(offset, cut_reason(std::move(verdict->reason), limits_.reason_bytes_max));
  }
  return after(offset);
}

/// The first message from `from` on that is neither settled nor rejected.
message_offset dispatch::first_open(const group& g, message_offset from) const {
  from = g.settled().first_outside(from);
  while (rejected_.contains(from))
    from = g.settled().first_outside(rejected_.first_outside(from));
  return from;
}

} // namespace waybill
