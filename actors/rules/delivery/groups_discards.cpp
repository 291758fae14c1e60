// The one way in which unacknowledged messages leave a group, and the ways back. Source:
// docs/internals/delivery.md.
#include "actors/rules/delivery/groups_content.hpp"
#include "actors/rules/delivery/offset_ranges.hpp"
#include "storage/model/stream_groups.hpp"

#include <algorithm>
#include <utility>

namespace waybill {

namespace {

constexpr std::size_t authority_bytes_max = 256;
constexpr offset_range all_offsets{message_offset{}, message_offset{UINT64_MAX}};

trash_list::removal removal_by(const discard_terms& terms, trash_exit why) {
  return {why, terms.at, terms.authority};
}

/// A default never ends the wait of a backlog, and neither does the end of a group that came later.
bool releases_unclaimed(discard_cause cause) {
  using enum discard_cause;
  return cause != start_at_end && cause != unfetched_commit && cause != group_deleted &&
         cause != group_expired;
}

/// A consumer of a stream takes nothing away by where it starts, or by leaving. A group that claims
/// nothing takes nothing away at all.
bool is_passed_by_reader(const group& g, const discard_request& request) {
  using enum discard_cause;
  if (g.policy().claims_nothing)
    return request.cause != retention && request.scope != purge_scope::topic;
  return request.terms.cause != none && amqp::is_stream_group(g.name()) &&
         (request.cause == seek || request.cause == group_deleted ||
          request.cause == group_expired);
}

/// The seekable messages that only groups which claim nothing have discarded.
offset_ranges discarded_without_claim(const groups_state::content& all) {
  std::set<std::string_view> passive;
  for (const auto& [id, item] : all.trash.items()) {
    const auto found = all.groups.find(item.label.group);
    if (found != all.groups.end() ? found->second.policy().claims_nothing
                                  : item.label.policy && item.label.policy->claims_nothing)
      passive.insert(item.label.group);
  }
  if (passive.empty())
    return {};
  auto left = all.trash.seekable().ranges();
  for (const auto& [id, item] : all.trash.items())
    if (is_seekable(item.label.terms.cause) && !passive.contains(item.label.group))
      left = without(left, item.messages.ranges());
  return left;
}

/// Of seekable messages that count as settled, those that no group with a claim has received, and
/// one has discarded.
offset_ranges unreceived_of(const groups_state::content& all, const offset_ranges& messages) {
  auto left = without(messages, discarded_without_claim(all));
  std::multimap<std::string_view, const offset_set*> discarded;
  for (const auto& [id, item] : all.trash.items())
    discarded.emplace(item.label.group, &item.messages);
  for (auto at = all.groups.begin(); at != all.groups.end() && !left.empty(); ++at) {
    const auto& [name, each] = *at;
    if (each.policy().claims_nothing)
      continue;
    const offset_range own{std::min(each.start_offset(), all.next), all.next};
    // With history, it may be replaying what it has received.
    auto received = common(left, all.history.from() ? to_set({own}) : each.settled().inside(own));
    for (auto [item, end] = discarded.equal_range(name); item != end && !received.empty(); ++item)
      received = without(received, item->second->ranges());
    if (!received.empty())
      left = without(left, received);
  }
  return left;
}

/// A purge of all groups made no item for a group that was removed then. The group gets one when it
/// returns, so that the two can be undone in either order.
/// @param absence the messages that came while it was removed
void share_purges(groups_state::content& all, const group& g, const offset_ranges& absence) {
  const offset_range stored{all.reopenable_from(), all.next};
  auto missed =
      common(common(absence, all.history.purged().inside(stored)), g.settled().inside(stored));
  for (const auto& each : all.addressed)
    missed = without(missed, {each.offsets});
  for (const auto& [id, item] : all.trash.items())
    if (!missed.empty() && item.label.group == g.name())
      missed = without(missed, item.messages.ranges());
  std::vector<std::pair<discard_terms, offset_ranges>> shares;
  for (const auto& [id, item] : all.trash.items())
    if (!missed.empty() && item.label.terms.cause == discard_cause::purge &&
        is_restored_in_place(item.label)) {
      shares.emplace_back(item.label.terms, common(missed, item.messages.ranges()));
      missed = without(missed, shares.back().second);
    }
  for (const auto& [terms, messages] : shares)
    all.trash.add({.group = g.name(), .terms = terms}, messages, {});
}

} // namespace

// ---- Discarding ---------------------------------------------------------------------------------

void groups_state::content::discard(group* g, const discard_request& request) {
  const auto cause = request.cause;
  std::vector<offset_range> released;
  for (auto range : request.messages) {
    range.end = std::min(range.end, next);
    if (range.first >= range.end)
      continue;
    if (g != nullptr) {
      g->discard(range, cause, request.kept_until, released);
    } else {
      released.push_back(range);
    }
  }
  if (g != nullptr && !g->skipped().empty())
    may_have_skipped.insert(g->name());
  if (cause == discard_cause::start_at_end || (g != nullptr && is_passed_by_reader(*g, request)))
    keep_unclaimed(*g, released);
  else if (releases_unclaimed(cause) && !unclaimed.empty())
    for (const auto& range : released)
      unclaimed.remove(range);
  const bool removes =
      cause == discard_cause::group_deleted || cause == discard_cause::group_expired;
  if (!removes)
    hide(g, released, request.scope);
  if (request.terms.cause == discard_cause::none)
    return; // the record is older than the trash
  trash_label label{.group = g != nullptr ? g->name() : std::string{}, .terms = request.terms};
  forget_replaced(label, request, released);
  if (label.terms.until == wall_time{})
    return;
  if (g == nullptr) {
    label.terms.authority = cut_reason(std::move(label.terms.authority), authority_bytes_max);
    return trash.add(std::move(label), released, request.dead_letters);
  }
  if (cause == discard_cause::filter)
    label.terms.authority = g->policy().filter;
  label.terms.authority = cut_reason(std::move(label.terms.authority), authority_bytes_max);
  if (removes) {
    label.policy = g->policy();
    label.log_end = next;
    label.purged = within_label_bound(g->hidden().ranges());
    if (released.empty() && request.dead_letters.empty() && request.scope == purge_scope::group)
      return trash.add_empty(std::move(label));
  }
  trash.add(std::move(label), released, request.dead_letters,
            cause == discard_cause::filter ? &g->settled() : nullptr);
}

/// What a discard takes over from earlier seeks leaves their items. A permanent seek or purge also
/// ends what a seek back would bring.
void groups_state::content::forget_replaced(const trash_label& label,
                                            const discard_request& request,
                                            std::span<const offset_range> released) {
  const bool is_permanent =
      label.terms.until == wall_time{} &&
      (request.cause == discard_cause::seek || request.cause == discard_cause::purge);
  if (!is_permanent && !takes_skipped(request.cause))
    return;
  trash.remove_messages(
      [&](const trash_label& each) {
        return each.group == label.group && (each.terms.cause == discard_cause::seek ||
                                             (is_permanent && is_seekable(each.terms.cause)));
      },
      is_permanent ? request.messages : released,
      removal_by(label.terms, is_permanent ? trash_exit::emptied : trash_exit::replaced));
}

/// Another group that reads the partition has received these messages, or will. One of Kafka's that
/// has no position yet may start at the end too, and a stream's consumer may leave at any time.
void groups_state::content::keep_unclaimed(const group& starting,
                                           std::span<const offset_range> passed) {
  offset_set waiting{{passed.begin(), passed.end()}};
  for (const auto& [name, each] : groups) {
    if (name == starting.name())
      continue;
    if ((each.policy().kind == group_kind::leases || each.has_started()) &&
        !amqp::is_stream_group(name) && !each.policy().claims_nothing)
      return;
    for (const auto& range : each.settled().ranges())
      waiting.remove(range);
  }
  for (const auto& range : settled_by_all.ranges()) // it may have replayed history
    waiting.remove(range);
  unclaimed.unite(waiting);
  ++revivals; // readers wait for delayed ones among them
}

std::vector<offset_range> groups_state::content::unreceived_in_trash(message_offset end) const {
  const offset_range before{transactions.known_from(), end};
  const auto found = without(trash.seekable().inside(before), history.purged().inside(before));
  return found.empty() ? found
                       : unreceived_of(*this, common(found, settled_in_common().inside(before)));
}

std::vector<offset_range>
groups_state::content::discard_backlog(message_offset end, discard_cause cause,
                                       const discard_terms& terms,
                                       std::span<const offset_range> further) {
  const offset_range before{message_offset{}, std::min(end, next)};
  auto waiting = groups.empty() ? settled_in_common().outside(before) : unclaimed.inside(before);
  for (const auto& [name, each] : groups) // a group that still needs them decides by itself
    waiting = common(waiting, each.settled().inside(before));
  waiting.insert(waiting.end(), further.begin(), further.end());
  waiting = to_set(std::move(waiting));
  discard(nullptr, {cause, terms, without(waiting, transactions.unloaded())});
  if (groups.empty() && !transactions.pages().empty())
    settled_by_all.add(before); // with the pinned rollbacks
  trash.seal_below(before.end);
  for (const auto& range : waiting) {
    settled_by_all.add(range);
    forget_times(range);
  }
  return waiting;
}

/// With ranges, it takes only these: they have expired while the partition had no group.
void groups_state::content::purge_backlog(const group_record& r) {
  if (!r.purged.empty()) {
    if (!groups.empty())
      return;
    const auto expired = common(r.purged, settled_in_common().outside({message_offset{}, next}));
    discard(nullptr, {r.discard.cause, r.discard, expired});
    settled_by_all.unite(offset_set{expired});
    return forget_times({message_offset{}, next});
  }
  // Replicas of release 0.3.0 make no item for these; their records have no scope.
  const auto unreceived =
      r.scope == purge_scope::topic ? unreceived_in_trash(r.start) : offset_ranges{};
  hide(nullptr, discard_backlog(r.start, discard_cause::purge, r.discard, unreceived), r.scope);
  if (r.scope != purge_scope::topic || r.discard.until != wall_time{})
    return;
  const offset_range before{message_offset{},
                            r.start}; // a permanent purge takes settled messages too
  hide(nullptr, not_promised(settled_in_common()).inside(before), r.scope);
}

void groups_state::content::forget_rolled_back(std::span<const offset_range> messages) {
  trash.remove_messages([](const trash_label&) { return true; }, messages, {trash_exit::replaced});
  for (const auto& range : messages)
    unclaimed.remove(range);
}

// ---- The ways back ------------------------------------------------------------------------------

offset_set groups_state::content::but_seekable(offset_set gone) const {
  for (const auto& range : trash.seekable().inside({transactions.known_from(), next}))
    gone.remove(range);
  return gone;
}

/// What a group has skipped is still stored, even if it is in `settled_by_all`, as a replay of
/// history or the backlog of a group that claims nothing is. Both need cluster version 12, so
/// replicas of 0.3.0 agree.
offset_set groups_state::content::out_of_reach_for(const group& g) const {
  auto gone = out_of_reach();
  if (transactions.home().is_home()) // the anchor of a finished transaction waits for no group
    return gone;
  for (const auto& [until, some] : g.skipped())
    for (const auto& stored : some.inside({reopenable_from(), next}))
      for (const auto& range : transactions.rolled_back().outside(stored))
        gone.remove(range);
  return gone;
}

/// A new group does not get from the trash what another group has received.
offset_set groups_state::content::out_of_reach_for_new_group() const {
  const auto settled = settled_for_new_group();
  auto gone = but_seekable(settled);
  if (trash.seekable().empty())
    return gone;
  const auto only_in_trash = common(trash.seekable().ranges(), settled.ranges());
  gone.unite(offset_set{without(only_in_trash, unreceived_of(*this, only_in_trash))});
  return gone;
}

void groups_state::content::reopened(group& g, const std::vector<offset_range>& messages,
                                     const discard_terms& terms, groups_listener* listener) {
  if (!g.policy().claims_nothing)
    for (const auto& range : messages)
      settled_by_all.remove(range); // the trash has kept them, if they were there
  trash.remove_messages([&g](const trash_label& each) { return each.group == g.name(); }, messages,
                        removal_by(terms, trash_exit::restored));
  trash.note_reopened(g.name(), messages);
  for (const auto& range : messages) {
    revive_times(range);
    history.restore(range);
    history.unsettle(range.first);
  }
  // What returns from the trash, or was only promised, is history once it is settled again.
  if (const auto from = history.from(); from && !without(messages, history.ranges(next)).empty()) {
    history.begin(settled_for_good(), next);
    history.advance(std::max(std::min(*from, messages.front().first), dropped_below));
  }
  if (listener != nullptr)
    listener->reopened(g, messages);
}

/// History that one group replays is no work for a later one, unless it comes from that group's own
/// items of the trash.
void groups_state::content::replayed(group& g, const std::vector<offset_range>& messages,
                                     const discard_terms& terms, groups_listener* listener) {
  auto from_history = common(messages, history.ranges(next));
  for (const auto& [id, item] : trash.items())
    if (item.label.group == g.name() && is_seekable(item.label.terms.cause))
      from_history = without(from_history, item.messages.ranges());
  const offset_set settled{common(from_history, settled_by_all.ranges())};
  reopened(g, messages, terms, listener);
  settled_by_all.unite(settled);
}

message_offset groups_state::content::reopenable_from() const {
  return std::max(dropped_below, transactions.known_from());
}

void groups_state::content::create_as_removed(const group_record& r, groups_listener* listener) {
  const auto* const removed = trash.removal_of(r.group);
  const auto purged = removed != nullptr ? removed->purged : offset_ranges{};
  create(r, listener);
  for (const auto& range : purged)
    find(r.group)->hide(range);
}

void groups_state::content::restore(const group_record& r, groups_listener* listener) {
  const auto* const item = r.items.size() == 1 ? trash.find(r.items.front()) : nullptr;
  if (item == nullptr || item->label.group != r.group)
    return;
  const auto id = item->label.id;
  const bool is_in_place = is_restored_in_place(item->label);
  const bool is_empty = item->is_empty();
  const auto messages = item->messages.inside({reopenable_from(), next});
  const auto dead_letters = item->dead_letters.ranges();
  const auto passed_over = item->label.passed_over;
  auto absence = passed_over;
  if (find(r.group) == nullptr) {
    if (const auto* const removed = trash.removal_of(r.group))
      absence = to_set({{removed->log_end, next}});
    create_as_removed(r, listener);
  }
  auto& g = *find(r.group);
  if (!is_in_place)
    return share_purges(*this, g, absence);
  // Replicas of release 0.3.0 set no position here, and know neither empty items nor history.
  if ((is_empty || history.from()) && g.policy().kind == group_kind::offsets &&
      !g.position().offset)
    g.set_position({g.floor()});
  if (g.policy().claims_nothing || !passed_over.empty())
    settle_for_good();
  for (const auto& range : messages)
    g.unhide(range);
  for (const auto& range : dead_letters)
    g.hold_again(range, r.discard.at);
  std::vector<offset_range> again;
  offset_set wanted{messages};
  if (!passed_over.empty())
    wanted.unite(offset_set{without(passed_over, with_unloaded(out_of_reach()).ranges())});
  if (!wanted.empty()) {
    const offset_range rest{wanted.first(), next};
    again = g.go_back(rest, offset_set{wanted.outside(rest)},
                      passed_over.empty() ? std::span<const addressed_range>{} : addressed);
  }
  for (const auto& range : again) // an expiry that has passed would undo the restore
    for (auto at = timed.lower_bound(range.first); at != timed.end() && at->first < range.end; ++at)
      if (at->second.expires <= r.discard.at)
        at->second.expires = {};
  reopened(g, again, r.discard, listener);
  const auto is_it = [id](const trash_label& each) { return each.id == id; };
  trash.remove_messages(is_it, messages, removal_by(r.discard, trash_exit::restored));
  trash.remove_dead_letters(is_it, dead_letters, removal_by(r.discard, trash_exit::restored));
  if (is_empty)
    trash.end_if_empty(id, removal_by(r.discard, trash_exit::restored));
  share_purges(*this, g, absence);
}

void groups_state::content::release(const group_record& r) {
  const auto offsets = r.purged.empty() ? offset_ranges{all_offsets} : to_set(r.purged);
  std::vector<offset_range> gone;
  for (const auto id : r.items) {
    const auto* const item = trash.find(id);
    if (item == nullptr)
      continue;
    const auto leaving = common(item->messages.ranges(), offsets);
    if (auto* const g = find(item->label.group);
        g != nullptr && item->label.terms.cause == discard_cause::seek)
      for (const auto& range : leaving)
        g->forget_skipped(range);
    if (!leaving.empty())
      gone.push_back({leaving.front().first, leaving.back().end});
    if (r.purged.empty())
      trash.end_if_empty(id, removal_by(r.discard, r.exit));
  }
  const auto is_named = [&r](const trash_label& each) {
    return std::ranges::find(r.items, each.id) != r.items.end();
  };
  trash.remove_messages(is_named, offsets, removal_by(r.discard, r.exit));
  trash.remove_dead_letters(is_named, offsets, removal_by(r.discard, r.exit));
  for (const auto& range : to_set(std::move(gone)))
    forget_times(range);
}

} // namespace waybill
