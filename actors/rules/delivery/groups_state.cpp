// How committed entries change a partition's groups, and what the groups have settled in common.
#include "actors/rules/delivery/groups_content.hpp"
#include "storage/model/assert.hpp"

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
    content_->groups.emplace(each.group, group{each});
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
  for (const auto& [name, each] : groups)
    common = offset_set::intersection(common, each.settled());
  for (const auto& [name, each] : groups)
    for (const auto& [until, some] : each.skipped())
      for (const auto& range : some.ranges())
        common.remove(range);
  for (const auto& range : transactions.undecided_offsets().ranges())
    common.remove(range);
  return common;
}

offset_set groups_state::content::not_kept(offset_set some) const {
  if (kept_from)
    some.remove({*kept_from, next});
  return some;
}

offset_set groups_state::content::settled_for_good() const {
  auto settled = settled_by_all;
  settled.unite(settled_in_common());
  settled = not_kept(std::move(settled));
  settled.unite(transactions.rolled_back()); // also where retention keeps them
  return settled;
}

void groups_state::content::prune() {
  prune_addressed();
  prune_rollbacks();
}

void groups_state::content::prune_rollbacks() {
  if (transactions.rolled_back().range_count() <= transaction_table::rollbacks_remembered)
    return;
  auto needed_from = kept_from.value_or(next);
  if (!transactions.undecided().empty())
    needed_from = std::min(needed_from, transactions.undecided_offsets().first());
  for (const auto& [name, each] : groups)
    needed_from = std::min(needed_from, each.first_needed());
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
  auto lowest = kept_from.value_or(next);
  for (const auto& [name, each] : groups)
    lowest = std::min(lowest, each.first_needed());
  std::erase_if(addressed, [&](const auto& each) { return each.offsets.end <= lowest; });
}

bool groups_state::content::is_settled_for_good(message_offset offset) const {
  if (kept_from && offset >= *kept_from)
    return false;
  return groups.empty() ? settled_by_all.contains(offset)
                        : std::ranges::all_of(groups, [offset](const auto& each) {
                            return each.second.is_done_with(offset);
                          });
}

bool groups_state::content::is_settled_for_good(offset_range range) const {
  if (kept_from && range.end > *kept_from)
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

/// Of what no group gets any more.
void groups_state::content::forget_times(offset_range settled) {
  for (auto at = timed.lower_bound(settled.first); at != timed.end() && at->first < settled.end;)
    at = is_settled_for_good(at->first) ? timed.erase(at) : std::next(at);
  expiries.forget(settled, [this](offset_range run) { return is_settled_for_good(run); });
}

void groups_state::apply_messages(offset_range messages, const std::optional<std::string>& only) {
  WAYBILL_ASSERT(messages.first == content_->next && messages.first <= messages.end);
  if (messages.first == messages.end)
    return;
  content_->next = messages.end;
  for (auto& [name, each] : content_->groups) {
    const bool own = !only || *only == name;
    each.arrive(messages, own ? meant_for::this_group : meant_for::others);
  }
  if (only) {
    auto& known = content_->addressed;
    if (!known.empty() && known.back().group == *only && known.back().offsets.end == messages.first)
      known.back().offsets.end = messages.end;
    else
      known.push_back({messages, *only});
    content_->prune_addressed();
  }
}

void groups_state::apply_times(const timed_messages& times, groups_listener* listener) {
  bool has_expiries = false;
  for (const auto& [offset, each] : times) {
    WAYBILL_ASSERT(offset < content_->next);
    if (content_->is_settled_for_good(offset)) // a start that lies ahead of the log
      continue;
    if (each.queue_ttl != milliseconds{0}) {
      content_->expiries.add(offset, each);
      has_expiries = true;
      continue;
    }
    content_->timed.emplace(offset, each);
    if (listener)
      listener->timed_arrived(offset);
  }
  if (listener && has_expiries)
    listener->expiries_arrived();
}

void groups_state::apply_prepared(message_offset first, std::vector<transaction_name> names,
                                  const undecided_message& of_entry) {
  WAYBILL_ASSERT(first.value + names.size() == content_->next.value);
  content_->transactions.prepare(first, std::move(names), of_entry);
}

decision_record groups_state::apply(const decision_record& r, groups_listener* listener) {
  auto done = content_->transactions.decide(r);
  for (const auto& range : done.rolled_back)
    for (auto& [name, each] : content_->groups) {
      each.roll_back(range);
      if (listener)
        listener->settled(each, range);
    }
  if (listener)
    for (const auto& range : done.committed)
      listener->committed(range);
  content_->prune();
  return done;
}

void groups_state::content::create(const group_record& r, groups_listener* listener) {
  settle_for_good();
  const auto& made =
      groups.emplace(r.group, group{r, settled_by_all, addressed, next}).first->second;
  if (listener)
    listener->created(made);
  forget_times({message_offset{}, next});
}

void groups_state::content::remove(group& g, groups_listener* listener) {
  g.let_go(wall_time::max()); // a removed group seeks back no more
  settled_by_all.unite(settled_in_common());
  if (listener)
    listener->removed(g);
  groups.erase(groups.find(g.name()));
  forget_times({message_offset{}, next});
}

/// Messages that every group has settled may be gone, so none of them comes again.
void groups_state::content::seek(group& g, const group_record& r, groups_listener* listener) {
  settle_for_good();
  const auto again = g.seek(r, settled_by_all, addressed, next);
  const offset_range skipped{message_offset{}, std::min(r.start, next)};
  if (listener)
    listener->passed(g, skipped.end);
  forget_times(skipped);
  if (listener)
    listener->reopened(g, again);
}

void groups_state::content::purge(group& g, const group_record& r, groups_listener* listener) {
  for (auto range : r.purged) {
    range.end = std::min(range.end, next);
    if (range.first >= range.end)
      continue;
    g.purge(range);
    if (listener)
      listener->settled(g, range);
    forget_times(range);
  }
}

void groups_state::content::commit(group& g, const group_record& r, groups_listener* listener) {
  if (g.policy().kind != group_kind::offsets || r.fence < g.position().fence)
    return;
  const auto floor = g.floor();
  const bool goes_back = r.start < std::min(g.position().offset.value_or(floor), next);
  g.set_position({r.start, r.metadata, r.fence});
  for (const auto& each : r.purged) {
    const offset_range range{std::max(each.first, floor), std::min(each.end, next)};
    if (range.first >= range.end)
      continue;
    g.ack(range);
    if (listener)
      listener->settled(g, range);
    forget_times(range);
  }
  if (!goes_back)
    return;
  settle_for_good();
  const auto again = g.reopen({r.start, next}, settled_by_all, addressed);
  if (listener)
    listener->reopened(g, again);
}

void groups_state::content::change(group& g, const group_record& r, groups_listener* listener) {
  switch (r.action) {
  case group_action::create:
  case group_action::close:
    return; // an existing group stays as it is
  case group_action::update:
    g.set_policy(r.policy);
    if (listener)
      listener->policy_changed(g);
    return;
  case group_action::remove:
    return remove(g, listener);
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
  if (listener && (r.action == group_action::seek || r.action == group_action::purge))
    listener->seek_begins(r);
  if (r.action == group_action::close)
    content_->is_closed = true;
  else if (auto* const found = content_->find(r.group))
    content_->change(*found, r, listener);
  else if (r.action == group_action::create)
    content_->create(r, listener);
  content_->prune();
}

/// Offsets beyond the log are passed over. A settled message stays as it is.
std::vector<message_offset> groups_state::content::apply(const group_changes& changes,
                                                         groups_listener* listener) {
  auto* const g = find(changes.group);
  if (!g)
    return {};
  const auto settled = [&](offset_range range) {
    if (listener)
      listener->settled(*g, range);
    forget_times(range);
  };
  for (auto range : changes.acked) {
    range.end = std::min(range.end, next);
    if (range.first >= range.end)
      continue;
    g->ack(range);
    settled(range);
  }
  for (auto range : changes.filtered) {
    range.end = std::min(range.end, next);
    if (range.first >= range.end)
      continue;
    g->filter(range);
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
    if (g->bury(each) == effect::changed)
      buried.push_back(each.offset);
    settled(just(each.offset));
  }
  return buried;
}

std::vector<std::pair<std::string, message_offset>> groups_state::apply(const delivery_record& r,
                                                                        groups_listener* listener) {
  std::vector<std::pair<std::string, message_offset>> buried;
  for (const auto& each : r.groups)
    for (const auto offset : content_->apply(each, listener))
      buried.emplace_back(each.group, offset);
  content_->prune();
  return buried;
}

std::vector<message_offset> groups_state::apply(const redrive_record& r) {
  auto* const found = content_->find(r.group);
  if (!found)
    return {};
  return found->release(r.dead_letters,
                        r.batch.empty() ? group::fate::purged : group::fate::redriven);
}

/// Nothing that is dropped comes again: `settled_by_all` says so to later groups and seeks.
void groups_state::apply(const retention_record& r, groups_listener* listener) {
  auto& me = *content_;
  const offset_range dropped{message_offset{}, std::min(r.dropped_below, me.next)};
  for (auto& [name, each] : me.groups) {
    each.drop(dropped.end);
    if (listener)
      listener->passed(each, dropped.end);
  }
  me.transactions.expire(dropped.end);
  me.settled_by_all.add(dropped);
  if (!r.kept_from)
    me.kept_from.reset();
  else if (!me.kept_from)
    me.kept_from = me.next;
  else
    me.kept_from = std::max({*me.kept_from, std::min(*r.kept_from, me.next), dropped.end});
  me.forget_times({message_offset{}, me.next});
  me.prune();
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
}

std::vector<offset_range> groups_state::needed() const {
  return content_->not_kept(content_->settled_in_common())
      .outside({message_offset{}, content_->next});
}

} // namespace waybill
