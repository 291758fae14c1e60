// Which settled messages stay: promised ones, and history. Source: docs/internals/delivery.md.
#include "actors/rules/delivery/groups_content.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "actors/rules/delivery/offset_reading.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

offset_set without_ranges(offset_set some, const offset_ranges& ranges) {
  for (const auto& each : ranges)
    some.remove(each);
  return some;
}

} // namespace

// ---- The sets -----------------------------------------------------------------------------------

std::optional<message_offset> groups_state::content::first_kept() const {
  if (kept_from && history.from())
    return std::min(*kept_from, *history.from());
  return kept_from ? kept_from : history.from();
}

offset_set groups_state::content::not_promised(offset_set some) const {
  if (!kept_from)
    return some;
  const offset_range all{*kept_from, next};
  return without_ranges(std::move(some),
                        without(unkept.outside(all), history.purged().inside(all)));
}

offset_set groups_state::content::not_kept(offset_set some) const {
  return without_ranges(not_promised(std::move(some)), history.ranges(next));
}

offset_set groups_state::content::settled_for_new_group() const {
  auto settled = settled_by_all;
  settled.unite(settled_in_common());
  settled = not_promised(std::move(settled));
  settled.unite(transactions.rolled_back()); // also where retention keeps them
  return settled;
}

offset_set groups_state::content::settled_for_good() const {
  if (!history.from())
    return settled_for_new_group();
  auto settled = not_kept(settled_in_common());
  settled.add({message_offset{}, transactions.known_from()});
  settled.unite(transactions.rolled_back());
  return settled;
}

std::vector<offset_range> groups_state::needed() const {
  return content_->not_kept(content_->settled_in_common())
      .outside({message_offset{}, content_->next});
}

std::vector<offset_range> groups_state::owed_or_promised() const {
  return content_->not_promised(content_->settled_in_common())
      .outside({message_offset{}, content_->next});
}

/// With what a group is replaying, since a new group does not get that either.
std::vector<offset_range> groups_state::history_only() const {
  if (!history().from())
    return {};
  auto settled = content_->settled_in_common();
  settled.unite(content_->settled_by_all);
  return common(history().ranges(content_->next),
                content_->not_promised(std::move(settled)).ranges());
}

std::vector<offset_range> groups_state::deleted_in(offset_range range) const {
  auto deleted = history().purged().inside(range);
  if (!deleted.empty())
    deleted = without(without(deleted, trash().messages()), owed_or_promised());
  deleted.push_back({range.first, std::clamp(content_->dropped_below, range.first, range.end)});
  return to_set(std::move(deleted));
}

const partition_history& groups_state::history() const { return content_->history; }

message_offset groups_state::history_start() const {
  if (!history().from())
    return content_->next;
  auto first = history().first_from({});
  while (transactions().rolled_back().contains(first))
    first = history().first_from(transactions().rolled_back().first_outside(first));
  return std::min(first, content_->next);
}

bool groups_state::has_unpromised_from(message_offset first) const {
  const auto unkept = content_->unkept.inside({first, content_->next});
  return !unkept.empty() && !without(unkept, content_->settled_for_good().ranges()).empty();
}

message_offset groups_state::settled_at(wall_time then) const {
  return content_->last_stamp <= then ? first_unread(*this) : history().settled_at(then);
}

// ---- Entries ------------------------------------------------------------------------------------

/// A mark for each second in which something happens.
void groups_state::pass_time(wall_time stamp) {
  using std::chrono::floor, std::chrono::seconds;
  const auto last = std::exchange(content_->last_stamp, stamp);
  if (history().from() && floor<seconds>(last) != floor<seconds>(stamp))
    content_->history.note_settled({first_unread(*this), last});
}

/// No seek and no later group gets what is dropped: `settled_by_all` says so.
void groups_state::apply(const retention_record& r, groups_listener* listener) {
  auto& me = *content_;
  me.lowest_needed.reset();
  if (r.history != history_action::cut) {
    me.drop(r, listener);
    // First, so that what is promised no longer becomes history.
    if (r.history == history_action::keep &&
        (!history().from() || r.history_from < history().from()))
      me.history.begin(without_ranges(me.settled_for_good(), owed_or_promised()), me.next);
    me.keep(r);
  }
  me.keep_history(r);
  me.forget_group_purges();
  me.forget_times({message_offset{}, me.next});
  me.prune();
}

void groups_state::content::drop(const retention_record& r, groups_listener* listener) {
  const offset_range dropped{message_offset{}, std::min(r.dropped_below, next)};
  for (auto& [name, each] : groups) {
    discard(&each, {discard_cause::retention, r.discard, {&dropped, 1}});
    if (listener != nullptr)
      listener->passed(each, dropped.end);
  }
  discard_backlog(dropped.end, discard_cause::retention, r.discard);
  forget_rolled_back(transactions.undecided_offsets().inside(dropped));
  transactions.expire(dropped.end);
  settled_by_all.add(dropped);
  dropped_below = std::max(dropped_below, dropped.end);
  history.advance(dropped.end);
}

/// Messages that were released before may be gone, so they are not kept.
void groups_state::content::keep(const retention_record& r) {
  if (r.kept_from && (!kept_from || r.keeps_unread)) {
    const auto gone = !r.keeps_unread   ? offset_set{}
                      : r.keeps_history ? settled_for_good()
                                        : settled_for_new_group();
    kept_from = r.keeps_unread ? std::min(gone.floor(), next) : next;
    unkept = offset_set{gone.inside({*kept_from, next})};
  }
  if (r.kept_from && kept_from)
    kept_from =
        std::max({*kept_from, std::min(*r.kept_from, next), std::min(r.dropped_below, next)});
  else
    kept_from.reset();
  unkept.remove({message_offset{}, kept_from.value_or(next)});
}

void groups_state::content::keep_history(const retention_record& r) {
  if (r.history == history_action::none)
    return;
  if (r.history == history_action::end)
    return history.end();
  auto to = std::min(r.history_from, next);
  if (r.history == history_action::keep) // an entry that was under way may have reopened messages
    for (const auto& owed : settled_in_common().outside({message_offset{}, to}))
      to = std::min(to, owed.first);
  history.advance(std::max(to, dropped_below));
  if (history.from())
    history.note_cut(r.cut_before);
}

/// A group remembers its purges only while a seek can reach their messages, now or after a restore.
void groups_state::content::forget_group_purges() {
  if (std::ranges::all_of(groups, [](const auto& each) { return each.second.hidden().empty(); }))
    return;
  auto first = out_of_reach().floor();
  if (const auto discarded = trash.messages(); !discarded.empty())
    first = std::min(first, discarded.front().first);
  for (auto& [name, each] : groups)
    each.unhide({message_offset{}, first});
}

void groups_state::content::hide(group* g, std::span<const offset_range> messages,
                                 purge_scope scope) {
  if (scope == purge_scope::group && g != nullptr)
    forget_group_purges();
  for (auto range : messages) {
    range.end = std::min(range.end, next);
    if (scope == purge_scope::topic)
      history.purge(range);
    else if (scope == purge_scope::group && g != nullptr)
      g->hide(range);
  }
}

} // namespace waybill
