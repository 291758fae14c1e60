// Whose turn it is: consumers' priorities, the single active consumer, and takes that wait for
// requeued messages. See dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

#include <tuple>

namespace waybill {

// ---- priorities ---------------------------------------------------------------------------------

void dispatch::set_priority(consumer_id who, std::int32_t priority) {
  consumers_.at(who).priority = priority;
  has_consumer_priorities_ = has_consumer_priorities_ || priority != 0;
}

/// @pre somebody can take a message
consumer_id dispatch::next_open() const { return *next_taker(0); }

/// Of those that have room for a message of this size, the first in turn of the highest priority.
std::optional<consumer_id> dispatch::next_taker(std::uint64_t size) const {
  std::optional<consumer_id> best;
  auto at = open_.upper_bound(last_served_);
  for (std::size_t tried = 0; tried < open_.size(); ++tried, ++at) {
    if (at == open_.end())
      at = open_.begin();
    const auto& c = consumers_.at(*at);
    if (!fits(c, size))
      continue;
    if (!has_consumer_priorities_)
      return *at;
    if (!best || c.priority > consumers_.at(*best).priority)
      best = *at;
  }
  return best;
}

// ---- the single active consumer -----------------------------------------------------------------

/// The first in line, as soon as no other consumer holds a message. One that only takes messages
/// comes after all that have credit.
std::optional<consumer_id> dispatch::single_active() const {
  const auto place_of = [](const consumer& c) {
    const bool has_credit = c.credit_bytes > 0;
    return std::tuple{!has_credit, !has_credit && c.held + c.reserved == 0,
                      -std::int64_t{c.priority}, c.place_in_line};
  };
  std::optional<consumer_id> first, holder;
  for (const auto& [who, c] : consumers_) {
    if (c.held + c.reserved > 0) {
      if (holder)
        return std::nullopt;
      holder = who;
    }
    const bool wants = (c.credit_bytes > 0 || c.takes == taking::one) && !silent_.contains(who);
    if (wants && (!first || place_of(c) < place_of(consumers_.at(*first))))
      first = who;
  }
  return !holder || holder == first ? first : std::nullopt;
}

void dispatch::choose_active(const group& g) {
  retries_in_order_ = retries_in_order(g.policy());
  while (!paused_.empty() && !delayed_.contains(paused_.first()))
    paused_.remove(just(paused_.first()));
  const bool is_single = g.policy().single_active;
  const auto active = is_single ? single_active() : std::nullopt;
  if (is_single == is_single_ && active == active_)
    return;
  is_single_ = is_single;
  active_ = active;
  for (const auto& [who, c] : consumers_) {
    if (is_passive(who))
      leave_keys(who);
    refresh(who, c);
  }
}

// ---- requeued messages --------------------------------------------------------------------------

/// An ordered group has the order of its keys instead, and with priorities a message that keeps
/// failing would hold up more urgent ones.
bool dispatch::retries_in_order(const group_policy& policy) {
  return policy.single_active && policy.delay == milliseconds{0} && !policy.ordered &&
         policy.priorities == 0;
}

/// Whether an earlier message is kept back by the node, not by a delay that anybody asked for. A
/// solitary suspect holds nothing up: a consumer that acknowledges in batches would never get on.
bool dispatch::waits_for_pause(message_offset offset) const {
  return retries_in_order_ &&
         ((!paused_.empty() && paused_.first() < offset) ||
          (!suspects_.waiting().empty() && suspects_.waiting().first() < offset &&
           suspects_.solitary().empty()));
}

bool dispatch::suspect_would_overtake(message_offset offset) const {
  if (!retries_in_order_)
    return false;
  for (const auto* const others : {&requeuing_, &paused_, &retries_, &returned_})
    if (!others->empty() && others->first() < offset)
      return true;
  return false;
}

/// These messages are back in their places, or settled.
void dispatch::end_requeuing(offset_range range) {
  if (requeuing_.empty() || requeuing_.remove(range) == 0)
    return;
  for (auto at = requeued_by_.lower_bound(range.first);
       at != requeued_by_.end() && at->first < range.end; at = requeued_by_.erase(at)) {
    auto& by = consumers_.at(at->second);
    by.requeued.remove(range);
    refresh(at->second, by);
  }
  for (auto at = awaited_.begin(); at != awaited_.end();) {
    at->second.remove(range);
    if (!at->second.empty()) {
      ++at;
      continue;
    }
    const auto who = at->first;
    at = awaited_.erase(at);
    refresh(who, consumers_.at(who));
  }
}

} // namespace waybill
