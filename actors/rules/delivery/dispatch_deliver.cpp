// What goes out to whom: attempts that begin, turns between consumers, leases that begin. See
// dispatch.hpp.
#include "actors/rules/delivery/dispatch.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace waybill {
/// Neighbours for one consumer, not yet a lease; and the orders of this round.
struct dispatch::run {
  const group_policy& policy;
  const moment& now;
  std::vector<delivery_order>& orders;
  consumer_id who;
  message_offset first;
  std::uint32_t attempt = 0;
  std::vector<std::uint64_t> sums; ///< empty: nothing is being put together
};

bool dispatch::held_back(const group& g) const {
  return g.settled_ranges() > settled_ranges_max() || g.attempts().size() > limits_.waiting_max ||
         behind_count() > limits_.behind_max; // as `passed_limits`, which tells their names
}

// ---- attempts that begin ------------------------------------------------------------------------

void dispatch::prepare(const group& g, gathering& out, const moment& now) {
  keep_order(g, now);
  choose_active(g);
  if (recheck_) {
    recheck_ = false;
    for (const auto& [offset, state] : g.attempts()) {
      const bool waits = delayed_.contains(offset) || retries_.contains(offset) ||
                         suspects_.waiting().contains(offset) || ranked_retries_.contains(offset) ||
                         (state.started <= state.failed && is_placed_by_key(g, offset));
      if (waits && is_last_attempt(g.policy(), state.failed))
        give_up(g, out, offset, state, now);
    }
  }
  if (is_switching(g))
    return;
  begin_suspects(g, out, now);
  if (ordered_)
    return start_in_order(g, out);
  begin_retries(g, out);
}

void dispatch::begin_attempt(const group& g, gathering& out, message_offset offset,
                             message_state from, consumer_id who) {
  move(just(offset), from, {message_state::starting, who});
  last_served_ = who;
  out.start(g.name(), {.offset = offset, .attempt = g.attempts().at(offset).failed + 1});
}

// ---- turns --------------------------------------------------------------------------------------

bool dispatch::fits(const consumer& c, std::uint64_t size) {
  return c.room() > 0 && (c.takes_any_size() || c.bytes + size <= c.credit_bytes);
}

void dispatch::set_taking(consumer_id who, taking now) {
  auto& c = consumers_.at(who);
  c.takes = now;
  awaited_.erase(who);
  if (now == taking::one && !requeuing_.empty())
    awaited_.emplace(who, requeuing_);
  if (now == taking::one)
    hear(who);
  else if (c.credit_messages == 0)
    leave_keys(who); // its keys do not wait for another take
  refresh(who, c);
}

bool dispatch::may_get_soon(consumer_id who) const {
  if (!begun_ || pauses_ > 0 || consumers_.at(who).reserved > 0)
    return true;
  if (gate_ != gate_state::open)
    return gate_ == gate_state::unknown;
  if (is_passive(who))
    return false;
  if (lacks_message_ || filter_.is_awaited() || awaits_earlier_ || awaited_.contains(who))
    return true;
  return next_suspect(who) || keys_.first_for(who, retries_) || !ranked_retries_.empty();
}

// ---- leases that begin --------------------------------------------------------------------------

void dispatch::hand_over(run& making, consumer_id who, message_offset offset, std::uint32_t attempt,
                         std::uint64_t size) {
  const bool goes_on = !making.sums.empty() && making.who == who && making.attempt == attempt &&
                       making.first.value + making.sums.size() - 1 == offset.value;
  if (!goes_on) {
    close_run(making);
    making.who = who;
    making.first = offset;
    making.attempt = attempt;
    making.sums = {0};
  }
  making.sums.push_back(making.sums.back() + size);
  const bool is_first = attempt == 1 && offset >= inherited_end_ && !seen_.contains(offset);
  making.orders.push_back(
      {.consumer = who, .offset = offset, .attempt = attempt, .is_first = is_first});
  auto& c = consumers_.at(who);
  c.takes = taking::no;
  ++c.held;
  ++held_;
  c.bytes += size;
  if (!is_open(who, c)) // it has only lost room
    open_.erase(who);
}

void dispatch::close_run(run& making) {
  if (making.sums.empty())
    return;
  const message_offset end{making.first.value + making.sums.size() - 1};
  const auto until = making.now.steady + consumers_.at(making.who).lease_under(making.policy);
  consumers_.at(making.who)
      .leases.emplace(end, lease{.first = making.first,
                                 .attempt = making.attempt,
                                 .until = until,
                                 .delivered = making.now.wall,
                                 .sums = std::make_shared<const std::vector<std::uint64_t>>(
                                     std::exchange(making.sums, {})),
                                 .base = making.first});
  deadlines_.emplace(until, making.who, end);
}

/// First deliveries end here: at the log's end; and with too much that is stuck, at the last
/// settled message, so that gaps can close and none can open.
message_offset dispatch::fresh_limit(const group& g, message_offset next) const {
  if (g.attempts().size() > limits_.waiting_max)
    return message_offset{};
  if (g.settled_ranges() > settled_ranges_max())
    return std::min(next, g.settled().end());
  return next;
}

/// The next messages for a first delivery, up to the next that is settled, has failed before,
/// came with a time, is undecided or was rejected. Those are not lost: each has a way of its own.
offset_range dispatch::next_fresh(const group& g, message_offset limit) {
  while (true) {
    const auto candidate = first_open(g, cursor_);
    if (candidate >= limit)
      return {limit, limit};
    cursor_ = candidate;
    if (undecided().contains(cursor_) || in_transaction_.contains(cursor_)) {
      cursor_ = in_transaction_.first_outside(undecided().first_outside(cursor_));
      continue;
    }
    const auto failed = g.attempts().lower_bound(cursor_);
    const auto timed = timed_->lower_bound(cursor_);
    auto end = limit;
    if (failed != g.attempts().end())
      end = std::min(end, failed->first);
    if (timed != timed_->end())
      end = std::min(end, timed->first);
    if (end == cursor_) {
      cursor_ = after(cursor_);
      continue;
    }
    for (const auto* const passed :
         {&g.settled(), &undecided(), &std::as_const(rejected_), &std::as_const(in_transaction_)})
      end = std::min(end, passed->first_inside(cursor_).value_or(end));
    return {cursor_, end};
  }
}

/// Attempts that are recorded by now, to those whom they were meant for; where one has no room any
/// more, to anybody. @returns false: a size is missing, the group stops here
bool dispatch::deliver_reserved(const message_lookup& look, std::size_t& room, run& making,
                                const group& g, std::set<message_offset>& wanted) {
  while (!reserved_.empty() && room > 0) {
    const auto [offset, who] = *reserved_.begin();
    const auto facts = look(offset, wants_key::no);
    if (!facts) {
      wanted.insert(offset);
      return false;
    }
    move(just(offset), message_state::reserved, {}); // its room is free again, for itself
    if (!fits(consumers_.at(who), facts->bytes)) {
      move(just(offset), message_state::none, {message_state::returned});
      continue;
    }
    keys_.hold(offset, who);
    hand_over(making, who, offset, g.attempts().at(offset).started, facts->bytes);
    --room;
  }
  return true;
}

/// Which delivery the next one is.
std::uint32_t dispatch::attempt_of(const group& g, message_offset offset) {
  const auto found = g.attempts().find(offset);
  if (found == g.attempts().end())
    return 1;
  WAYBILL_ASSERT(found->second.started > found->second.failed); // recorded before it is sent
  return found->second.started;
}

/// The lowest of what is ready; none: nothing is.
std::optional<message_offset> dispatch::next_ready(offset_range fresh, message_offset limit) const {
  std::optional<message_offset> next;
  if (fresh.first < fresh.end)
    next = fresh.first;
  if (!returned_.empty() && (!next || returned_.first() < *next))
    next = returned_.first();
  if (!due_.empty() && due_.first() < limit && (!next || due_.first() < *next))
    next = due_.first();
  return next;
}

/// What is ready, by priority and offset: in turns of neighbours, an even share for each consumer.
void dispatch::deliver_ready(const group& g, message_offset next, const message_lookup& look,
                             std::size_t room, run& making, std::set<message_offset>& wanted) {
  const auto limit = fresh_limit(g, next);
  auto waiting = g.unsettled(next) - out_count() - delayed_.size();
  waiting -= std::min(waiting, undecided().count() + filter_.unexamined().count());
  std::uint64_t share = 0; // set below, once somebody can take
  std::uint64_t left = 0;  // of the share of the one whose turn it is
  offset_range fresh = next_fresh(g, limit);
  while (room > 0 && !open_.empty()) {
    if (share == 0)
      share = std::max<std::uint64_t>(
          1, (std::min<std::uint64_t>(room, waiting) + open_.size() - 1) / open_.size());
    if (fresh.first >= fresh.end && cursor_ < limit)
      fresh = next_fresh(g, limit);
    auto ready = next_ready(fresh, limit);
    if (priorities_ > 0)
      ready = next_ranked(g, ready, limit);
    awaits_earlier_ = ranking_deadline_ || (ready && would_overtake(*ready));
    if (!ready || awaits_earlier_ || waits_for_pause(*ready) || filter_.stops_delivery(g, *ready))
      return;
    const auto offset = *ready;
    const auto facts = look(offset, wants_key::no);
    if (!facts) {
      wanted.insert(offset);
      return;
    }
    if (left == 0 || !fits(consumers_.at(last_served_), facts->bytes)) {
      const auto taker = next_taker(facts->bytes);
      lacks_bytes_ = !taker;
      if (!taker)
        return;
      last_served_ = *taker;
      left = share;
    }
    awaits_earlier_ = follows_a_retry(offset) && consumers_.at(last_served_).takes == taking::one;
    if (awaits_earlier_)
      return;
    if (fresh.first < fresh.end && offset == fresh.first)
      fresh.first = cursor_ = after(offset);
    else
      move(just(offset), message_state::any_waiting, {});
    hand_over(making, last_served_, offset, attempt_of(g, offset), facts->bytes);
    --left;
    --room;
  }
}

void dispatch::deliver(const group& g, message_offset next, const moment& now,
                       const message_lookup& look, std::size_t most,
                       std::vector<delivery_order>& orders, std::set<message_offset>& wanted) {
  if (!begun_ || pauses_ > 0 || most == 0)
    return;
  awaits_earlier_ = lacks_bytes_ = false;
  filter_.begin_delivering();
  filter_.list_arrivals(g, next);
  keep_order(g, now);
  choose_active(g);
  if (is_switching(g))
    return;
  const auto before = static_cast<std::ptrdiff_t>(orders.size());
  run making{.policy = g.policy(),
             .now = now,
             .orders = orders,
             .who = {},
             .first = {},
             .attempt = 0,
             .sums = {}};
  const bool any_out_of_order = ordered_ || (!reserved_.empty() && priorities_ == 0);
  std::size_t room = most;
  std::set<message_offset> missing;
  if (deliver_reserved(look, room, making, g, missing)) {
    if (ordered_)
      deliver_in_order(g, next, now, look, room, making, missing);
    else
      deliver_ready(g, next, look, room, making, missing);
  }
  lacks_message_ = !missing.empty();
  wanted.merge(missing);
  close_run(making);
  if (any_out_of_order)
    std::ranges::sort(orders.begin() + before, orders.end(), {}, &delivery_order::offset);
}

} // namespace waybill
