// What a leader asks of the delivery rules without changing anything: for people, for alarms, for
// the books, and for what a seek or a purge would do.
#include "actors/rules/books/offset_ranges.hpp"
#include "actors/rules/delivery/delivery_impl.hpp"
#include "storage/model/assert.hpp"

#include <algorithm>

namespace waybill {

bool delivery::has_group(std::string_view group) const { return impl_->find(group) != nullptr; }

result<void> delivery::check_create(const group_record& r, std::size_t others) const {
  if (impl_->groups.size() + others < impl_->bounds.groups_max || impl_->groups.contains(r.group))
    return {};
  return failure{ec::limit_reached, "This partition has " +
                                        std::to_string(impl_->groups.size() + others) +
                                        " groups, which is all that delivery.groups-max allows, "
                                        "so group " +
                                        r.group + " cannot be created: remove one first."};
}

std::size_t delivery::group_count() const { return impl_->groups.size(); }
const timed_messages& delivery::timed() const { return impl_->timed; }
std::uint64_t delivery::unread_below(std::string_view group, message_offset end) const {
  const auto* const member = impl_->find(group);
  std::uint64_t unread = 0;
  if (member)
    for (const auto& open : member->state.settled().outside({message_offset{}, end}))
      unread += open.end.value - open.first.value;
  return unread;
}

std::optional<message_offset> delivery::first_due(std::string_view group, wall_time now) const {
  constexpr int passed_over_max = 1'000;
  const auto* const member = impl_->find(group);
  if (!member)
    return std::nullopt;
  const auto& settled = member->state.settled();
  auto next = settled.floor();
  for (int i = 0; i < passed_over_max && next < impl_->next; ++i) {
    const auto timed = impl_->timed.find(next);
    if (timed == impl_->timed.end() || timed->second.not_before <= now)
      return next;
    next = settled.first_outside(after(next));
  }
  return std::nullopt;
}

std::optional<message_offset> delivery::kept_from() const { return impl_->kept_from; }

std::vector<std::string> delivery::group_names() const {
  std::vector<std::string> names;
  for (const auto& [name, each] : impl_->groups)
    names.push_back(name);
  return names;
}

std::vector<books_mark::part> delivery::digests(bool has_sums) const {
  std::vector<books_mark::part> all;
  for (const auto& [name, each] : impl_->groups)
    all.push_back({name, each.state.digest(has_sums)});
  return all;
}

std::optional<seek_effect> delivery::effect_of(const group_record& seek) const {
  const auto* const member = impl_->find(seek.group);
  if (!member)
    return std::nullopt;
  auto after = member->state;
  after.seek(seek, impl_->settled_for_good(), impl_->addressed, impl_->next);
  const auto& was = member->state.counts();
  return seek_effect{(after.counts().skipped - was.skipped).count,
                     (after.counts().reopened - was.reopened).count, after.skipped_ranges()};
}

std::optional<purge_effect> delivery::purge_of(std::string_view group,
                                               message_offset before) const {
  const auto* const member = impl_->find(group);
  if (!member)
    return std::nullopt;
  const auto end = std::min(before, impl_->next);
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
  effect.is_whole = purged.size() <= purged_ranges_max;
  if (!effect.is_whole)
    purged.resize(purged_ranges_max);
  return effect;
}

std::optional<std::pair<wall_time, std::string_view>> delivery::next_let_go() const {
  std::optional<std::pair<wall_time, std::string_view>> first;
  for (const auto& [name, each] : impl_->groups)
    if (const auto& skipped = each.state.skipped();
        !skipped.empty() && (!first || skipped.begin()->first < first->first))
      first = {skipped.begin()->first, name};
  return first;
}

std::optional<group_counts> delivery::counts_of(std::string_view group) const {
  const auto* const member = impl_->find(group);
  return member ? std::optional{member->state.counts()} : std::nullopt;
}

std::optional<group_fill> delivery::fill_of(std::string_view group) const {
  const auto* const member = impl_->find(group);
  if (!member)
    return std::nullopt;
  const auto& [state, leading] = *member;
  // What waits for a time of its own keeps a gap open, and is bounded by itself.
  const auto ranges = state.settled_ranges();
  const auto& counts = state.counts();
  group_fill fill;
  fill.settled_ranges = ranges - std::min<std::uint64_t>(ranges, impl_->timed.size());
  fill.waiting = state.attempts().size();
  fill.behind = leading.behind_count();
  fill.consumers = leading.consumer_count();
  fill.held_back = leading.held_back(state);
  fill.settled =
      (counts.acked + counts.dead + counts.for_others + counts.skipped + counts.reopened).count;
  fill.unsettled = state.unsettled(impl_->next);
  fill.leased = leading.out_count();
  fill.due = fill.unsettled - leading.delayed_count();
  fill.dead_held = state.dead_held();
  fill.in_doubt = state.in_doubt();
  fill.silent = leading.silent();
  return fill;
}

const std::map<log_index, transfer_state>* delivery::transfers_of(std::string_view group) const {
  const auto* const member = impl_->find(group);
  return member ? &member->state.transfers() : nullptr;
}

std::vector<consumer_view> delivery::consumers_of(std::string_view group, const moment& now) const {
  const auto* const member = impl_->find(group);
  return member ? member->leading.consumer_views(now) : std::vector<consumer_view>{};
}

const std::map<message_offset, attempts_state>*
delivery::attempts_of(std::string_view group) const {
  const auto* const member = impl_->find(group);
  return member ? &member->state.attempts() : nullptr;
}

std::optional<std::pair<message_offset, wall_time>>
delivery::next_delayed(std::string_view group, const moment& now) const {
  const auto* const member = impl_->find(group);
  return member ? member->leading.next_delayed(now) : std::nullopt;
}

std::vector<std::string> delivery::passed_limits(std::string_view group) const {
  const auto* const member = impl_->find(group);
  return member ? member->leading.passed_limits(member->state) : std::vector<std::string>{};
}

std::optional<group_policy> delivery::policy_of(std::string_view group) const {
  const auto* const member = impl_->find(group);
  return member ? std::optional{member->state.policy()} : std::nullopt;
}

// ---- for people and for the books ---------------------------------------------------------------

std::vector<group_view> delivery::views() const {
  std::vector<group_view> all;
  for (const auto& [name, each] : impl_->groups) {
    const auto& [state, leading] = each;
    group_view view;
    view.group = name;
    view.policy = state.policy();
    view.start = state.start_offset();
    view.floor = state.floor();
    view.leased = leading.out_count();
    view.delayed = leading.delayed_count();
    const auto unsettled = state.unsettled(impl_->next);
    WAYBILL_ASSERT(unsettled >= view.leased + view.delayed); // a message is in one place
    view.ready = unsettled - view.leased - view.delayed;
    view.counts = state.counts();
    view.dead_held = state.dead_held();
    view.consumers = leading.consumer_count();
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

std::vector<out_view> delivery::out() const {
  std::vector<out_view> all;
  for (const auto& [name, each] : impl_->groups)
    all.push_back({name, each.leading.out_ranges(), each.leading.delayed_ranges()});
  return all;
}

std::vector<standing> delivery::standings_of(message_offset offset) const {
  using place = standing::place;
  std::vector<standing> all;
  for (const auto& [name, each] : impl_->groups) {
    const auto& [state, leading] = each;
    const auto now = state.holds_letter(offset)         ? place::dead_letter
                     : state.settled().contains(offset) ? place::settled
                     : leading.is_out(offset)           ? place::out
                     : leading.is_delayed(offset)       ? place::delayed
                                                        : place::ready;
    all.push_back({name, now, state.counts().reopened.count > 0});
  }
  return all;
}

std::vector<offset_range> delivery::settled_by_every_group(offset_range within) const {
  if (impl_->groups.empty())
    return {};
  offset_ranges all{within};
  for (const auto& [name, each] : impl_->groups)
    all = common(all, each.state.settled().inside(within));
  return all;
}

} // namespace waybill
