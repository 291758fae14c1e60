// These run for every fetch or commit, so they avoid sets of all groups' messages.
#include "actors/rules/delivery/offset_reading.hpp"

#include "actors/rules/delivery/groups_content.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"

#include <algorithm>
#include <iterator>

namespace waybill {

message_offset first_unread(const groups_state& state) {
  const auto& all = state.read();
  auto first = all.groups.empty() ? all.settled_by_all.floor() : all.next;
  if (!all.lowest_needed)
    for (const auto& [name, each] : all.groups)
      all.lowest_needed =
          std::min(all.lowest_needed.value_or(each.first_needed()), each.first_needed());
  first = std::min(first, all.lowest_needed.value_or(first));
  if (!all.transactions.undecided_offsets().empty())
    first = std::min(first, all.transactions.undecided_offsets().first());
  if (!all.unclaimed.empty())
    first = std::min(first, all.unclaimed.first());
  return first;
}

message_offset log_start_of(const groups_state& state) {
  const auto next = state.read().next;
  const auto promised = state.history().purged().first_outside(state.kept_from().value_or(next));
  return std::min({first_unread(state), promised, state.history_start(),
                   state.trash().seekable().first_inside(state.reopenable_from()).value_or(next)});
}

std::vector<offset_range> unsettled_without_groups(const groups_state& state) {
  return state.read().settled_in_common().outside({message_offset{}, state.read().next});
}

std::vector<offset_range> released_from(const groups_state& state, message_offset first) {
  const auto& all = state.read();
  const offset_range later{std::max(first, all.dropped_below), all.next};
  auto gone =
      without(all.out_of_reach().inside(later), all.transactions.rolled_back().inside(later));
  gone = without(gone, all.history.purged().inside(later));
  for (const auto& each : all.addressed)
    gone = without(gone, {each.offsets});
  return gone;
}

group_position position_of(const groups_state& state, std::string_view group) {
  const auto found = state.read().groups.find(group);
  if (found == state.read().groups.end())
    return {};
  const auto& g = found->second;
  return g.policy().kind == group_kind::offsets ? g.position() : group_position{g.floor()};
}

group_position resume_position(const groups_state& state, std::string_view group, wall_time now) {
  auto position = position_of(state, group);
  if (!position.offset || is_negative(*position.offset) || position.leader_epoch >= -1)
    return position;
  position.leader_epoch = beyond_the_end(position.leader_epoch);
  const auto arrived =
      unsettled_in(state, group, acknowledged_by_commit(state, group, *position.offset, now));
  if (!arrived.empty()) {
    position.offset = arrived.front().first;
    position.leader_epoch = -1;
  }
  return position;
}

/// Without a position, a group's members began no earlier than at its first message.
bool has_reader_at(const groups_state& state, message_offset offset) {
  return std::ranges::any_of(state.read().groups, [&](const auto& named) {
    const auto& g = named.second;
    const auto settled =
        g.counts().arrived.count + g.counts().reopened.count - g.unsettled(state.read().next);
    const message_offset first{g.floor().value - std::min(g.floor().value, settled)};
    return g.policy().kind == group_kind::offsets && g.position().offset.value_or(first) <= offset;
  });
}

std::vector<offset_range> unsettled_in(const groups_state& state, std::string_view group,
                                       const std::vector<offset_range>& messages) {
  const auto& settled = state.read().groups.find(group)->second.settled();
  std::vector<offset_range> open;
  for (const auto& range : messages)
    std::ranges::copy(settled.outside(range), std::back_inserter(open));
  return open;
}

std::vector<offset_range> revived_in(const groups_state& state, offset_range range) {
  const auto& all = state.read();
  offset_set open;
  const auto count = tally_of(range).count;
  for (auto at = all.groups.begin(); at != all.groups.end() && open.count() < count; ++at)
    if (at->second.policy().kind == group_kind::offsets)
      for (const auto& each : at->second.settled().outside(range))
        open.add(each);
  if (open.empty())
    return {};
  for (auto at = all.timed.lower_bound(range.first); at != all.timed.end() && at->first < range.end;
       ++at)
    if (at->second.expires != wall_time{})
      open.remove(just(at->first));
  for (auto run = all.expiries.from(range.first); run && run->offsets.first < range.end;
       run = all.expiries.from(run->offsets.end))
    open.remove(run->offsets);
  return open.ranges();
}

std::uint64_t settled_ahead(const groups_state& state, std::string_view group) {
  const auto& all = state.read();
  const auto& g = all.groups.find(group)->second;
  auto ahead = without(g.settled().inside({g.floor(), all.next}), g.dead_letter_ranges());
  ahead = without(ahead, all.transactions.rolled_back().ranges());
  for (const auto& each : all.addressed)
    ahead = without(ahead, {each.offsets});
  return std::min(tally_of(ahead).count, g.counts().acked.count);
}

bool is_dormant(const groups_state& state, message_offset timed) {
  return state.read().dormant.contains(timed) && !state.read().unclaimed.contains(timed);
}

std::optional<std::pair<message_offset, milliseconds>> first_delayed(const groups_state& state,
                                                                     message_offset from,
                                                                     const arrival_times& arrivals,
                                                                     const moment& now) {
  const auto& all = state.read();
  for (auto at = all.timed.lower_bound(from); at != all.timed.end(); ++at)
    if (const auto wait = arrivals.until_due(at->first, at->second, now);
        wait.count() > 0 && !is_dormant(state, at->first))
      return std::pair{at->first, wait};
  return std::nullopt;
}

std::vector<offset_range> discarded_in(const groups_state& state, offset_range range) {
  const auto& all = state.read();
  offset_ranges found;
  for (const auto& [id, each] : all.trash.items())
    std::ranges::copy(each.messages.inside(range), std::back_inserter(found));
  const auto purged = all.history.purged().inside(range);
  if (found.empty() && purged.empty())
    return found;
  found = without(to_set(std::move(found)), all.trash.seekable().inside(range));
  found.insert(found.end(), purged.begin(), purged.end());
  found = to_set(std::move(found));
  return found.empty() ? found : without(found, state.needed());
}

std::uint64_t revivals_of(const groups_state& state) { return state.read().revivals; }

bool awaits_redriven(const groups_state& state, std::string_view group) {
  return std::ranges::any_of(state.read().addressed, [&](const addressed_range& each) {
    return state.first_unsettled(group, each.offsets.first) < each.offsets.end;
  });
}

std::vector<offset_range> acknowledged_by_commit(const groups_state& state, std::string_view group,
                                                 message_offset end, wall_time now) {
  const auto& all = state.read();
  const auto& g = all.groups.find(group)->second;
  end = std::min(end, all.next);
  offset_set acknowledged;
  acknowledged.add({message_offset{}, end}); // an earlier entry may still lower the floor
  const auto leave_out = [&](offset_range range) {
    for (const auto& open : g.settled().outside(range))
      acknowledged.remove(open);
  };
  for (const auto& each : all.transactions.undecided_offsets().inside({message_offset{}, end}))
    acknowledged.remove(each);
  for (const auto& each : all.addressed)
    leave_out(each.offsets);
  for (auto at = all.timed.lower_bound(g.floor()); at != all.timed.end() && at->first < end; ++at)
    if (at->second.expires != wall_time{} && at->second.expires <= now)
      leave_out(just(at->first));
  for (auto run = all.expiries.from(g.floor()); run && run->offsets.first < end;
       run = all.expiries.from(run->offsets.end))
    if (run->expires <= now)
      leave_out(run->offsets);
  return acknowledged.ranges();
}

} // namespace waybill
