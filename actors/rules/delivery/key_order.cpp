// Keeps the messages of each key in order, and each key with one consumer.
#include "actors/rules/delivery/key_order.hpp"

#include "storage/model/assert.hpp"

#include <utility>

namespace waybill {
key_order::turn key_order::enter(message_offset offset, key_number key) {
  WAYBILL_ASSERT(key != key_number{} && !turn_of(offset));
  auto& state = keys_[key];
  wake(state);
  if (!state.current) {
    state.current = offset;
    current_.emplace(offset, key);
    return turn::current;
  }
  state.behind.add(just(offset));
  behind_.emplace(offset, key);
  return turn::behind;
}

std::optional<key_order::turn> key_order::turn_of(message_offset offset) const {
  if (current_.contains(offset))
    return turn::current;
  return behind_.contains(offset) ? std::optional{turn::behind} : std::nullopt;
}

void key_order::settle(offset_range range) {
  promoted_.remove(range);
  for (auto at = behind_.lower_bound(range.first); at != behind_.end() && at->first < range.end;) {
    keys_.at(at->second).behind.remove(just(at->first));
    at = behind_.erase(at);
  }
  for (auto at = current_.lower_bound(range.first);
       at != current_.end() && at->first < range.end;) {
    const auto key = keys_.find(at->second);
    auto& state = key->second;
    at = current_.erase(at);
    state.current.reset();
    if (state.behind.empty()) {
      rest(key);
      continue;
    }
    // No waiting message lies in the range any more, so this loop does not meet the new current
    // one.
    state.current = state.behind.first();
    state.behind.remove(just(*state.current));
    behind_.erase(*state.current);
    current_.emplace(*state.current, key->first);
    promoted_.add(just(*state.current));
  }
}

std::optional<message_offset> key_order::take_promoted() {
  const auto first = promoted_.first_inside({});
  if (first)
    promoted_.remove(just(*first));
  return first;
}

offset_set key_order::clear() {
  auto waiting = std::move(promoted_);
  for (const auto& [offset, key] : behind_)
    waiting.add(just(offset));
  *this = key_order{idle_keys_max_};
  return waiting;
}

message_offset key_order::take_kept(consumer_id who) {
  auto& some = kept_.at(who);
  const auto first = some.first();
  some.remove(just(first));
  return first;
}

std::uint64_t key_order::remove(offset_range range) {
  auto removed = promoted_.remove(range);
  for (auto& [who, some] : kept_)
    removed += some.remove(range);
  return removed;
}

// ---- The holders of keys ------------------------------------------------------------------------

key_number key_order::key_of(message_offset offset) const {
  for (const auto* const messages : {&current_, &behind_})
    if (const auto found = messages->find(offset); found != messages->end())
      return found->second;
  return {};
}

std::optional<consumer_id> key_order::holder(message_offset offset) const {
  const auto key = key_of(offset);
  return key == key_number{} ? std::nullopt : keys_.at(key).holder;
}

std::optional<message_offset> key_order::first_for(consumer_id who,
                                                   const offset_set& messages) const {
  auto offset = messages.first_inside({});
  while (offset && holder(*offset).value_or(who) != who)
    offset = messages.first_inside(after(*offset));
  return offset;
}

void key_order::hold(message_offset offset, consumer_id who) {
  const auto key = key_of(offset);
  if (key == key_number{})
    return;
  auto& state = keys_.at(key);
  if (state.holder == who)
    return;
  let_go(state);
  state.holder = who;
  state.given_back_by.reset();
  ++held_[who];
}

void key_order::let_go(key_state& of) {
  if (!of.holder)
    return;
  const auto count = held_.find(*of.holder);
  if (--count->second == 0)
    held_.erase(count);
  of.holder.reset();
}

offset_set key_order::release(consumer_id who) {
  if (held_.contains(who))
    for (auto& [key, state] : keys_)
      if (state.holder == who)
        let_go(state);
  auto kept = kept_.extract(who);
  return kept ? std::move(kept.mapped()) : offset_set{};
}

void key_order::release(offset_range range) {
  for (auto at = current_.lower_bound(range.first); at != current_.end() && at->first < range.end;
       ++at) {
    auto& state = keys_.at(at->second);
    state.given_back_by = state.holder;
    let_go(state);
  }
}

bool key_order::is_given_back_by(message_offset offset, consumer_id who) const {
  return keys_.at(key_of(offset)).given_back_by == who;
}

std::uint64_t key_order::held_by(consumer_id who) const {
  const auto found = held_.find(who);
  return found == held_.end() ? 0 : found->second;
}

// ---- Keys without messages ----------------------------------------------------------------------

void key_order::rest(keys::iterator key) {
  key->second.idle_since = ++rests_;
  idle_.emplace(rests_, key->first);
  if (idle_.size() <= idle_keys_max_)
    return;
  const auto oldest = keys_.find(idle_.begin()->second);
  let_go(oldest->second);
  keys_.erase(oldest);
  idle_.erase(idle_.begin());
}

void key_order::wake(key_state& key) {
  if (const auto since = std::exchange(key.idle_since, 0); since != 0)
    idle_.erase(since);
}

} // namespace waybill
