// A message is delayed, ready or held, and each change ends in `pass_time`.
#include "net/amqp/rules/memory_queue_state.hpp"

#include <algorithm>

namespace waybill::amqp {

// ---- Messages -----------------------------------------------------------------------------------

void memory_queue_state::set_options(const memory_queue_options& options, time now) {
  const bool has_kept_all = options_.keeps_all;
  options_ = options;
  options_.keeps_all = options.keeps_all || has_kept_all;
  pass_time(now);
}

std::uint64_t memory_queue_state::prefetch_left() const {
  constexpr std::uint64_t each_max = 1'000; // or one without a prefetch count lifts the limit
  std::uint64_t left = 0;
  for (const auto& each : consumers_) {
    const std::uint64_t allowed = each.options.allowed.messages;
    left += std::min(allowed - std::min<std::uint64_t>(allowed, each.held.size()), each_max);
    if (options_.single_active && allowed > 0)
      break;
  }
  return left;
}

bool memory_queue_state::exceeds_limits(const memory_message* further) const {
  auto length = ready_.size() + (further ? 1 : 0);
  auto body_bytes = ready_body_bytes_ + (further ? further->body_bytes : 0);
  const auto is_beyond = [&] {
    return length > options_.max_length.value_or(UINT64_MAX) ||
           body_bytes > options_.max_bytes.value_or(UINT64_MAX);
  };
  if (!is_beyond())
    return false;
  auto left = prefetch_left();
  if (left >= length)
    return false;
  for (auto at = ready_.begin(); left > 0; --left, --length, ++at)
    body_bytes -= at->second.body_bytes;
  return is_beyond();
}

/// Whatever its priority. @pre the limits are exceeded
void memory_queue_state::drop_oldest() {
  auto oldest = std::next(ready_.begin(), static_cast<std::ptrdiff_t>(prefetch_left()));
  for (auto at = oldest; at != ready_.end(); at = ready_.lower_bound({at->first.first + 1, {}}))
    if (at->second.offset < oldest->second.offset)
      oldest = at;
  ready_body_bytes_ -= oldest->second.body_bytes;
  release(oldest->second);
  ready_.erase(oldest);
}

bool memory_queue_state::add(memory_message message, time now) {
  pass_time(now);
  if (options_.refuses_when_full && exceeds_limits(&message))
    return false;
  entry made{message_offset{next_offset_++}, std::move(message.batch), message.body_bytes,
             std::min(message.priority, options_.priorities)};
  if (message.time_to_live.count() > 0)
    made.expires = now + message.time_to_live;
  if (options_.message_ttl)
    made.expires = std::min(made.expires, now + message.delay + *options_.message_ttl);
  ++messages_;
  bytes_ += made.batch.size() + message_overhead;
  if (message.delay.count() > 0)
    delayed_.emplace(now + message.delay, std::move(made));
  else
    make_ready(std::move(made));
  pass_time(now);
  return true;
}

void memory_queue_state::make_ready(entry what) {
  ready_body_bytes_ += what.body_bytes;
  const std::pair place{-int{what.priority}, what.offset};
  ready_.emplace_hint(ready_.end(), place, std::move(what));
}

memory_queue_state::entry memory_queue_state::pop_ready() {
  auto head = std::move(ready_.extract(ready_.begin()).mapped());
  ready_body_bytes_ -= head.body_bytes;
  return head;
}

void memory_queue_state::release(const entry& what) {
  --messages_;
  bytes_ -= what.batch.size() + message_overhead;
}

void memory_queue_state::expire_head(time until) {
  if (options_.keeps_all)
    return;
  for (; !ready_.empty() && ready_.begin()->second.expires <= until; ++drops_.expired)
    release(pop_ready());
}

/// A message that expires at this very moment still reaches a consumer that can take it now.
void memory_queue_state::pass_time(time now) {
  while (!delayed_.empty() && delayed_.begin()->first <= now)
    make_ready(std::move(delayed_.extract(delayed_.begin()).mapped()));
  for (;;) {
    expire_head(now - time{1});
    auto* const to = ready_.empty() ? nullptr : next_consumer();
    if (!to)
      break;
    deliver_head(*to);
  }
  expire_head(now);
  const bool drops_head = !options_.refuses_when_full && !options_.keeps_all;
  for (; drops_head && exceeds_limits(nullptr); ++drops_.overflow)
    drop_oldest();
}

std::uint64_t memory_queue_state::purge() {
  const auto before = messages_;
  while (!ready_.empty())
    release(pop_ready());
  for (const auto& [due, each] : std::exchange(delayed_, {}))
    release(each);
  return before - messages_;
}

// ---- Consumers ----------------------------------------------------------------------------------

memory_queue_state::consumer* memory_queue_state::find(consumer_number who) {
  const auto found = std::ranges::find(consumers_, who, &consumer::number);
  return found == consumers_.end() ? nullptr : &*found;
}

std::uint32_t memory_queue_state::receiving() const {
  return static_cast<std::uint32_t>(std::ranges::count_if(
      consumers_, [](const consumer& each) { return each.options.allowed.messages > 0; }));
}

memory_queue_state::consumer* memory_queue_state::next_consumer() {
  consumer* best = nullptr;
  for (auto& each : consumers_) {
    const auto& allowed = each.options.allowed;
    const bool has_room = each.held.size() < allowed.messages && each.held_bytes < allowed.bytes;
    if (options_.single_active && allowed.messages > 0)
      return has_room ? &each : nullptr;
    if (has_room &&
        (!best || each.options.priority > best->options.priority ||
         (each.options.priority == best->options.priority && each.served_at < best->served_at)))
      best = &each;
  }
  return best;
}

message_offset memory_queue_state::deliver_head(consumer& to) {
  auto head = pop_ready();
  const auto offset = head.offset;
  deliveries_.push_back({to.number, offset, head.batch, std::exchange(head.is_first, false)});
  to.held_bytes += head.batch.size();
  to.served_at = ++turns_;
  to.held.emplace_hint(to.held.end(), offset, std::move(head));
  return offset;
}

bool memory_queue_state::join(consumer_number who, const consumer_options& options, time now) {
  const auto is_in_the_way = [&options](const consumer& other) {
    return other.options.allowed.messages > 0 &&
           (options.is_exclusive || other.options.is_exclusive);
  };
  if (options.allowed.messages > 0 && std::ranges::any_of(consumers_, is_in_the_way))
    return false;
  consumers_.push_back({who, options});
  pass_time(now);
  return true;
}

void memory_queue_state::leave(consumer_number who, time now) {
  if (auto* const gone = find(who))
    for (auto& [offset, each] : gone->held)
      make_ready(std::move(each));
  std::erase_if(consumers_, [who](const consumer& each) { return each.number == who; });
  std::erase_if(deliveries_, [who](const delivery& each) { return each.to == who; });
  pass_time(now);
}

void memory_queue_state::set_credit(consumer_number who, credit allowed, time now) {
  if (auto* const found = find(who))
    found->options.allowed = allowed;
  pass_time(now);
}

std::optional<message_offset> memory_queue_state::take(consumer_number who, time now) {
  pass_time(now);
  auto* const found = find(who);
  if (!found || ready_.empty())
    return std::nullopt;
  const auto offset = deliver_head(*found);
  expire_head(now);
  return offset;
}

void memory_queue_state::settle(consumer_number who, const std::vector<offset_range>& messages,
                                settlement how, time now) {
  auto* const found = find(who);
  if (!found)
    return;
  auto& held = found->held;
  for (const auto& range : messages)
    for (auto at = held.lower_bound(range.first); at != held.end() && at->first < range.end;) {
      auto each = std::move(held.extract(at++).mapped());
      found->held_bytes -= each.batch.size();
      drops_.rejected += how == settlement::reject ? 1 : 0;
      if (how == settlement::requeue)
        make_ready(std::move(each));
      else
        release(each);
    }
  pass_time(now);
}

} // namespace waybill::amqp
