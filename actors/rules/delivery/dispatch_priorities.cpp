// Which waiting message goes first: priorities, and the place of a retry among the others. See
// dispatch.hpp.
//
// A group with priorities reads each message as soon as it is ready, and moves it to `ranked_` or
// `ranked_retries_`. Nothing of that is stored, so a new leader reads the backlog again.
#include "actors/rules/delivery/dispatch.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

/// Deliveries wait so long for a backlog to be read. Then the best that is known goes out.
constexpr milliseconds ranking_timeout{2'000};

} // namespace

// ---- ranking ------------------------------------------------------------------------------------

/// One call of `rank`.
struct dispatch::ranking {
  dispatch& of;
  const priority_lookup& look;
  std::set<message_offset>& wanted;
  std::size_t left = 0;   ///< messages that this call may still look up
  std::uint64_t room = 0; ///< in `ranked_`
  bool is_behind = false;

  /// Moves the messages to their levels, as far as it can. @returns what it has moved
  offset_range sort(offset_range range, message_state from, message_state to) {
    offset_range done{range.first, range.first};
    for (; done.end < range.end; done.end = after(done.end), --left) {
      const auto priority = left > 0 ? look(done.end) : std::nullopt;
      if (!priority) {
        if (left > 0)
          wanted.insert(done.end);
        is_behind = true;
        break;
      }
      of.move(just(done.end), from, {.state = to, .priority = std::min(*priority, of.priorities_)});
    }
    return done;
  }

  /// Likewise, within `room`.
  offset_range sort_within_room(offset_range range, message_state from) {
    range.end.value = range.first.value + std::min(range.end.value - range.first.value, room);
    const auto done = sort(range, from, message_state::ranked);
    room -= done.end.value - done.first.value;
    return done;
  }

  [[nodiscard]] bool goes_on() const { return !is_behind && room > 0; }
};

void dispatch::restart_ranking(const group& g) {
  for (std::size_t level = 0; level < ranked_.levels().size(); ++level) {
    for (const auto& range : ranked_.levels()[level].ranges())
      move(range, message_state::ranked, {message_state::due});
    for (const auto& range : ranked_retries_.levels()[level].ranges())
      move(range, message_state::ranked_retry, {message_state::retry});
  }
  priorities_ = g.policy().priorities;
  ranked_ = ranked_retries_ = priorities_ > 0 ? priority_levels{priorities_} : priority_levels{};
  is_ranking_behind_ = false;
  ranking_deadline_.reset();
}

void dispatch::fall_behind(const moment& now) {
  if (!std::exchange(is_ranking_behind_, true))
    ranking_deadline_ = now.steady + ranking_timeout;
}

bool dispatch::rank(const group& g, message_offset next, const moment& now,
                    const priority_lookup& look, std::size_t most,
                    std::set<message_offset>& wanted) {
  if (priorities_ == 0 || pauses_ > 0)
    return false;
  keep_order(g, now); // the group may have been ordered until now
  const auto room = limits_.ranked_max - std::min(limits_.ranked_max, ranked_.count());
  ranking with{*this, look, wanted, most, room};
  while (!retries_.empty() && !with.is_behind) {
    const auto first = retries_.first();
    with.sort({first, retries_.first_outside(first)}, message_state::retry,
              message_state::ranked_retry);
  }
  // One whose attempt is recorded stays: it must go out also while the group is held back.
  for (auto at = returned_.first_inside({}); at && with.goes_on();
       at = returned_.first_inside(after(*at)))
    if (!g.attempts().contains(*at))
      with.sort_within_room(just(*at), message_state::returned);
  rank_first_deliveries(g, next, with);
  if (with.is_behind) {
    fall_behind(now);
  } else {
    is_ranking_behind_ = false;
    ranking_deadline_.reset();
  }
  return with.is_behind && with.left == 0;
}

/// Only what the cursor has passed is ranked: the filter never stops before such a message.
void dispatch::rank_first_deliveries(const group& g, message_offset next, ranking& with) {
  const auto limit = fresh_limit(g, next);
  filter_.list_arrivals(g, next);
  while (with.goes_on()) {
    auto fresh = next_fresh(g, limit);
    if (!due_.empty() && due_.first() < cursor_) {
      const offset_range due{due_.first(), std::min(due_.first_outside(due_.first()), cursor_)};
      with.sort_within_room(due, message_state::due);
    } else if (fresh.first >= fresh.end) {
      return;
    } else if (filter_.stops_delivery(g, fresh.first)) {
      with.is_behind = true;
    } else {
      fresh.end =
          std::min(fresh.end, filter_.unexamined().first_inside(fresh.first).value_or(fresh.end));
      cursor_ = with.sort_within_room(fresh, message_state::none).end;
    }
  }
}

/// A group that is held back serves its oldest messages, which closes the gaps.
/// @param unranked the lowest of the other ready messages
std::optional<message_offset> dispatch::next_ranked(const group& g,
                                                    std::optional<message_offset> unranked,
                                                    message_offset limit) const {
  if (!returned_.empty())
    return returned_.first();
  if (!held_back(g)) {
    const auto best = ranked_.most_urgent();
    return best ? best : unranked;
  }
  const auto oldest = ranked_.oldest();
  return oldest && *oldest < limit && (!unranked || *oldest < *unranked) ? oldest : unranked;
}

// ---- retries ------------------------------------------------------------------------------------

/// A retry takes a consumer's room before its attempt is committed. So it must leave room for the
/// messages that come before it.
void dispatch::begin_retries(const group& g, gathering& out) {
  if (!has_retries() || ranking_deadline_)
    return;
  std::uint64_t room = 0;
  for (const auto who : open_)
    room += consumers_.at(who).room();
  if (priorities_ == 0)
    return begin_retries_among(g, out, retries_, returned_, room);
  room -= std::min(room, returned_.count());
  const offset_set none;
  for (auto priority = priorities_ + 1; priority-- > 0;)
    begin_retries_among(g, out, ranked_retries_.at(priority),
                        held_back(g) ? none : std::as_const(ranked_.at(priority)), room);
}

/// Lowers `room` by the retries that it begins, and by all of `ready`.
void dispatch::begin_retries_among(const group& g, gathering& out, const offset_set& retries,
                                   const offset_set& ready, std::uint64_t& room) {
  std::uint64_t earlier = 0;
  for (message_offset counted; !retries.empty() && !open_.empty(); --room) {
    const auto offset = retries.first();
    for (const auto& each : ready.inside({std::exchange(counted, offset), offset}))
      earlier += each.end.value - each.first.value;
    if (room <= earlier || (is_single_ && !requeuing_.empty() && requeuing_.first() < offset) ||
        waits_for_pause(offset))
      break;
    begin_attempt(g, out, offset,
                  priorities_ > 0 ? message_state::ranked_retry : message_state::retry,
                  next_open());
  }
  room -= std::min(room, ready.count());
}

/// Whether a retry that comes before this ready message waits for the next proposal to begin it.
bool dispatch::follows_a_retry(message_offset offset) const {
  if (priorities_ == 0)
    return !retries_.empty() && retries_.first() < offset;
  const auto retry = ranked_retries_.most_urgent();
  if (!retry || !returned_.empty())
    return false;
  const auto its = ranked_retries_.priority_of(*retry), own = ranked_.priority_of(offset);
  return its > own || (its == own && *retry < offset);
}

/// A single active consumer gets its messages in order, also those that a failed one had held.
bool dispatch::would_overtake(message_offset offset) const {
  return is_single_ &&
         ((!requeuing_.empty() && requeuing_.first() < offset) ||
          (!starting_.empty() && starting_.begin()->first < offset) || follows_a_retry(offset));
}

} // namespace waybill
