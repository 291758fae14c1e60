// Lists the messages that need a verdict, and finds it.
#include "actors/rules/delivery/filter_verdicts.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

message_offset filter_verdicts::end() const {
  if (!filter_.empty())
    return {UINT64_MAX};
  return has_leases_ ? *horizon_ : message_offset{};
}

void filter_verdicts::restart(const group& g, message_offset next) {
  filter_ = g.policy().filter;
  has_leases_ = g.policy().kind == group_kind::leases;
  unexamined_ = {};
  ahead_ = {};
  listed_end_ = {};
  is_due_ = g.floor() < end();
  list_arrivals(g, next);
}

void filter_verdicts::list_arrivals(const group& g, message_offset next) {
  if (is_in_use())
    for (const auto& range : g.settled().outside({std::exchange(listed_end_, next), next}))
      list(range);
}

void filter_verdicts::list(offset_range range) {
  if (!is_in_use())
    return;
  range.end = std::min({range.end, listed_end_, end()});
  for (const auto& decided : transactions_->undecided_offsets().outside(range))
    unexamined_.add(decided);
}

std::optional<filter_verdict> filter_verdicts::verdict_of(const group& g, const examination& with,
                                                          message_offset offset) const {
  const auto redrive = std::ranges::upper_bound(
      with.addressed, offset, {}, [](const addressed_range& each) { return each.offsets.end; });
  const bool is_redriven = redrive != with.addressed.end() && redrive->offsets.first <= offset;
  if (is_redriven || g.attempts().contains(offset) || filter_.empty())
    return filter_verdict{};
  return with.look(g.name(), filter_, offset);
}

bool filter_verdicts::stops_delivery(const group& g, message_offset offset) {
  if (!needs_verdict(offset) || g.attempts().contains(offset))
    return false;
  is_awaited_ = true;
  is_due_ = !is_stalled_;
  return true;
}

} // namespace waybill
