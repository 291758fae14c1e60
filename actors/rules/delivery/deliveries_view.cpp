// Questions that need both halves of the delivery state: for people, alarms and the books.
#include "actors/rules/delivery/deliveries_impl.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill {

std::optional<purge_effect> deliveries::purge_of(std::string_view group,
                                                 message_offset before) const {
  const auto member = impl_->peek(group);
  if (!member)
    return std::nullopt;
  const auto end = std::min(before, impl_->state.next);
  const auto in_hand = member->leading.out_ranges();
  purge_effect effect;
  effect.record = {group_action::purge, std::string{group}, {}, {}};
  auto& purged = effect.record.purged;
  purged = member->state.purgeable(end, in_hand).ranges();
  for (const auto& range : purged) {
    const auto unread = member->state.settled().tally_outside(range).count;
    effect.messages += unread;
    effect.skipped += range.end.value - range.first.value - unread;
  }
  for (const auto& range : in_hand)
    effect.in_hand += std::min(range.end, end).value - std::min(range.first, end).value;
  effect.undecided =
      member->state.unsettled_of(impl_->state.transactions.undecided_offsets(), end).count();
  effect.is_whole = purged.size() <= purged_ranges_max;
  if (!effect.is_whole)
    purged.resize(purged_ranges_max);
  return effect;
}

std::optional<group_count> deliveries::count_of(std::string_view group) const {
  const auto member = impl_->peek(group);
  if (!member)
    return std::nullopt;
  const auto& [state, leading] = *member;
  const auto unsettled = state.unsettled(impl_->state.next);
  return group_count{.ready = unsettled - leading.out_count() - leading.overflowed_count() -
                              leading.delayed_count() - impl_->state.undecided_in(state).count(),
                     .unsettled = unsettled,
                     .dead_held = state.dead_held(),
                     .receiving = leading.receiving_count(),
                     .is_closed = impl_->state.is_closed};
}

bool deliveries::has_letters(std::string_view group) const {
  const auto member = impl_->peek(group);
  if (!member)
    return false;
  const auto& [state, leading] = *member;
  return state.dead_held() > 0 || leading.has_pending_letters();
}

const std::string& deliveries::group_of(consumer_id who) const {
  return impl_->consumers.at(who)->state.name();
}

std::optional<group_fill> deliveries::fill_of(std::string_view group) const {
  const auto member = impl_->peek(group);
  if (!member)
    return std::nullopt;
  const auto& [state, leading] = *member;
  const auto ranges = state.settled_ranges();
  const auto& counts = state.counts();
  group_fill fill;
  fill.settled_ranges = ranges - std::min(ranges, leading.excused_gaps());
  fill.waiting = state.attempts().size();
  fill.behind = leading.behind_count();
  fill.consumers = leading.consumer_count();
  fill.held_back = leading.held_back(state);
  fill.settled =
      (counts.acked + counts.dead + counts.for_others + counts.skipped + counts.reopened).count;
  fill.unsettled = state.unsettled(impl_->state.next);
  fill.leased = leading.out_count();
  fill.due = fill.unsettled - leading.delayed_count() - impl_->state.undecided_in(state).count();
  fill.dead_held = state.dead_held();
  fill.in_doubt = state.in_doubt();
  fill.silent = leading.silent();
  return fill;
}

std::vector<consumer_view> deliveries::consumers_of(std::string_view group,
                                                    const moment& now) const {
  const auto member = impl_->peek(group);
  return member ? member->leading.consumer_views(now) : std::vector<consumer_view>{};
}

std::vector<consumer_view> deliveries::holders_of(std::string_view group) const {
  const auto member = impl_->peek(group);
  return member ? member->leading.holder_views() : std::vector<consumer_view>{};
}

std::optional<std::pair<message_offset, wall_time>>
deliveries::next_delayed(std::string_view group, const moment& now) const {
  const auto member = impl_->peek(group);
  return member ? member->leading.next_delayed(now) : std::nullopt;
}

std::vector<std::string> deliveries::passed_limits(std::string_view group) const {
  const auto member = impl_->peek(group);
  return member ? member->leading.passed_limits(member->state) : std::vector<std::string>{};
}

std::vector<std::string> deliveries::active_groups() const {
  std::vector<std::string> names;
  for (const auto& [name, each] : impl_->groups)
    names.push_back(name);
  return names;
}

std::vector<group_view> deliveries::views() const {
  std::vector<std::string> names;
  for (const auto& [name, each] : impl_->state.groups)
    names.push_back(name);
  return views(names);
}

std::vector<group_view> deliveries::views(std::span<const std::string> groups) const {
  std::vector<group_view> all;
  all.reserve(groups.size());
  for (const auto& name : groups) {
    const auto member = impl_->peek(name);
    if (!member)
      continue;
    const auto& [state, leading] = *member;
    group_view view;
    view.group = name;
    view.policy = state.policy();
    view.start = state.start_offset();
    view.floor = state.floor();
    if (state.has_started())
      view.committed = state.position().offset;
    view.leased = leading.out_count() + leading.overflowed_count();
    view.delayed = leading.delayed_count();
    const auto unsettled = state.unsettled(impl_->state.next);
    view.undecided = impl_->state.undecided_in(state).count();
    const auto placed = view.leased + view.delayed + view.undecided;
    WAYBILL_ASSERT(unsettled >= placed); // a message is in one place
    view.ready = unsettled - placed;
    view.unexamined = std::min(view.ready, leading.filter().unexamined_count(impl_->state.next));
    view.counts = state.counts();
    view.dead_held = state.dead_held();
    view.consumers = leading.shown_consumer_count();
    view.settled_ranges = state.settled_ranges();
    view.behind = leading.behind_count();
    view.held_back = leading.held_back(state);
    for (const auto& [until, some] : state.skipped()) {
      view.skipped += some.count();
      view.skipped_until = view.skipped_until == wall_time{} ? until : view.skipped_until;
    }
    all.push_back(std::move(view));
  }
  return all;
}

std::vector<out_view> deliveries::out() const {
  std::vector<out_view> all;
  for (const auto& [name, state] : impl_->state.groups) {
    const auto& leading = impl_->peek(name)->leading;
    all.push_back({name, leading.out_ranges(), leading.delayed_ranges(),
                   impl_->state.undecided_in(state).ranges()});
  }
  return all;
}

std::vector<standing> deliveries::standings_of(message_offset offset) const {
  using place = standing::place;
  const bool is_undecided = impl_->state.transactions.undecided_offsets().contains(offset);
  std::vector<standing> all;
  for (const auto& [name, state] : impl_->state.groups) {
    const auto& leading = impl_->peek(name)->leading;
    const auto now = state.holds_letter(offset)         ? place::dead_letter
                     : state.settled().contains(offset) ? place::settled
                     : is_undecided                     ? place::undecided
                     : leading.is_out(offset)           ? place::out
                     : leading.is_delayed(offset)       ? place::delayed
                                                        : place::ready;
    all.push_back({name, now, state.counts().reopened.count > 0});
  }
  return all;
}

} // namespace waybill
