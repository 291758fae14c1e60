// A leader takes a group over from the committed state. See dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

#include "storage/model/assert.hpp"

namespace waybill {

void dispatch::begin(const group& g, gathering& out, const moment& now, spread random) {
  WAYBILL_ASSERT(!begun_);
  begun_ = true;
  recheck_ = false;
  cursor_ = g.floor();
  ordered_ = g.policy().ordered;
  overflow_.begin(g, inherited_end_, now);
  // A failover can keep a commit's acks, and lose the end of their part.
  for (const auto& held : transactions_->parts().held_in(g.name()).ranges())
    for (const auto& open : g.settled().outside(held)) {
      move(open, message_state::none, {message_state::settling});
      in_transaction_.add(open);
    }
  restart_filter(g, message_offset{});
  restart_ranking(g);
  if (priorities_ > 0) { // `rank` comes first in a turn, so it needs another one
    fall_behind(now);
    filter_.request_turn();
  }
  for (const auto& [offset, state] : g.attempts()) {
    if (in_transaction_.contains(offset))
      continue;
    if (state.started > state.failed)
      fail_recorded(g, out, offset, state, now, random);
    else if (is_last_attempt(g.policy(), state.failed))
      give_up(g, out, offset, state, now);
    else
      place(g, offset, now);
  }
  for (const auto& [offset, times] : *timed_) {
    if (g.settled().contains(offset))
      continue;
    expiry_.watch(offset, times, now);
    if (!g.attempts().contains(offset))
      place(g, offset, now);
  }
}

/// It was out with a leader that is no more. The last words about it are kept.
void dispatch::fail_recorded(const group& g, gathering& out, message_offset offset,
                             const attempts_state& state, const moment& now, spread& random) {
  if (is_last_attempt(g.policy(), state.started)) {
    attempts_state last = state;
    last.failed = state.started;
    last.why = failed_because::leader_changed;
    give_up(g, out, offset, last, now);
    return;
  }
  move(just(offset), message_state::none, {message_state::settling});
  if (retries_in_order(g.policy()))
    requeuing_.add(just(offset));
  out.fail(g.name(),
           {.offset = offset,
            .attempt = state.started,
            .why = failed_because::leader_changed,
            .reason = state.reason,
            .consumer = state.consumer,
            .first_delivered = state.first_delivered,
            .not_before = now.wall + delay_after(g.policy(), state.started, random.next())});
}

void dispatch::give_up(const group& g, gathering& out, message_offset offset,
                       const attempts_state& state, const moment& now, std::uint64_t bytes) {
  move(just(offset), message_state::any_waiting, {message_state::settling});
  out.bury(g.name(),
           {.offset = offset,
            .attempts = state.failed,
            .why = state.why,
            .reason = state.reason,
            .consumer = state.consumer,
            .first_delivered = state.first_delivered,
            .published = {},
            .died = now.wall,
            .message = {}},
           bytes);
}

} // namespace waybill
