// Ordered groups: one message of each key at a time, in order of offset, and a key's messages to
// one consumer for as long as it stays. See dispatch.hpp.
//
// The cursor passes every unsettled message once and enters it under its key; what waits for a time
// of its own is entered when that has come, so that it stops nobody. The current message of a key
// goes the way of all messages; the others wait in `keys_` until it is settled.
#include "actors/rules/delivery/dispatch.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <utility>

namespace waybill {
// ---- beginning and ending -----------------------------------------------------------------------

/// From the floor on, with nothing out: the cursor finds everything again.
void dispatch::begin_in_order(const group& g, const moment& now) {
  ordered_ = true;
  cursor_ = g.floor();
  for (const auto& range : burials_.waiting().outside({{}, message_offset{UINT64_MAX}}))
    move(range, message_state::any_waiting, {});
  for (const auto& [offset, times] : *timed_)
    if (!g.attempts().contains(offset))
      place(g, offset, now);
}

/// Follows the policy, and finds a place for those whose turn has come. A group becomes ordered
/// when nothing is out any more: nobody knows the keys of what is.
void dispatch::keep_order(const group& g, const moment& now) {
  if (is_switching(g) && ordered_) {
    ordered_ = false;
    while (!keys_.kept().empty())
      leave_keys(keys_.kept().begin()->first);
    auto waiting = keys_.clear();
    for (auto at = g.attempts().lower_bound(cursor_); at != g.attempts().end(); ++at)
      waiting.add(just(at->first)); // where the cursor has not come yet
    for (const auto& range : undecided().ranges())
      move(range, message_state::due, {});
    for (const auto& range : waiting.ranges())
      for (auto offset = range.first; offset < range.end; offset = after(offset))
        place(g, offset, now);
  } else if (is_switching(g)) {
    while (!reserved_.empty())
      move(just(reserved_.begin()->first), message_state::reserved, {message_state::returned});
    if (out_count() == 0)
      begin_in_order(g, now);
  }
  if (ordered_)
    while (const auto offset = keys_.take_promoted())
      place(g, *offset, now);
}

// ---- places -------------------------------------------------------------------------------------

/// Whether it has its place by its key: behind another, or where the cursor will come.
bool dispatch::is_placed_by_key(const group& g, message_offset offset) const {
  if (!ordered_ || is_leaving(offset))
    return false;
  if (const auto turn = keys_.turn_of(offset))
    return *turn == key_order::turn::behind;
  const bool waits_for_time = timed_->contains(offset) && !g.attempts().contains(offset);
  return offset >= cursor_ && !waits_for_time;
}

void dispatch::leave_keys(consumer_id who) {
  for (const auto& range : keys_.release(who).ranges())
    move(range, message_state::none, {message_state::returned});
}

// ---- attempts that begin ------------------------------------------------------------------------

/// As far as their keys' consumers have room.
void dispatch::start_in_order(const group& g, gathering& out) {
  for (const auto& range : retries_.ranges()) {
    for (auto offset = range.first; offset < range.end; offset = after(offset)) {
      if (open_.empty())
        return;
      const auto holder = keys_.holder(offset);
      if (holder && !open_.contains(*holder))
        continue;
      const auto who = holder.value_or(next_open());
      begin_attempt(g, out, offset, message_state::retry, who);
      keys_.hold(offset, who);
    }
  }
}

// ---- what goes out ------------------------------------------------------------------------------

/// The lowest of what is ready, or may be: at the cursor, nobody knows yet.
std::optional<message_offset> dispatch::next_in_order(const group& g, message_offset limit) {
  // What has failed before must be found again, also while the group gets nothing new.
  const auto enters = behind_count() > limits_.behind_max ? message_offset{} : limit;
  auto end = enters;
  if (!g.attempts().empty())
    end = std::max(end, after(g.attempts().rbegin()->first));
  for (; cursor_ < end; cursor_ = after(cursor_)) {
    cursor_ = first_open(g, cursor_);
    const auto timed = timed_->find(cursor_);
    if (timed == timed_->end() || g.attempts().contains(cursor_) ||
        in_transaction_.contains(cursor_) ||
        (timed->second.not_before == wall_time{} && undecided().contains(cursor_)))
      break;
  }
  std::optional<message_offset> next;
  if (cursor_ < end)
    next = cursor_;
  if (!returned_.empty() && (!next || returned_.first() < *next))
    next = returned_.first();
  // Not before the cursor was there: earlier ones of its key come first.
  if (!due_.empty() && due_.first() < std::min(enters, cursor_) && (!next || due_.first() < *next))
    next = due_.first();
  return next;
}

/// Takes the message out of its place. @returns whether it is its turn; else it has another place
bool dispatch::take_turn(const group& g, message_offset offset, key_number key, const moment& now) {
  const auto one = just(offset);
  const bool has_key = key != key_number{};
  if (move(one, message_state::returned, {}) > 0)
    return true;
  const bool comes_late = move(one, message_state::due, {}) > 0;
  if (!comes_late)
    cursor_ = after(offset);
  if (has_key && !keys_.turn_of(offset) && keys_.enter(offset, key) == key_order::turn::behind)
    return false;
  if (undecided().contains(offset))
    return false;
  if (comes_late)
    return true;
  if (is_leaving(offset))
    return false;
  if (g.attempts().contains(offset)) {
    place(g, offset, now);
    return false;
  }
  return true;
}

/// Makes it the turn (`last_served_`) of whoever gets it: its key's consumer, else the one with the
/// fewest keys.
dispatch::takes dispatch::choose_taker(message_offset offset, key_number key, std::uint64_t size) {
  if (key == key_number{}) {
    const auto who = next_taker(size);
    last_served_ = who.value_or(last_served_);
    return who ? takes::somebody : takes::nobody;
  }
  if (const auto holder = keys_.holder(offset)) {
    if (!fits(consumers_.at(*holder), size))
      return takes::holder_later;
    last_served_ = *holder;
    return takes::somebody;
  }
  // Who gave it back would do so again, and again, for as long as it has the fewest.
  const auto cost = [&](consumer_id who) {
    return std::tuple{-std::int64_t{consumers_.at(who).priority},
                      keys_.is_given_back_by(offset, who), keys_.held_by(who)};
  };
  std::optional<consumer_id> least;
  for (const auto who : open_) {
    if (fits(consumers_.at(who), size) && (!least || cost(who) < cost(*least)))
      least = who;
  }
  if (!least)
    return takes::nobody;
  keys_.hold(offset, *least);
  last_served_ = *least;
  return takes::somebody;
}

void dispatch::deliver_in_order(const group& g, message_offset next, const moment& now,
                                const message_lookup& look, std::size_t room, run& making,
                                std::set<message_offset>& wanted) {
  for (const auto& [who, some] : keys_.kept())
    for (auto free = consumers_.at(who).room(); free > 0 && !some.empty() && open_.contains(who);
         --free)
      move(just(keys_.take_kept(who)), message_state::none, {message_state::returned});
  const auto limit = fresh_limit(g, next);
  while (room > 0 && !open_.empty() && gate_ == gate_state::open) {
    const auto offset = next_in_order(g, limit);
    if (!offset || filter_.stops_delivery(g, *offset))
      return;
    const auto facts = look(*offset, wants_key::yes);
    if (!facts) {
      wanted.insert(*offset);
      return;
    }
    const key_number key{facts->key};
    if (!take_turn(g, *offset, key, now))
      continue;
    switch (choose_taker(*offset, key, facts->bytes)) {
    case takes::somebody:
      hand_over(making, last_served_, *offset, attempt_of(g, *offset), facts->bytes);
      --room;
      break;
    case takes::holder_later:
      move(just(*offset), message_state::none, {message_state::kept, *keys_.holder(*offset)});
      break;
    case takes::nobody:
      move(just(*offset), message_state::none, {message_state::returned});
      return;
    }
  }
}

} // namespace waybill
