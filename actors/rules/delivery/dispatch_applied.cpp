// What committed settlements and attempts change in the leader's half of a group. See dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

namespace waybill {

void dispatch::settled(offset_range range) {
  if (!begun_)
    return;
  seen_.remove(range);
  rejected_.remove(range);
  filter_.forget(range);
  expiry_.forget(range);
  burials_.forget(range);
  suspects_.forget(range);
  if (ordered_)
    keys_.settle(range);
  if (move(range, message_state::settling, {}) == range.end.value - range.first.value)
    return; // the common case: this leader proposed it
  move(range, message_state::any_waiting, {});
  move(range, message_state::starting, {});
  end_leases(range);
}

void dispatch::started(const group& g, message_offset offset, const moment& now) {
  if (!begun_ || g.settled().contains(offset))
    return;
  const auto found = starting_.find(offset);
  if (found == starting_.end()) { // another leader's
    if (!reserved_.contains(offset))
      place_anew(g, offset, now);
    return;
  }
  const auto meant_for = found->second;
  const auto& state = g.attempts().at(offset);
  if (meant_for && state.started > state.failed && !expiry_.overdue().contains(offset)) {
    move(just(offset), message_state::starting, {message_state::reserved, *meant_for});
    return;
  }
  move(just(offset), message_state::starting, {});
  place(g, offset, now);
}

void dispatch::failed(const group& g, message_offset offset, origin from, const moment& now) {
  if (!begun_ || g.settled().contains(offset))
    return;
  if (from == origin::own_proposal && move(just(offset), message_state::settling, {}) > 0)
    place(g, offset, now);
  else
    place_anew(g, offset, now);
}

/// Another leader's entry has changed its record. What this one has out, or proposed, goes on.
void dispatch::place_anew(const group& g, message_offset offset, const moment& now) {
  if (is_out(offset))
    return;
  move(just(offset), message_state::any_waiting, {});
  place(g, offset, now);
}

} // namespace waybill
