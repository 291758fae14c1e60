// What `groups_state` holds. For the two halves of the delivery state alone.
#pragma once

#include "actors/rules/delivery/expiry_runs.hpp"
#include "actors/rules/delivery/group.hpp"
#include "actors/rules/delivery/groups_state.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "actors/rules/delivery/partition_history.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "actors/rules/delivery/trash_list.hpp"

#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace waybill {

/// While such a record is not applied, a proposal could reach a message that it opens again.
[[nodiscard]] constexpr bool stops_proposals(group_action action) {
  return action == group_action::seek || action == group_action::purge ||
         action == group_action::restore;
}

/// Messages that leave a group, or the partition, without an acknowledgement.
struct discard_request {
  discard_cause cause = discard_cause::none;
  const discard_terms& terms; ///< of the record; without a cause if that is older than the trash
  std::span<const offset_range> messages{};
  std::span<const offset_range> dead_letters{}; ///< that the group has just let go of
  wall_time kept_until{};                       ///< of a seek
  purge_scope scope = purge_scope::unrecorded;
};

struct groups_state::content {
  delivery_limits bounds;
  message_offset next;
  std::map<std::string, group, std::less<>> groups; ///< a group never moves
  std::vector<addressed_range> addressed;           ///< ascending
  offset_set settled_by_all;
  timed_messages timed;
  expiry_runs expiries;
  std::optional<message_offset> kept_from; ///< retention keeps settled messages from here on
  bool is_closed = false;
  transaction_table transactions;
  trash_list trash;
  offset_set unclaimed, unkept; ///< as in `partition_snapshot`
  message_offset dropped_below;
  compaction_state compaction;
  partition_history history;
  wall_time last_stamp{}; ///< of the entry that is being applied, or was last
  /// The messages of `timed` that every group has settled. Their times matter only if they return.
  offset_set dormant;
  std::uint64_t revivals = 0;   ///< rises when such a message is needed again; not replicated
  std::size_t kafka_groups = 0; ///< of the kind `offsets`
  /// Has every group with `group::skipped` messages, so that no turn looks at all groups.
  std::set<std::string, std::less<>> may_have_skipped;
  /// The lowest `group::first_needed`, which each fetch asks for; none: it has to be found again.
  mutable std::optional<message_offset> lowest_needed;

  group& insert(group made) {
    made.follow(next);
    kafka_groups += made.policy().kind == group_kind::offsets ? 1 : 0;
    auto name = made.name();
    if (!made.skipped().empty())
      may_have_skipped.insert(name);
    return groups.emplace(std::move(name), std::move(made)).first->second;
  }
  void erase(const group& g) {
    kafka_groups -= g.policy().kind == group_kind::offsets ? 1 : 0;
    may_have_skipped.erase(g.name());
    groups.erase(groups.find(g.name()));
  }
  /// Runs a change of one group, and keeps `lowest_needed` if that cannot have moved.
  template <class Change>
  void change_one(const group* g, Change run) {
    const auto known = std::exchange(lowest_needed, std::nullopt);
    const auto is_ahead = [&] { return known && g != nullptr && g->first_needed() > *known; };
    const bool was_ahead = is_ahead();
    run();
    lowest_needed = was_ahead && is_ahead() ? known : std::nullopt;
  }
  [[nodiscard]] group* find(std::string_view name) {
    const auto found = groups.find(name);
    return found == groups.end() ? nullptr : &found->second;
  }
  /// Messages in the log that every group has settled, without the undecided ones.
  [[nodiscard]] offset_set settled_in_common() const;
  /// Whether only history or the trash can bring the message back.
  [[nodiscard]] bool is_settled_for_good(message_offset offset) const;
  [[nodiscard]] bool is_settled_for_good(offset_range range) const;
  /// Comes before a group gets what others have settled. A message stays in `settled_by_all` while
  /// it is history, also while a group replays it.
  void settle_for_good() { settled_by_all = settled_for_new_group(); }
  /// The group's prepared messages that wait for a decision.
  [[nodiscard]] offset_set undecided_in(const group& g) const {
    return g.unsettled_of(transactions.undecided_offsets(), next);
  }
  /// Forgets redrives and rollbacks that no group can meet again.
  void prune();
  void prune_addressed();
  void prune_rollbacks();
  [[nodiscard]] bool is_settled_by_each_group(offset_range range) const;
  void forget_times(offset_range settled);
  void revive_times(offset_range needed);

  // ---- groups_keeping.cpp
  /// No earlier message is promised or history; none: the partition keeps no settled messages.
  [[nodiscard]] std::optional<message_offset> first_kept() const;
  /// The part of a set that `--keep` does not keep, and the part that history does not keep either.
  [[nodiscard]] offset_set not_promised(offset_set some) const;
  [[nodiscard]] offset_set not_kept(offset_set some) const;
  /// Messages that a new group gets only if it asks for history.
  [[nodiscard]] offset_set settled_for_new_group() const;
  /// Messages that no group gets again, whatever it does. They may be gone from the log.
  [[nodiscard]] offset_set settled_for_good() const;
  void drop(const retention_record& r, groups_listener* listener);
  void keep(const retention_record& r);
  void keep_history(const retention_record& r);
  void forget_group_purges();
  /// @param g null only for the scope `topic`
  void hide(group* g, std::span<const offset_range> messages, purge_scope scope);

  // ---- groups_transactions.cpp

  /// @returns whether the step has taken effect
  bool apply(const transaction_step& step, const entry& e, groups_listener* listener);
  [[nodiscard]] bool may_hold(const transaction_step& step);

  /// @returns the page's ranges; empty: the change has no effect
  std::vector<offset_range> apply(const page_change& change, message_offset end_max);
  /// Adds the unloaded pages to what a group cannot get. The leader loads those that it should get.
  [[nodiscard]] offset_set with_unloaded(offset_set gone) const;

  // ---- groups_discards.cpp
  /// The only way in which unacknowledged messages are released. They go to the trash if the terms
  /// say so. @param g null: no group has them
  void discard(group* g, const discard_request& request);
  void forget_replaced(const trash_label& label, const discard_request& request,
                       std::span<const offset_range> released);
  /// Keeps for a later group what this one has passed over at its start.
  void keep_unclaimed(const group& starting, std::span<const offset_range> passed);
  /// The messages before `end` that no group has received, and that a later one would get from the
  /// trash. Those that a purge of all groups has taken from one of them return with that item.
  [[nodiscard]] std::vector<offset_range> unreceived_in_trash(message_offset end) const;
  /// Discards the messages before `end` that wait for a later group, and `further` with them.
  /// @returns those messages
  std::vector<offset_range> discard_backlog(message_offset end, discard_cause cause,
                                            const discard_terms& terms,
                                            std::span<const offset_range> further = {});
  void purge_backlog(const group_record& r);
  void forget_rolled_back(std::span<const offset_range> messages);
  /// `settled_for_good`, without what the trash keeps for a seek back.
  [[nodiscard]] offset_set out_of_reach() const { return but_seekable(settled_for_good()); }
  [[nodiscard]] offset_set out_of_reach_for(const group& g) const;
  [[nodiscard]] offset_set but_seekable(offset_set gone) const;
  [[nodiscard]] offset_set out_of_reach_for_new_group() const;
  /// Earlier messages of the trash can return only under new offsets.
  [[nodiscard]] message_offset reopenable_from() const;
  void reopened(group& g, const std::vector<offset_range>& messages, const discard_terms& terms,
                groups_listener* listener);
  void replayed(group& g, const std::vector<offset_range>& messages, const discard_terms& terms,
                groups_listener* listener);
  void create_as_removed(const group_record& r, groups_listener* listener);
  void restore(const group_record& r, groups_listener* listener);
  void release(const group_record& r);

  [[nodiscard]] seek_effect effect_of(const group& g, const group_record& seek,
                                      const std::vector<offset_range>& unloaded) const;
  void create(const group_record& r, groups_listener* listener);
  void remove(group& g, const group_record& r, groups_listener* listener);
  void seek(group& g, const group_record& r, groups_listener* listener);
  void purge(group& g, const group_record& r, groups_listener* listener);
  void commit(group& g, const group_record& r, groups_listener* listener);
  void acknowledge(group& g, offset_range range);
  void change(group& g, const group_record& r, groups_listener* listener);
  /// @returns the new dead letters
  std::vector<message_offset> apply(const group_changes& changes, const discard_terms& terms,
                                    groups_listener* listener);
};

} // namespace waybill
