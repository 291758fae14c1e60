// Applies committed changes to one group's settled messages, attempts, dead letters and counts.
#include "actors/rules/delivery/group.hpp"

#include "actors/rules/books_marks.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <string_view>

namespace waybill {

group::group(const group_record& created, const offset_set& settled_by_all,
             std::span<const addressed_range> addressed, message_offset next)
    : name_{created.group}, policy_{created.policy}, start_{created.start}, settled_{
                                                                                settled_by_all} {
  settled_.add({message_offset{}, start_});
  if (start_ >= next)
    return;
  for (const auto& open : settled_.outside({start_, next}))
    counts_.arrived += tally_of(open);
  for (const auto& each : addressed) {
    if (each.group != name_)
      counts_.for_others += settle(each.offsets);
  }
}

group::group(const group_snapshot& from)
    : name_{from.group}, policy_{from.policy}, start_{from.start}, settled_{from.settled},
      attempts_{from.attempts}, dead_letters_{from.dead_letters}, transfers_{from.transfers},
      purged_{from.purged}, counts_{from.counts}, position_{from.position} {
  settled_.add({message_offset{}, from.floor});
  for (const auto& [until, ranges] : from.skipped)
    skipped_.emplace(until, offset_set{ranges});
  for (const auto& [begun, each] : transfers_)
    locked_.insert(each.dead_letters.begin(), each.dead_letters.end());
}

group_snapshot group::snapshot() const {
  group_snapshot into;
  into.group = name_;
  into.policy = policy_;
  into.start = start_;
  into.floor = floor();
  into.settled = settled_.ranges();
  if (into.floor.value > 0)
    into.settled.erase(into.settled.begin());
  into.attempts = attempts_;
  into.dead_letters = dead_letters_;
  into.counts = counts();
  into.position = position_;
  into.transfers = transfers_;
  into.purged = purged_.ranges();
  for (const auto& [until, some] : skipped_)
    into.skipped.emplace(until, some.ranges());
  return into;
}

void group::set_policy(const group_policy& policy) {
  if (policy.kind != policy_.kind)
    position_ = policy.kind == group_kind::offsets ? group_position{floor()} : group_position{};
  policy_ = policy;
}

tally group::settle(offset_range range) {
  const auto added = settled_.tally_outside(range);
  settled_.add(range);
  return added;
}

// Nothing before the start belongs to the group, also when the start lies ahead of the log.
void group::follow(const message_offset& next) {
  log_end_ = &next;
  counted_to_ = std::max(next, start_);
}

bool group::has_started() const { return position_.offset && !is_negative(*position_.offset); }

group_counts group::counts() const {
  auto all = counts_;
  if (log_end_ && counted_to_ < *log_end_)
    all.arrived += tally_of(offset_range{counted_to_, *log_end_});
  return all;
}

void group::pass_over(offset_range messages) {
  messages.first = std::max(messages.first, start_);
  if (messages.first >= messages.end)
    return;
  const auto added = settle(messages);
  WAYBILL_ASSERT(added == tally_of(messages)); // a message that has just arrived is not settled
  counts_.for_others += added;
}

std::uint64_t group::ack(offset_range range) {
  const auto added = settle(range);
  counts_.acked += added;
  if (added.count > 0 && !attempts_.empty())
    attempts_.erase(attempts_.lower_bound(range.first), attempts_.lower_bound(range.end));
  return added.count;
}

void group::roll_back(offset_range range) {
  counts_.rolled_back += settle(range);
  forget_skipped(range);
}

effect group::start(const attempt_started& what) {
  if (settled_.contains(what.offset) || what.attempt == 0)
    return effect::none;
  auto& state = attempts_[what.offset];
  if (what.attempt <= state.started)
    return effect::none;
  state.started = what.attempt;
  return effect::changed;
}

effect group::fail(const attempt_failed& what) {
  if (settled_.contains(what.offset) || what.attempt == 0)
    return effect::none;
  auto& state = attempts_[what.offset];
  if (what.attempt <= state.failed)
    return effect::none;
  const auto first_delivered = state.failed > 0 ? state.first_delivered : what.first_delivered;
  // A long pause between two failures is no outage: nobody has tried the message meanwhile.
  constexpr milliseconds pause_counted_max{60'000};
  const auto pause = std::clamp(what.not_before - state.not_before, {}, pause_counted_max);
  const bool counts = policy_.fail_for > milliseconds{0} && state.failed > 0;
  state = {.failed = what.attempt,
           .started = state.started,
           .why = what.why,
           .reason = what.reason,
           .consumer = what.consumer,
           .first_delivered = first_delivered,
           .not_before = what.not_before,
           .failing_for = counts ? state.failing_for + pause : milliseconds{0}};
  return effect::changed;
}

effect group::bury(const dead_letter& what) {
  if (settled_.add(just(what.offset)) == 0)
    return effect::none;
  attempts_.erase(what.offset);
  dead_letters_.emplace(what.offset, what.died);
  counts_.dead += tally_of(what.offset);
  counts_.expired += what.why == failed_because::expired ? 1 : 0;
  counts_.overflowed += what.why == failed_because::overflow ? 1 : 0;
  return effect::changed;
}

tally& group::count_of(discard_cause cause) {
  switch (cause) {
  case discard_cause::filter:
    return counts_.filtered;
  case discard_cause::retention:
  case discard_cause::delete_records:
    return counts_.dropped_unread;
  case discard_cause::unverified_commit:
    return counts_.acked;
  default:
    return counts_.skipped;
  }
}

/// A seek leaves messages that were skipped earlier their time, unless it skips for good.
void group::discard(offset_range range, discard_cause cause, wall_time kept_until,
                    std::vector<offset_range>& released) {
  for (const auto& unread : settled_.outside(range)) {
    released.push_back(unread);
    if (kept_until != wall_time{})
      skipped_[kept_until].add(unread);
  }
  if (takes_skipped(cause) || (cause == discard_cause::seek && kept_until == wall_time{})) {
    for (const auto& [until, some] : skipped_)
      std::ranges::copy(some.inside(range), std::back_inserter(released));
    forget_skipped(range);
  }
  count_of(cause) += settle(range);
  attempts_.erase(attempts_.lower_bound(range.first), attempts_.lower_bound(range.end));
  if (cause == discard_cause::purge && policy_.kind == group_kind::offsets &&
      position_.offset < floor())
    position_ = {floor(), position_.metadata, position_.fence};
}

void group::forget_skipped(offset_range range) {
  for (auto& [until, some] : skipped_)
    some.remove(range);
  std::erase_if(skipped_, [](const auto& each) { return each.second.empty(); });
}

void group::let_go(wall_time due) { skipped_.erase(skipped_.begin(), skipped_.upper_bound(due)); }

std::vector<offset_range> group::go_back(offset_range rest, const offset_set& may_be_gone,
                                         std::span<const addressed_range> addressed) {
  auto again = reopen(rest, may_be_gone, addressed);
  if (policy_.kind == group_kind::offsets)
    // The target may be gone, which would make clients reset. The last commit's epoch would make
    // them go back to where that epoch ended.
    position_ = {floor(), position_.metadata, position_.fence};
  return again;
}

std::vector<offset_range> group::reopen(offset_range rest, const offset_set& may_be_gone,
                                        std::span<const addressed_range> addressed) {
  if (start_ > rest.first) {
    settled_.remove({rest.end, start_}); // a start that lay ahead of the log
    start_ = rest.first;
    counted_to_ = std::min(counted_to_, rest.end);
  }
  offset_set again{settled_.inside(rest)};
  for (const auto& range : may_be_gone.inside(rest))
    again.remove(range);
  for (const auto& range : purged_.inside(rest))
    again.remove(range);
  for (const auto& each : addressed) {
    if (each.group != name_)
      again.remove(each.offsets);
  }
  for (const auto& [offset, died] : dead_letters_)
    again.remove(just(offset));
  for (const auto& range : again.ranges()) { // all of them are settled
    counts_.reopened += tally_of(range);
    settled_.remove(range);
    forget_skipped(range);
  }
  return again.ranges();
}

void group::hold_again(offset_range dead_letters, wall_time now) {
  for (const auto& range : settled_.inside(dead_letters))
    for (auto offset = range.first; offset < range.end; offset = after(offset))
      if (dead_letters_.emplace(offset, now).second) {
        counts_.reopened += tally_of(offset);
        counts_.dead += tally_of(offset);
      }
}

std::vector<offset_range> group::dead_letter_ranges() const {
  offset_ranges held;
  for (const auto& [offset, died] : dead_letters_)
    add_behind(held, just(offset));
  return held;
}

void group::saw_dropped(std::uint64_t many) {
  counts_.dropped_seen =
      std::max(counts_.dropped_seen, std::min(many, counts_.dropped_unread.count));
}

std::vector<message_offset> group::release(std::span<const message_offset> dead_letters,
                                           fate what) {
  std::vector<message_offset> released;
  auto& counted = what == fate::redriven ? counts_.redriven : counts_.purged;
  for (const auto each : dead_letters) {
    if (locked_.contains(each) || dead_letters_.erase(each) == 0)
      continue;
    released.push_back(each);
    counted += tally_of(each);
  }
  return released;
}

void group::begin(const transfer_state& what, log_index at) {
  const auto is_free = [this](message_offset each) {
    return dead_letters_.contains(each) && !locked_.contains(each);
  };
  if (what.dead_letters.empty() || !std::ranges::all_of(what.dead_letters, is_free))
    return;
  transfers_.emplace(at, what);
  locked_.insert(what.dead_letters.begin(), what.dead_letters.end());
}

std::vector<message_offset> group::apply(const transfer_record& r, log_index at) {
  if (r.action == transfer_action::begin) {
    begin(r.what, at);
    return {};
  }
  const auto found = transfers_.find(r.begun);
  if (found == transfers_.end())
    return {};
  if (r.action == transfer_action::doubt) {
    found->second.doubt = r.reason;
    return {};
  }
  const auto letters = std::move(found->second.dead_letters);
  transfers_.erase(found);
  for (const auto each : letters)
    locked_.erase(each);
  if (r.action == transfer_action::abandon)
    return {};
  return release(letters, fate::redriven);
}

std::uint64_t group::digest(bool has_sums) const {
  std::vector<std::uint64_t> numbers{counts_.expired,      start_.value,           floor().value,
                                     settled_.count(),     settled_.range_count(), attempts_.size(),
                                     dead_letters_.size(), transfers_.size()};
  const auto arrived = counts().arrived;
  for (const auto* each :
       {&arrived, &counts_.acked, &counts_.dead, &counts_.redriven, &counts_.purged,
        &counts_.for_others, &counts_.skipped, &counts_.reopened, &counts_.dropped_unread}) {
    numbers.push_back(each->count);
    numbers.push_back(has_sums ? each->sum : 0);
  }
  // Left out while they are 0, so that a state of release 0.1.0 keeps its digest.
  if (counts_.filtered.count + counts_.rolled_back.count > 0)
    numbers.insert(numbers.end(), {counts_.filtered.count, counts_.filtered.sum,
                                   counts_.rolled_back.count, counts_.rolled_back.sum});
  if (counts_.compacted.count > 0)
    numbers.insert(numbers.end(), {counts_.compacted.count, counts_.compacted.sum});
  if (counts_.overflowed > 0)
    numbers.push_back(counts_.overflowed);
  if (position_.offset)
    numbers.insert(numbers.end(), {position_.offset->value, position_.fence});
  for (const auto& [until, some] : skipped_) {
    numbers.push_back(static_cast<std::uint64_t>(until.time_since_epoch().count()));
    numbers.push_back(some.count());
  }
  return digest_of(numbers);
}

std::uint64_t group::in_doubt() const {
  return static_cast<std::uint64_t>(std::ranges::count_if(
      transfers_, [](const auto& each) { return each.second.doubt.has_value(); }));
}

std::uint64_t group::settled_ranges() const {
  return settled_.range_count() - (settled_.floor().value > 0 ? 1 : 0);
}

std::uint64_t group::skipped_ranges() const {
  std::uint64_t ranges = 0;
  for (const auto& [until, some] : skipped_)
    ranges += some.range_count();
  return ranges;
}

bool group::is_done_with(message_offset offset) const {
  return settled_.contains(offset) && std::ranges::none_of(skipped_, [offset](const auto& each) {
           return each.second.contains(offset);
         });
}

message_offset group::first_needed() const {
  auto lowest = floor();
  for (const auto& [until, some] : skipped_)
    lowest = std::min(lowest, some.first());
  return lowest;
}

offset_set group::purgeable(message_offset end, std::span<const offset_range> in_hand) const {
  const offset_range before{message_offset{}, end};
  offset_set open{settled_.outside(before)};
  for (const auto& each : in_hand)
    open.remove(each);
  for (const auto& [until, some] : skipped_)
    for (const auto& range : some.inside(before))
      open.add(range);
  return open;
}

std::uint64_t group::unsettled(message_offset next) const {
  // Offsets beyond the log are settled only by a start that lies ahead of the log.
  const auto ahead = start_ > next ? start_.value - next.value : 0;
  return next.value - (settled_.count() - ahead);
}

offset_set group::unsettled_of(const offset_set& some, message_offset end) const {
  offset_set open;
  for (const auto& range : some.inside({floor(), end}))
    for (const auto& part : settled_.outside(range))
      open.add(part);
  return open;
}

bool takes_skipped(discard_cause cause) {
  return cause != discard_cause::seek && !is_seekable(cause);
}

bool is_last_attempt(const group_policy& policy, std::uint32_t attempt, milliseconds failing_for) {
  return attempt >= policy.attempts_max && failing_for >= policy.fail_for;
}

milliseconds delay_after(const group_policy& policy, std::uint32_t attempt, double random) {
  const bool is_extra = policy.fail_for > milliseconds{0} && attempt >= policy.attempts_max;
  const milliseconds least{is_extra ? 1'000 : 0};
  if (policy.delay <= milliseconds{0})
    return least;
  const double longest = 10.0 * 365 * 24 * 3'600'000; // beyond it a double no longer fits the type
  double wait = static_cast<double>(policy.delay.count()) *
                std::pow(std::max(policy.factor, 1.0), static_cast<double>(attempt) - 1.0);
  wait = std::min({wait, static_cast<double>(policy.delay_max.count()), longest});
  wait *= 1.0 + policy.jitter * (2.0 * random - 1.0);
  return std::max(milliseconds{std::llround(wait)}, least);
}

wall_time skipped_until(wall_time now, milliseconds least) {
  const auto step = std::max(least / 24, milliseconds{1});
  const auto steps = ((now + least).time_since_epoch() + step - milliseconds{1}) / step;
  return wall_time{steps * step};
}

std::string cut_reason(std::string text, std::size_t bytes_max) {
  if (text.size() <= bytes_max)
    return text;
  constexpr std::string_view mark = "…";
  const bool marked = bytes_max >= mark.size();
  std::size_t keep = marked ? bytes_max - mark.size() : bytes_max;
  while (keep > 0 && (static_cast<unsigned char>(text[keep]) & 0xC0) == 0x80)
    --keep; // not in the middle of a character
  text.resize(keep);
  if (marked)
    text += mark;
  return text;
}

} // namespace waybill
