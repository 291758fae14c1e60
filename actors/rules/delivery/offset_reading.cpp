// These run for every fetch or commit, so none of them builds a set of all groups' messages.
#include "actors/rules/delivery/offset_reading.hpp"

#include "actors/rules/delivery/groups_content.hpp"

#include <algorithm>

namespace waybill {

message_offset first_unread(const groups_state& state) {
  const auto& all = state.read();
  auto first = all.groups.empty() ? all.settled_by_all.floor() : all.next;
  for (const auto& [name, each] : all.groups)
    first = std::min(first, each.first_needed());
  if (!all.transactions.undecided().empty())
    first = std::min(first, all.transactions.undecided_offsets().first());
  return first;
}

message_offset log_start_of(const groups_state& state) {
  return std::min(first_unread(state), state.kept_from().value_or(state.read().next));
}

group_position position_of(const groups_state& state, std::string_view group) {
  const auto found = state.read().groups.find(group);
  if (found == state.read().groups.end())
    return {};
  const auto& g = found->second;
  return g.policy().kind == group_kind::offsets ? g.position() : group_position{g.floor()};
}

bool has_reader_at(const groups_state& state, message_offset offset) {
  return std::ranges::any_of(state.read().groups, [offset](const auto& each) {
    return each.second.policy().kind == group_kind::offsets &&
           each.second.position().offset <= offset;
  });
}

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
