// How committed entries change a partition's groups, and what the groups have settled in common.
#include "actors/rules/delivery/groups_content.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/transaction_entries.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace waybill {

groups_state::groups_state(const delivery_limits& limits, const partition_snapshot& from)
    : content_{std::make_unique<content>()} {
  content_->bounds = limits;
  content_->next = from.next_offset;
  content_->addressed = from.addressed;
  content_->settled_by_all = offset_set{from.settled_by_all};
  content_->timed = from.timed;
  content_->expiries = expiry_runs{from.expiries};
  content_->kept_from = from.kept_from;
  content_->is_closed = from.is_closed;
  content_->transactions = transaction_table{from.transactions};
  for (const auto& each : from.groups)
    content_->insert(group{each});
  content_->trash = trash_list{from.trash};
  content_->unclaimed = offset_set{from.unclaimed};
  content_->unkept = offset_set{from.unkept};
  content_->dropped_below = from.dropped_below;
  content_->compaction = from.compaction;
  content_->history = partition_history{from.history};
  content_->last_stamp = from.last_stamp;
  for (const auto& [offset, times] : content_->timed)
    if (content_->is_settled_by_each_group(just(offset)))
      content_->dormant.add(just(offset));
}
groups_state::~groups_state() = default;
groups_state::groups_state(groups_state&&) noexcept = default;
groups_state& groups_state::operator=(groups_state&&) noexcept = default;

offset_set groups_state::content::settled_in_common() const {
  offset_set common;
  if (groups.empty()) {
    common = settled_by_all;
    common.unite(transactions.rolled_back());
    return common;
  }
  common.add(
      {message_offset{}, next}); // a start may lie ahead of the log; what comes is not settled
  for (const auto& [name, each] : groups) {
    if (each.floor() < common.end())
      common = offset_set::intersection(common, each.settled());
    for (const auto& [until, some] : each.skipped())
      for (const auto& range : some.ranges())
        common.remove(range);
  }
  for (const auto& range : transactions.undecided_offsets().ranges())
    common.remove(range);
  for (const auto& range : unclaimed.ranges())
    common.remove(range);
  return common;
}

void groups_state::content::prune() {
  prune_addressed();
  prune_rollbacks();
  if (history.purged().range_count() <= partition_history::purged_ranges_exact)
    return;
  const auto trashed = trash.messages();
  history.merge_purged(std::min({first_kept().value_or(next), settled_in_common().floor(),
                                 trashed.empty() ? next : trashed.front().first}));
}

void groups_state::content::prune_rollbacks() {
  if (transactions.remembered_ranges() <= transaction_table::rollbacks_remembered)
    return;
  auto needed_from = std::min(first_kept().value_or(next), transactions.retention_end());
  if (!transactions.undecided_offsets().empty())
    needed_from = std::min(needed_from, transactions.undecided_offsets().first());
  for (const auto& [name, each] : groups)
    needed_from = std::min(needed_from, each.first_needed());
  if (!unclaimed.empty())
    needed_from = std::min(needed_from, unclaimed.first());
  if (groups.empty()) {
    auto open = settled_by_all.floor();
    while (transactions.rolled_back().contains(open))
      open = settled_by_all.first_outside(transactions.rolled_back().first_outside(open));
    needed_from = std::min(needed_from, open);
  }
  transactions.forget(needed_from);
  settled_by_all.add({message_offset{}, transactions.known_from()});
}

/// What lies below every floor is settled everywhere: no group that comes later gets it.
void groups_state::content::prune_addressed() {
  if (addressed.empty() || groups.empty())
    return;
  auto lowest = first_kept().value_or(next);
  for (const auto& [name, each] : groups)
    lowest = std::min(lowest, each.first_needed());
  if (!unclaimed.empty())
    lowest = std::min(lowest, unclaimed.first());
  for (const auto& [id, each] : trash.items())
    if (is_restored_in_place(each.label) && !each.messages.empty())
      lowest = std::min(lowest, each.messages.first());
  std::erase_if(addressed, [&](const auto& each) { return each.offsets.end <= lowest; });
}

bool groups_state::content::is_settled_for_good(message_offset offset) const {
  if ((kept_from && offset >= *kept_from) || unclaimed.contains(offset))
    return false;
  return groups.empty() ? settled_by_all.contains(offset)
                        : std::ranges::all_of(groups, [offset](const auto& each) {
                            return each.second.is_done_with(offset);
                          });
}

bool groups_state::content::is_settled_for_good(offset_range range) const {
  if ((kept_from && range.end > *kept_from) ||
      unclaimed.first_inside(range.first).value_or(range.end) < range.end)
    return false;
  if (groups.empty())
    return settled_by_all.first_outside(range.first) >= range.end;
  const auto keeps_some = [range](const auto& skipped) {
    return skipped.second.first_inside(range.first).value_or(range.end) < range.end;
  };
  return std::ranges::all_of(groups, [&](const auto& each) {
    return each.second.settled().first_outside(range.first) >= range.end &&
           std::ranges::none_of(each.second.skipped(), keeps_some);
  });
}

void groups_state::apply_messages(offset_range messages, const std::optional<std::string>& only) {
  WAYBILL_ASSERT(messages.first == content_->next && messages.first <= messages.end);
  if (messages.first == messages.end)
    return;
  content_->next = messages.end;
  if (only) {
    content_->lowest_needed.reset();
    for (auto& [name, each] : content_->groups)
      if (name != *only)
        each.pass_over(messages);
    auto& known = content_->addressed;
    if (!known.empty() && known.back().group == *only && known.back().offsets.end == messages.first)
      known.back().offsets.end = messages.end;
    else
      known.push_back({messages, *only});
    content_->prune_addressed();
  }
}

void groups_state::content::create(const group_record& r, groups_listener* listener) {
  const bool keeps_backlog =
      r.discard.cause != discard_cause::none || r.action == group_action::restore;
  const auto passed = keeps_backlog && r.start > message_offset{}
                          ? settled_in_common().outside({message_offset{}, std::min(r.start, next)})
                          : offset_ranges{};
  const auto waiting = without(passed, settled_by_all.ranges());
  // A restored group gets from history what the others have settled since its removal.
  const bool resumes = r.action == group_action::restore && history.from();
  const auto gone = with_unloaded(resumes ? out_of_reach() : out_of_reach_for_new_group());
  settle_for_good();
  auto& made = insert(group{r, gone, addressed, next});
  keep_unclaimed(made, waiting);
  const auto removed = r.scope == purge_scope::group
                           ? trash.note_recreation(r.group, made.settled(), next)
                           : std::nullopt;
  reopened(made, made.settled().outside({message_offset{}, next}), {.at = r.discard.at}, nullptr);
  // The group may have got its whole backlog back, but not all that a person has deleted.
  if (removed && !is_routine(removed->terms.cause) && trash.find(removed->id) == nullptr &&
      (removed->policy != r.policy || !removed->passed_over.empty()))
    trash.add_empty(*removed);
  if (listener)
    listener->created(made);
  forget_times({message_offset{}, next});
}

/// What the last group has not read stays for the next one. It enters the trash only if a user has
/// deleted the group, who may want it back as it was, or if no other group would get all of it.
void groups_state::content::remove(group& g, const group_record& r, groups_listener* listener) {
  const auto cause = r.discard.cause == discard_cause::group_expired ? discard_cause::group_expired
                                                                     : discard_cause::group_deleted;
  const bool is_last = groups.size() == 1;
  auto gone = g;
  g.let_go(wall_time::max()); // a removed group seeks back no more
  settled_by_all.unite(settled_in_common());
  const offset_ranges all{{message_offset{}, next}};
  const auto dead_letters = g.dead_letter_ranges();
  const bool has_own =
      !dead_letters.empty() || !gone.skipped().empty() ||
      std::ranges::find(addressed, g.name(), &addressed_range::group) != addressed.end();
  if (!is_last || cause == discard_cause::group_deleted || has_own ||
      r.scope != purge_scope::unrecorded)
    discard(&gone, {cause, r.discard, all, dead_letters, {}, r.scope});
  const auto is_passive = [&g](const auto& each) {
    return &each.second == &g || each.second.policy().claims_nothing;
  };
  if (!g.policy().claims_nothing && std::ranges::all_of(groups, is_passive))
    unclaimed.unite(offset_set{without(g.settled().outside(all.front()), settled_by_all.ranges())});
  if (listener)
    listener->removed(g);
  transactions.parts().forget_group(g.name());
  erase(g);
  if (is_last) {
    unclaimed = {};
    for (const auto& range : settled_by_all.outside(all.front()))
      revive_times(range);
  }
  forget_times({message_offset{}, next});
}

/// Messages that every group has settled may be gone, so only the trash brings one of them again.
void groups_state::content::seek(group& g, const group_record& r, groups_listener* listener) {
  settle_for_good();
  const auto gone = with_unloaded(out_of_reach_for(g));
  const offset_range skipped{message_offset{}, std::min(r.start, next)};
  discard(&g, {discard_cause::seek, r.discard, {&skipped, 1}, {}, r.kept_until, r.scope});
  const auto again = g.go_back({skipped.end, next}, gone, addressed);
  if (listener)
    listener->passed(g, skipped.end);
  forget_times(skipped);
  replayed(g, again, r.discard, listener);
}

seek_effect groups_state::content::effect_of(const group& g, const group_record& seek,
                                             const std::vector<offset_range>& unloaded) const {
  auto after = g;
  const auto target = std::min(seek.start, next);
  std::vector<offset_range> skipped;
  after.discard({message_offset{}, target}, discard_cause::seek, seek.kept_until, skipped);
  auto gone = out_of_reach_for(g);
  gone.unite(offset_set{unloaded});
  after.go_back({target, next}, gone, addressed);
  const auto& was = g.counts();
  return {(after.counts().skipped - was.skipped).count,
          (after.counts().reopened - was.reopened).count, after.skipped_ranges(),
          g.unsettled_of(transactions.undecided_offsets(), seek.start).count()};
}

void groups_state::content::purge(group& g, const group_record& r, groups_listener* listener) {
  discard(&g, {discard_cause::purge, r.discard, r.purged, {}, {}, r.scope});
  for (auto range : r.purged) {
    range.end = std::min(range.end, next);
    if (range.first >= range.end)
      continue;
    if (listener)
      listener->settled(g, range);
    forget_times(range);
  }
}

void groups_state::content::commit(group& g, const group_record& r, groups_listener* listener) {
  if (g.policy().kind != group_kind::offsets || r.fence < g.position().fence)
    return;
  const auto floor = g.floor();
  const bool goes_back = r.start < std::min(g.has_started() ? *g.position().offset : floor, next);
  const auto fence = r.fence == fence_of_transaction ? g.position().fence : r.fence;
  g.set_position({r.start, r.metadata, fence, r.leader_epoch});
  if (!r.unfetched.empty())
    discard(&g, {r.discard.cause, r.discard, r.unfetched});
  for (const auto& each : r.purged) {
    const offset_range range{std::max(each.first, floor), std::min(each.end, next)};
    if (range.first >= range.end)
      continue;
    acknowledge(g, range);
    if (listener)
      listener->settled(g, range);
    forget_times(range);
  }
  if (!goes_back)
    return;
  settle_for_good();
  replayed(g, g.reopen({r.start, next}, with_unloaded(out_of_reach_for(g)), addressed), r.discard,
           listener);
}

void groups_state::content::acknowledge(group& g, offset_range range) {
  if (g.policy().claims_nothing)
    keep_unclaimed(g, g.settled().outside(range));
  else if (!unclaimed.empty())
    for (const auto& received : g.settled().outside(range))
      unclaimed.remove(received);
  g.ack(range);
}

void groups_state::content::change(group& g, const group_record& r, groups_listener* listener) {
  switch (r.action) {
  case group_action::create: // an existing group stays as it is
  case group_action::close:  // the others need no group
  case group_action::restore:
  case group_action::release:
  case group_action::purge_backlog:
  case group_action::reopen:
    return;
  case group_action::update:
    if (g.policy().kind == group_kind::offsets && r.policy.kind != group_kind::offsets)
      transactions.parts().forget_group(g.name()); // a hold that was not applied yet at the check
    kafka_groups -= g.policy().kind == group_kind::offsets ? 1 : 0;
    g.set_policy(r.policy);
    kafka_groups += g.policy().kind == group_kind::offsets ? 1 : 0;
    if (listener)
      listener->policy_changed(g);
    return;
  case group_action::remove:
    return remove(g, r, listener);
  case group_action::seek:
    return seek(g, r, listener);
  case group_action::let_go:
    g.let_go(r.kept_until);
    return forget_times({message_offset{}, next});
  case group_action::purge:
    return purge(g, r, listener);
  case group_action::commit:
    return commit(g, r, listener);
  case group_action::seen:
    return g.saw_dropped(r.seen);
  }
}

void groups_state::apply(const group_record& r, groups_listener* listener) {
  if (listener && stops_proposals(r.action))
    listener->seek_begins(r);
  if (r.action != group_action::commit)
    content_->lowest_needed.reset();
  if (r.action == group_action::close || r.action == group_action::reopen)
    content_->is_closed = r.action == group_action::close;
  else if (r.action == group_action::restore)
    content_->restore(r, listener);
  else if (r.action == group_action::release)
    content_->release(r);
  else if (r.action == group_action::purge_backlog)
    content_->purge_backlog(r);
  else if (auto* const found = content_->find(r.group))
    content_->change_one(found, [&] { content_->change(*found, r, listener); });
  else if (r.action == group_action::create)
    content_->create(r, listener);
  content_->prune();
}

/// Offsets beyond the log are passed over. A settled message stays as it is.
std::vector<message_offset> groups_state::content::apply(const group_changes& changes,
                                                         const discard_terms& terms,
                                                         groups_listener* listener) {
  auto* const g = find(changes.group);
  if (!g)
    return {};
  const auto settled = [&](offset_range range) {
    if (listener)
      listener->settled(*g, range);
    forget_times(range);
  };
  if (!changes.filtered.empty()) { // first, while the messages between them are still needed
    const auto acked = to_set(changes.acked);
    discard(g, {discard_cause::filter, terms, without(to_set(changes.filtered), acked)});
  }
  for (auto range : changes.acked) {
    range.end = std::min(range.end, next);
    if (range.first >= range.end)
      continue;
    acknowledge(*g, range);
    settled(range);
  }
  for (auto range : changes.filtered) {
    range.end = std::min(range.end, next);
    if (range.first >= range.end)
      continue;
    settled(range);
  }
  for (const auto& range : changes.compacted) {
    g->pass_compacted(range);
    unclaimed.remove(range);
    settled(range);
  }
  for (const auto& each : changes.started) {
    if (each.offset >= next)
      continue;
    g->start(each);
    if (listener)
      listener->started(*g, each.offset);
  }
  for (const auto& each : changes.failed) {
    if (each.offset >= next)
      continue;
    g->fail(each);
    if (listener)
      listener->failed(*g, each.offset);
  }
  std::vector<message_offset> buried;
  for (const auto& each : changes.dead) {
    if (each.offset >= next)
      continue;
    if (g->policy().claims_nothing)
      keep_unclaimed(*g, g->settled().outside(just(each.offset)));
    else
      unclaimed.remove(just(each.offset));
    if (g->bury(each) == effect::changed)
      buried.push_back(each.offset);
    settled(just(each.offset));
  }
  offset_ranges again; // a seek may have reopened a message whose dead letter is in the trash
  for (const auto offset : buried)
    again.push_back(just(offset));
  trash.remove_dead_letters([g](const trash_label& each) { return each.group == g->name(); }, again,
                            {trash_exit::replaced});
  return buried;
}

std::vector<std::pair<std::string, message_offset>> groups_state::apply(const delivery_record& r,
                                                                        groups_listener* listener) {
  std::vector<std::pair<std::string, message_offset>> buried;
  for (const auto& each : r.groups)
    content_->change_one(content_->find(each.group), [&] {
      for (const auto offset : content_->apply(each, r.discard, listener))
        buried.emplace_back(each.group, offset);
    });
  content_->prune();
  return buried;
}

std::vector<message_offset> groups_state::apply(const redrive_record& r) {
  auto* const found = content_->find(r.group);
  if (!found)
    return {};
  content_->lowest_needed.reset();
  if (!r.batch.empty())
    return found->release(r.dead_letters, group::fate::redriven);
  auto purged = found->release(r.dead_letters, group::fate::purged);
  offset_ranges offsets;
  for (const auto offset : purged)
    offsets.push_back(just(offset));
  content_->discard(found, {r.discard.cause, r.discard, {}, offsets});
  return purged;
}

std::vector<message_offset> groups_state::apply(const transfer_record& r, log_index at) {
  auto* const found = content_->find(r.group);
  return found ? found->apply(r, at) : std::vector<message_offset>{};
}

void groups_state::snapshot(partition_snapshot& into) const {
  into.groups.clear();
  for (const auto& [name, each] : content_->groups)
    into.groups.push_back(each.snapshot());
  into.addressed = content_->addressed;
  into.settled_by_all = content_->settled_by_all.ranges();
  into.timed = content_->timed;
  into.expiries = content_->expiries.all();
  into.kept_from = content_->kept_from;
  into.is_closed = content_->is_closed;
  into.transactions = content_->transactions.snapshot();
  into.trash = content_->trash.snapshot();
  into.unclaimed = content_->unclaimed.ranges();
  into.unkept = content_->unkept.ranges();
  into.compaction = content_->compaction;
  into.history = content_->history.snapshot();
}

} // namespace waybill
