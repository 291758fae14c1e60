// The leader's half of a group: consumers, leases, settling. See the header; what goes out to whom
// is in dispatch_deliver.cpp, the states of messages in dispatch_states.cpp, time in
// dispatch_times.cpp, the order of keys in dispatch_ordered.cpp.
#include "actors/rules/delivery/dispatch.hpp"

#include "storage/model/assert.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>

namespace waybill {
double spread::next() {
  const double drawn = next_;
  next_ = std::fmod(next_ + 0.6180339887498949, 1.0); // the golden ratio: evenly, for any number
  return drawn;
}

// ---- consumers ----------------------------------------------------------------------------------

result<void> dispatch::join(const group& g, consumer_id who, std::string name,
                            std::uint32_t messages, std::uint64_t bytes) {
  if (messages > limits_.credit_messages_max || bytes > limits_.credit_bytes_max) {
    return failure{ec::limit_reached,
                   "A consumer of group " + g.name() + " asks for a credit (prefetch) of " +
                       std::to_string(messages) + " messages and " + std::to_string(bytes) +
                       " bytes; delivery.credit-messages-max allows " +
                       std::to_string(limits_.credit_messages_max) +
                       ", delivery.credit-bytes-max " + std::to_string(limits_.credit_bytes_max) +
                       ": ask for less."};
  }
  const auto found = consumers_.find(who);
  if (found == consumers_.end() && consumers_.size() >= limits_.consumers_max) {
    return failure{ec::limit_reached, "Group " + g.name() + " has " +
                                          std::to_string(consumers_.size()) +
                                          " consumers in this partition, the most that "
                                          "delivery.consumers-max allows: close one first."};
  }
  auto& c = found == consumers_.end() ? consumers_[who] : found->second;
  c.name = std::move(name);
  if (c.credit_bytes == 0)
    c.place_in_line = ++last_in_line_;
  c.credit_messages = messages;
  c.credit_bytes = bytes;
  silent_.erase(who);
  refresh(who, c);
  return {};
}

void dispatch::set_lease_min(consumer_id who, milliseconds duration) {
  consumers_.at(who).lease_min = duration;
}

void dispatch::set_credit(consumer_id who, std::uint32_t messages, std::uint64_t bytes) {
  const auto found = consumers_.find(who);
  if (found == consumers_.end())
    return;
  if (found->second.credit_bytes == 0)
    found->second.place_in_line = ++last_in_line_;
  found->second.credit_messages = std::min<std::uint64_t>(messages, limits_.credit_messages_max);
  found->second.credit_bytes = std::min(bytes, limits_.credit_bytes_max);
  if (messages == 0)
    leave_keys(who); // it pauses, and its keys do not wait for it
  refresh(who, found->second);
}

void dispatch::leave(const group& g, gathering& out, consumer_id who, leaving how,
                     const moment& now, spread random) {
  const auto found = consumers_.find(who);
  if (found == consumers_.end())
    return;
  unreserve(who);
  auto& c = found->second;
  if (how == leaving::vanished)
    for (const auto each : spared_suspects(g, who))
      take(who, c, just(each), [this](offset_range piece, const lease&) {
        move(piece, message_state::none, {message_state::suspect});
        suspects_.isolate(piece);
      });
  const failing why{.why = failed_because::disconnected, .reason = {}, .consumer = c.name};
  const offset_range everything{message_offset{}, message_offset{UINT64_MAX}};
  take(who, c, everything, [&](offset_range piece, const lease& of) {
    if (how == leaving::closed)
      make_ready(g, piece);
    else
      fail(g, out, piece, of, why, now, random);
  });
  leave_keys(who);
  open_.erase(who);
  silent_.erase(who);
  suspects_.leave(who);
  awaited_.erase(who);
  std::erase_if(requeued_by_, [who](const auto& each) { return each.second == who; });
  consumers_.erase(found);
}

/// Attempts begun for a consumer that leaves or hangs: anybody may have them, under the same
/// number.
void dispatch::unreserve(consumer_id who) {
  for (auto& [offset, meant_for] : starting_)
    if (meant_for == who)
      meant_for.reset();
  for (auto at = reserved_.begin(); at != reserved_.end();)
    if (const auto [offset, meant_for] = *at++; meant_for == who)
      move(just(offset), message_state::reserved, {message_state::returned});
  consumers_.at(who).reserved = 0;
}

std::vector<consumer_id> dispatch::consumers() const {
  std::vector<consumer_id> all;
  for (const auto& [who, c] : consumers_)
    all.push_back(who);
  return all;
}

void dispatch::refresh(consumer_id who, const consumer& c) {
  if (!is_open(who, c))
    open_.erase(who);
  else if (!open_.contains(who)) // the usual answer, at less cost than an insertion
    open_.insert(who);
}

// ---- leases -------------------------------------------------------------------------------------

/// Ends the leases of `from` within `range`; `act(piece, lease)` says what becomes of each piece.
/// A lease that is only partly within keeps the rest.
template <class Act>
void dispatch::take(consumer_id who, consumer& from, offset_range range, Act act) {
  if (range.first >= range.end)
    return;
  auto at = from.leases.upper_bound(range.first);
  while (at != from.leases.end() && at->second.first < range.end) {
    auto& run = at->second;
    const auto end = at->first;
    const offset_range piece{std::max(run.first, range.first), std::min(end, range.end)};
    from.held -= piece.end.value - piece.first.value;
    held_ -= piece.end.value - piece.first.value;
    from.bytes -= run.bytes(piece);
    act(piece, run);
    if (run.first < piece.first) {
      from.leases.emplace_hint(at, piece.first, run);
      deadlines_.emplace(run.until, who, piece.first);
    }
    if (piece.end < end) {
      run.first = piece.end;
      break;
    }
    deadlines_.erase({run.until, who, end});
    at = from.leases.erase(at);
  }
  refresh(who, from);
}

void dispatch::end_leases(offset_range range) {
  for (auto& [who, c] : consumers_)
    take(who, c, range, [](offset_range, const lease&) {});
}

/// `take` for what a consumer said about its messages. What it does not hold is `lost`.
template <class Act>
settling dispatch::take_all(consumer_id who, std::span<const offset_range> ranges, Act act) {
  settling answer;
  const auto found = consumers_.find(who);
  hear(who);
  for (const auto& range : ranges) {
    auto reached = range.first;
    if (found != consumers_.end()) {
      take(who, found->second, range, [&](offset_range piece, const lease& of) {
        if (reached < piece.first)
          answer.lost.push_back({reached, piece.first});
        reached = piece.end;
        act(found->second, piece, of);
      });
    }
    if (reached < range.end)
      answer.lost.push_back({reached, range.end});
  }
  return answer;
}

void dispatch::put(consumer_id who, consumer& into, message_offset end, lease what) {
  const offset_range range{what.first, end};
  into.held += end.value - what.first.value;
  held_ += end.value - what.first.value;
  into.bytes += what.bytes(range);
  deadlines_.emplace(what.until, who, end);
  into.leases.emplace(end, std::move(what));
  refresh(who, into);
}

settling dispatch::ack(const group& g, gathering& out, consumer_id who,
                       std::span<const offset_range> ranges) {
  proposal_number last;
  auto answer = take_all(who, ranges, [&](consumer&, offset_range piece, const lease&) {
    move(piece, message_state::none, {message_state::settling});
    last = out.ack(g.name(), piece);
  });
  answer.answered_by = last;
  return answer;
}

settling dispatch::hold(consumer_id who, std::span<const offset_range> ranges) {
  return take_all(who, ranges, [this](consumer&, offset_range piece, const lease&) {
    move(piece, message_state::none, {message_state::settling});
    in_transaction_.add(piece);
  });
}

settling dispatch::nack(const group& g, gathering& out, consumer_id who, message_offset offset,
                        std::optional<milliseconds> delay, std::string reason, const moment& now,
                        double random, after_failure then) {
  proposal_number last;
  spread drawn{random};
  if (delay)
    delay = std::clamp(*delay, milliseconds{0}, limits_.lease_max);
  reason = cut_reason(std::move(reason), limits_.reason_bytes_max);
  const auto one = just(offset);
  auto answer = take_all(who, {&one, 1}, [&](consumer& c, offset_range piece, const lease& of) {
    last = fail(g, out, piece, of, {failed_because::nack, reason, c.name, delay, then}, now, drawn);
    if (requeuing_.contains(offset)) {
      c.requeued.add(piece);
      requeued_by_.emplace(offset, who);
    }
  });
  answer.answered_by = last;
  return answer;
}

std::optional<held_message> dispatch::held(consumer_id who, message_offset offset) const {
  const auto found = consumers_.find(who);
  const auto* const piece = found == consumers_.end() ? nullptr : found->second.lease_of(offset);
  if (!piece)
    return std::nullopt;
  return held_message{{}, found->second.name, piece->attempt, piece->sums};
}

settling dispatch::extend(const group& g, consumer_id who, std::span<const offset_range> ranges,
                          milliseconds lease_time, const moment& now) {
  return renew(g, who, ranges, who, lease_time, now);
}

result<settling> dispatch::lend(const group& g, consumer_id who,
                                std::span<const offset_range> ranges, consumer_id to,
                                milliseconds lease_time, const moment& now) {
  if (const auto joined = join(g, to, consumers_.at(who).name, 0, 0); !joined)
    return joined.error();
  return renew(g, who, ranges, to, lease_time, now);
}

settling dispatch::renew(const group& g, consumer_id who, std::span<const offset_range> ranges,
                         consumer_id to, milliseconds lease_time, const moment& now) {
  std::vector<std::pair<message_offset, lease>> extended;
  auto answer = take_all(who, ranges, [&](const consumer& c, offset_range piece, lease of) {
    const auto duration = lease_time > milliseconds{0} ? lease_time : c.lease_under(g.policy());
    of.first = piece.first;
    of.until = now.steady + std::min(duration, limits_.lease_max);
    extended.emplace_back(piece.end, std::move(of));
  });
  for (auto& [end, what] : extended)
    put(to, consumers_.at(to), end, std::move(what));
  return answer;
}

settling dispatch::give_back(const group& g, consumer_id who, std::span<const offset_range> ranges,
                             std::uint32_t attempt) {
  std::vector<std::pair<message_offset, lease>> kept;
  auto answer = take_all(who, ranges, [&](consumer&, offset_range piece, const lease& of) {
    if (attempt != 0 && attempt != of.attempt) {
      kept.emplace_back(piece.end, of).second.first = piece.first;
      return;
    }
    keys_.release(piece); // it was asked to be somebody else's
    make_ready(g, piece);
    last_served_ = who; // so it is the others' turn first
  });
  for (auto& [end, other] : kept) {
    answer.lost.push_back({other.first, end});
    put(who, consumers_.at(who), end, std::move(other));
  }
  return answer;
}

/// Each delivery of `piece` failed: back after a delay, or a dead letter after the last attempt.
proposal_number dispatch::fail(const group& g, gathering& out, offset_range piece, const lease& of,
                               const failing& how, const moment& now, spread& random) {
  // What may be what consumers die of comes back at a time of its own, whatever the policy says:
  // with another partition's at the same moment it would be in the same hands again.
  constexpr double jitter_of_suspects = 0.2;
  move(piece, message_state::none, {message_state::settling});
  auto policy = g.policy();
  if (how.why == failed_because::disconnected && of.attempt > 1)
    policy.jitter = std::max(policy.jitter, jitter_of_suspects);
  proposal_number last;
  for (auto offset = piece.first; offset < piece.end; offset = after(offset)) {
    const auto known = g.attempts().find(offset);
    const auto first_delivered = known != g.attempts().end() && known->second.failed > 0
                                     ? known->second.first_delivered
                                     : of.delivered;
    const auto failing_for =
        known != g.attempts().end() ? known->second.failing_for : milliseconds{};
    if (is_last_attempt(policy, of.attempt, failing_for) || how.then == after_failure::bury) {
      last = out.bury(g.name(),
                      {.offset = offset,
                       .attempts = of.attempt,
                       .why = how.why,
                       .reason = how.reason,
                       .consumer = how.consumer,
                       .first_delivered = first_delivered,
                       .published = {},
                       .died = now.wall,
                       .message = {}},
                      of.bytes(just(offset)));
      continue;
    }
    const auto wait = how.delay ? *how.delay : delay_after(policy, of.attempt, random.next());
    if (wait == milliseconds{0} || (!how.delay && retries_in_order(policy)))
      requeuing_.add(just(offset));
    last = out.fail(g.name(), {.offset = offset,
                               .attempt = of.attempt,
                               .why = how.why,
                               .reason = how.reason,
                               .consumer = how.consumer,
                               .first_delivered = first_delivered,
                               .not_before = now.wall + wait});
  }
  return last;
}

/// Leases that ran out.
void dispatch::end_leases(const group& g, gathering& out, const moment& now, spread& random) {
  while (!deadlines_.empty() && std::get<0>(*deadlines_.begin()) <= now.steady) {
    const auto [until, who, end] = *deadlines_.begin();
    auto& c = consumers_.at(who);
    const auto first = c.leases.at(end).first;
    const failing why{.why = failed_because::lease_expired, .reason = {}, .consumer = c.name};
    take(who, c, {first, end},
         [&](offset_range piece, const lease& of) { fail(g, out, piece, of, why, now, random); });
    lapsed_.push_back({who, {first, end}});
    falls_silent(who, c, now);
  }
}

} // namespace waybill
