// What committed settlements and attempts change in the leader's half of a group. See dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

namespace waybill {

void dispatch::settled(offset_range range) {
  if (!begun_)
    return;
  expiring_.remove(range);
  overdue_.remove(range);
  given_up_.remove(range);
  overflowed_.remove(range);
  seen_.remove(range);
  solitary_.remove(range);
  in_transaction_.remove(range);
  forget_verdicts(range);
  end_requeuing(range);
  if (ordered_)
    settle_keys(range);
  if (settling_.remove(range) == range.end.value - range.first.value)
    return; // the common case: this leader proposed it, so it was in no other place
  for (auto* const waiting : {&returned_, &come_, &to_start_, &suspects_, &expired_})
    waiting->remove(range);
  ranked_.remove(range);
  ranked_retries_.remove(range);
  delayed_.remove(range);
  for (auto at = reserved_.lower_bound(range.first);
       at != reserved_.end() && at->first < range.end;)
    forget_waiting((at++)->first);
  for (auto at = starting_.lower_bound(range.first); at != starting_.end() && at->first < range.end;
       at = starting_.erase(at)) {
    if (at->second) {
      auto& c = consumers_.at(*at->second);
      --c.reserved;
      refresh(*at->second, c);
    }
  }
  end_leases(range);
}

void dispatch::started(const group& g, message_offset offset, const moment& now) {
  if (!begun_ || g.settled().contains(offset))
    return;
  const auto found = starting_.find(offset);
  if (found == starting_.end()) { // another leader's
    if (is_out(offset) || reserved_.contains(offset))
      return;
    forget_waiting(offset);
    place(g, offset, now);
    return;
  }
  const auto meant_for = found->second;
  starting_.erase(found);
  const auto& state = g.attempts().at(offset);
  if (meant_for && state.started > state.failed && !overdue_.contains(offset)) {
    reserved_.emplace(offset, *meant_for);
    return;
  }
  if (meant_for) {
    auto& c = consumers_.at(*meant_for);
    --c.reserved;
    refresh(*meant_for, c);
  }
  place(g, offset, now);
}

void dispatch::failed(const group& g, message_offset offset, origin from, const moment& now) {
  if (!begun_ || g.settled().contains(offset))
    return;
  end_requeuing(just(offset));
  const bool proposed_here = from == origin::own_proposal && settling_.remove(just(offset)) > 0;
  if (!proposed_here) {
    if (is_out(offset))
      return; // what this leader has out, or proposed, goes on
    forget_waiting(offset);
  }
  in_transaction_.remove(just(offset));
  place(g, offset, now);
}

} // namespace waybill
