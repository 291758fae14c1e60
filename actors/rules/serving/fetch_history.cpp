// Notes fetched ranges, and holds commits against them.
#include "actors/rules/serving/fetch_history.hpp"

#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/offset_reading.hpp"

namespace waybill {

namespace {

constexpr std::uint64_t fetched_ranges_max = 1'000;

/// @returns the range that was forgotten to make room; empty: none
offset_range add_bounded(offset_set& to, offset_range range) {
  to.add(range);
  if (to.range_count() <= fetched_ranges_max)
    return {};
  const offset_range oldest{to.first(), to.first_outside(to.first())};
  to.remove(oldest);
  return oldest;
}

} // namespace

void fetch_history::leads() {
  unknown_.add({message_offset{}, context_.lead().state().next_offset()});
}

bool fetch_history::has_passed_over(const std::string& group, offset_range messages) const {
  const auto own = since_creation_.find(group);
  if (own == since_creation_.end())
    return false;
  const auto& [fetched, before] = own->second;
  return before.waits < seen_.waits && before.starts_at_end < seen_.starts_at_end &&
         before.earlier_starts == seen_.earlier_starts && fetched.inside(messages).empty();
}

void fetch_history::note_fetch(offset_range offsets) {
  if (const auto forgotten = add_bounded(fetched_, offsets); forgotten.first < forgotten.end)
    unknown_.add({message_offset{}, forgotten.end});
  for (auto& [group, each] : since_creation_)
    add_bounded(each.fetched, offsets);
}

/// A member that goes on from its own position must not acknowledge what was just brought back.
void fetch_history::applied(const entry& /*e*/, const applied_entry& changes,
                            const own_entry& /*known*/) {
  const auto* const record = std::get_if<group_record>(&changes.record);
  if (record == nullptr)
    return;
  if ((record->action == group_action::commit && !is_negative(record->start)) ||
      record->action == group_action::remove)
    since_creation_.erase(record->group);
  if (const auto policy = context_.groups().policy_of(record->group);
      record->action != group_action::restore || !policy || policy->kind != group_kind::offsets)
    return;
  const offset_range again{context_.groups().first_unsettled(record->group, {}),
                           record->purged.empty() ? message_offset{} : record->purged.back().end};
  fetched_.remove(again);
  unknown_.remove(again);
}

fetch_history::doubt fetch_history::check_commit(const std::string& group,
                                                 const std::vector<offset_range>& covered,
                                                 message_offset lowest_pending) const {
  if (covered.empty())
    return {};
  const auto& groups = context_.groups();
  auto position = position_of(groups, group).offset;
  if (position && is_negative(*position))
    position.reset(); // the group may start at the end, like a new one
  const auto end = covered.back().end;
  const auto floor = groups.first_unsettled(group, {});
  const auto reopened =
      lowest_pending < position.value_or(floor) ? std::min(lowest_pending, end) : end;
  const offset_range open{std::min(floor, reopened), end};
  const auto own = since_creation_.find(group);
  const bool is_known = own != since_creation_.end();
  auto outside = (is_known ? own->second.fetched : fetched_).outside(open);
  // Its position lay beyond the end of the log, so it has not read what has come before that.
  const bool was_ahead = position && floor < *position && *position <= end &&
                         position_of(groups, group).leader_epoch == -1;
  if (was_ahead)
    outside.push_back({floor, *position});
  outside = common(covered, to_set(std::move(outside)));
  offset_set doubted{unsettled_in(groups, group, outside)};
  if (reopened < end)
    for (const auto& each : common(outside, {{reopened, end}}))
      doubted.add(each);
  // What lies before a proven jump was jumped over too. A first commit needs no proof, since the
  // group may have started at the end under an earlier leader.
  const bool has_jumped = is_known || (!position && context_.has_version_0_4())
                              ? !doubted.empty()
                              : !without(doubted.ranges(), unknown_.inside(open)).empty();
  if (has_jumped || (was_ahead && !doubted.inside({floor, *position}).empty()))
    return {position ? discard_cause::unfetched_commit : discard_cause::start_at_end,
            doubted.ranges()};
  if (context_.has_version_0_4())
    return {};
  // Until there is history, the trash keeps what a group may not have read.
  auto unverified = position ? doubted.ranges() : unsettled_in(groups, group, covered);
  return {unverified.empty() ? discard_cause::none : discard_cause::unverified_commit,
          std::move(unverified)};
}

} // namespace waybill
