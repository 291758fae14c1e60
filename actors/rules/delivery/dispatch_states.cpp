// How a message changes its state, and which state its record gives it. See dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

// Both halves are part of `move`: a call would cost more than most of their cases.
[[gnu::always_inline]] inline std::uint64_t dispatch::exit_state(offset_range range,
                                                                 message_state from) {
  const auto free_room = [this, range](auto& attempts) {
    std::uint64_t ended = 0;
    for (auto at = attempts.lower_bound(range.first); at != attempts.end() && at->first < range.end;
         at = attempts.erase(at), ++ended)
      if (const std::optional<consumer_id> who = at->second) {
        auto& c = consumers_.at(*who);
        --c.reserved;
        refresh(*who, c);
      }
    return ended;
  };
  switch (from) {
  case message_state::ranked:
    return ranked_.remove(range);
  case message_state::due:
    return due_.remove(range);
  case message_state::returned:
    return returned_.remove(range);
  case message_state::to_bury:
    return burials_.remove(range);
  case message_state::retry:
    return retries_.remove(range);
  case message_state::ranked_retry:
    return ranked_retries_.remove(range);
  case message_state::suspect:
    return suspects_.remove(range);
  case message_state::delayed:
    return delayed_.remove(range);
  case message_state::reserved:
    return free_room(reserved_);
  case message_state::kept:
    return keys_.remove(range);
  case message_state::starting:
    return free_room(starting_);
  case message_state::settling:
    in_transaction_.remove(range);
    end_requeuing(range);
    return settling_.remove(range);
  case message_state::none:
  case message_state::any_waiting:
    break;
  }
  return 0;
}

[[gnu::always_inline]] inline void dispatch::enter_state(offset_range range,
                                                         const destination& to) {
  const auto reserve_room = [&](auto& attempts) {
    attempts.emplace(range.first, to.consumer);
    auto& c = consumers_.at(to.consumer);
    ++c.reserved;
    refresh(to.consumer, c);
  };
  switch (to.state) {
  case message_state::none:
  case message_state::any_waiting:
    return;
  case message_state::ranked:
    return void(ranked_.at(to.priority).add(range));
  case message_state::due:
    return void(due_.add(range));
  case message_state::returned:
    return void(returned_.add(range));
  case message_state::to_bury:
    return burials_.add(range);
  case message_state::retry:
    return void(retries_.add(range));
  case message_state::ranked_retry:
    return void(ranked_retries_.at(to.priority).add(range));
  case message_state::suspect:
    return suspects_.add(range);
  case message_state::delayed:
    return delayed_.add(range.first, to.until);
  case message_state::reserved:
    return reserve_room(reserved_);
  case message_state::kept:
    return keys_.keep(range, to.consumer);
  case message_state::starting:
    return reserve_room(starting_);
  case message_state::settling:
    return void(settling_.add(range));
  }
}

std::uint64_t dispatch::move(offset_range range, message_state from, const destination& to) {
  WAYBILL_ASSERT(to.state != message_state::any_waiting);
  std::uint64_t found = 0;
  if (from == message_state::any_waiting) { // the search ends when all are found
    for (auto each = std::to_underlying(message_state::ranked);
         each < std::to_underlying(from) && found < range.end.value - range.first.value; ++each)
      found += exit_state(range, message_state{each});
  } else if (from != message_state::none) {
    found = exit_state(range, from);
  }
  enter_state(range, to);
  return found;
}

/// They leave without a delivery. The cursor passes them, also when it goes back.
void dispatch::reject(offset_range range, message_state to) {
  rejected_.add(range);
  move(range, message_state::any_waiting, {to});
}

/// No longer with anybody, and not counted.
void dispatch::make_ready(const group& g, offset_range range) {
  move(range, message_state::none, {message_state::returned});
  seen_.add(range);
  for (const auto& late : expiry_.overdue().inside(range))
    reject(late, message_state::to_bury);
  // Normally its attempt is recorded. Only what another leader's entry failed meanwhile is not.
  for (auto at = g.attempts().lower_bound(range.first);
       at != g.attempts().end() && at->first < range.end; ++at)
    if (at->second.started <= at->second.failed && returned_.contains(at->first))
      move(just(at->first), message_state::returned, {retry_state(g, at->second)});
}

message_state dispatch::retry_state(const group& g, const attempts_state& attempts) {
  return suspect_list::is_suspect(g.policy(), attempts) ? message_state::suspect
                                                        : message_state::retry;
}

/// Of a message that has a time, and no attempt. In an ordered group others of its key may wait
/// behind it, and it must not wait for what holds the group back.
dispatch::destination dispatch::by_time(message_offset offset, const message_times& times,
                                        const moment& now) const {
  if (const auto wait = arrivals_->until_due(offset, times, now); wait.count() > 0)
    return {.state = message_state::delayed, .until = now.steady + wait};
  return {keys_.turn_of(offset) ? message_state::returned : message_state::due};
}

/// Gives the message the state that its record calls for. @pre it has none, or is leaving
void dispatch::place(const group& g, message_offset offset, const moment& now) {
  if (g.settled().contains(offset) || undecided().contains(offset) || is_leaving(offset))
    return;
  destination to{message_state::returned};
  if (expiry_.overdue().contains(offset) || burials_.is_given_up(offset)) {
    to = {message_state::to_bury};
  } else if (is_placed_by_key(g, offset)) {
    return;
  } else if (const auto found = g.attempts().find(offset); found == g.attempts().end()) {
    if (const auto timed = timed_->find(offset); timed != timed_->end())
      to = by_time(offset, timed->second, now);
  } else if (const auto& state = found->second; state.started <= state.failed) {
    to = {state.not_before <= now.wall ? retry_state(g, state) : message_state::delayed};
    to.until = now.steady + (state.not_before - now.wall);
    if (to.state == message_state::delayed && retries_in_order(g.policy()) &&
        state.failed >= g.policy().attempts_max)
      paused_.add(just(offset));
  }
  move(just(offset), message_state::none, to);
}

bool dispatch::is_out(message_offset offset) const {
  return settling_.contains(offset) || starting_.contains(offset) ||
         std::ranges::any_of(consumers_, [offset](const auto& each) {
           return each.second.lease_of(offset) != nullptr;
         });
}

} // namespace waybill
