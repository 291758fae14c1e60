// What may explain that a settled message has gone, and what a new or restored group must get.
#include "keeping_oracle.hpp"

#include "actors/rules/delivery/groups_content.hpp"
#include "scene.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

offset_ranges below(const offset_ranges& some, message_offset end) {
  return common(some, to_set({{{}, end}}));
}

offset_ranges from_on(const offset_ranges& some, message_offset first) {
  return without(some, to_set({{{}, first}}));
}

} // namespace

void keeping_oracle::appended(const host& at, const entry& e, const retention_settings& settings) {
  // An entry of the older version is still right while other nodes hear of the new one.
  demand(at.has_version_0_4() || scene_.hosts.front().has_version_0_4() || !needs_format_5(e),
         "an entry is written that release 0.3.0 would misread");
  if (e.kind == entry_kind::group || e.kind == entry_kind::retention)
    authors_.insert_or_assign(e.hash, author{settings, at.has_version_0_4()});
}

bool keeping_oracle::has_version_0_4(const entry& e) const {
  return authors_.at(e.hash).has_version_0_4;
}

keeping_oracle::picture keeping_oracle::look(const groups_state& groups) {
  const auto& all = groups.read();
  const offset_range log{{}, all.next};
  picture now{all.next,
              all.settled_in_common().outside(log),
              groups.owed_or_promised(),
              groups.needed(),
              all.trash.messages(),
              all.trash.seekable().ranges(),
              {},
              {}};
  now.stored.insert(now.stored.end(), now.needed.begin(), now.needed.end());
  now.stored = to_set(std::move(now.stored));
  for (const auto& [name, each] : all.groups)
    now.groups[name] = {each.policy(), each.settled().outside(log)};
  for (const auto& [id, each] : all.trash.items())
    if (each.label.policy)
      now.removals.emplace(id, each.snapshot());
  return now;
}

void keeping_oracle::read(const entry& e, const applied_entry& changes,
                          const replicated_state& state) {
  const auto& groups = state.groups();
  auto now = look(groups);
  log_.published.resize(now.next.value, e.stamped);
  log_.settled.resize(now.next.value, e.stamped);
  for (const auto& range : without(log_.last.owed, now.owed))
    for (auto offset = range.first; offset < range.end; offset = after(offset))
      log_.settled[offset.value] = e.stamped;
  if (const auto* const record = std::get_if<retention_record>(&changes.record))
    read_retention(e, *record, now);
  if (const auto* const record = std::get_if<group_record>(&changes.record))
    read_group(e, *record, groups, now);
  check_changes(e, groups, now);
  log_.last = std::move(now);
  log_.histories.push_back(groups.history().snapshot());
  if (!scene_.hosts.front().has_version_0_4() && e.kind == entry_kind::group)
    demand(!needs_format_5(state.snapshot()),
           "a state is reached that release 0.3.0 would misread");
}

void keeping_oracle::check_replica(const replicated_state& state) const {
  if (scene_.makes(mistake::none))
    demand(log_.histories.at(state.at().index.value - 1) == state.groups().history().snapshot(),
           "two replicas keep different history of the same log");
}

// ---- What goes ----------------------------------------------------------------------------------

void keeping_oracle::read_retention(const entry& e, const retention_record& record,
                                    const picture& now) {
  const auto& [settings, has_version] = authors_.at(e.hash);
  const auto history = without(log_.last.needed, log_.last.firm);
  if (record.history == history_action::cut) {
    demand(record.history_from <= cut_end_, "history is cut, and no planner has asked");
    demand(now.firm == log_.last.firm, "an owed or promised message is released for space");
    scene_.seen.saw("history cut for space", now.needed != log_.last.needed ? 1 : 0);
    log_.lapsed_end = std::max(log_.lapsed_end, record.history_from);
  } else if (record.history == history_action::end) {
    demand(has_version && !settings.is_in_doubt && settings.history == milliseconds{0},
           "history ends that nobody has turned off");
    scene_.seen.saw("history turned off");
    log_.is_on = false;
  } else if (record.history == history_action::keep) {
    const auto ended =
        from_on(below(without(history, now.needed), record.history_from), record.dropped_below);
    check_age(e, ended);
    log_.lapsed_end = log_.is_on ? record.history_from : message_offset{};
    log_.lapsed_end =
        std::min(log_.lapsed_end, now.owed.empty() ? now.next : now.owed.front().first);
    log_.is_on = true;
  }
}

void keeping_oracle::check_age(const entry& e, const offset_ranges& ended) const {
  const auto& settings = authors_.at(e.hash).settings;
  for (const auto& range : ended)
    for (auto offset = range.first; offset < range.end; offset = after(offset)) {
      demand(!settings.is_in_doubt, "history ends by settings that may be outdated");
      demand(log_.published[offset.value] + settings.history <= e.stamped,
             "history ends too soon after its publish");
      demand(log_.settled[offset.value] + scene_.bounds.trash.keep <= e.stamped,
             "history ends too soon after its settlement");
    }
  scene_.seen.saw("history ended by age", tally_of(ended).count);
}

/// Whatever the entry is: nothing returns that may have been freed, and history has no holes.
void keeping_oracle::check_changes(const entry& e, const groups_state& groups, const picture& now) {
  const auto& all = groups.read();
  const auto& before = log_.last;
  const auto rolled_back = all.transactions.rolled_back().ranges();
  demand(without(below(now.stored, before.next), before.stored).empty(),
         "a message is needed again that a checkpoint may have freed");
  const auto released = without(without(before.needed, now.needed), rolled_back);
  demand(!log_.is_on || without(from_on(released, std::max(log_.lapsed_end, all.dropped_below)),
                                log_.purged.ranges())
                            .empty(),
         "a settled message is not kept as history");
  if (log_.is_on && scene_.retention.is_in_doubt && e.kind == entry_kind::delivery)
    scene_.seen.saw("history kept in doubt");
  const auto history = without(before.needed, before.firm);
  log_.spent.unite(offset_set{without(before.firm, now.firm)});
  log_.spent.remove({all.kept_from.value_or(all.next), all.next});
  for (const auto& [name, each] : now.groups) {
    if (!common(history, each.unsettled).empty())
      scene_.seen.saw(each.policy.claims_nothing ? "history read by a group that claims nothing"
                                                 : "history read again");
    for (const auto& range : each.unsettled)
      if (!each.policy.claims_nothing)
        log_.spent.remove(range);
  }
  for (const auto& range : without(now.owed, before.owed)) {
    log_.purged.remove(range);
    log_.lapsed_end = std::min(log_.lapsed_end, range.first);
  }
}

// ---- Groups -------------------------------------------------------------------------------------

void keeping_oracle::read_group(const entry& e, const group_record& record,
                                const groups_state& groups, const picture& now) {
  const auto& before = log_.last;
  const bool existed = before.groups.contains(record.group);
  if (record.scope == purge_scope::topic && record.action == group_action::purge)
    log_.purged.unite(offset_set{record.purged});
  if (record.scope == purge_scope::topic && record.action == group_action::purge_backlog) {
    const bool is_permanent = record.discard.until == wall_time{};
    const auto history = below(without(before.needed, before.firm), record.start);
    log_.purged.unite(offset_set{below(is_permanent ? before.needed : before.owed, record.start)});
    if (const auto* const item = groups.trash().find(groups.trash().last_id());
        item != nullptr && item->label.group.empty()) // what waited in the trash for a later group
      log_.purged.unite(offset_set{common(before.seekable, item->messages.ranges())});
    demand(!is_permanent || common(history, now.needed).empty(),
           "a permanent purge leaves history");
    scene_.seen.saw("history purged for good", is_permanent && !history.empty() ? 1 : 0);
  }
  if (record.action == group_action::create && !existed) {
    const auto spent = without(log_.spent.ranges(), before.seekable);
    demand(common(now.groups.at(record.group).unsettled, spent).empty(),
           "a new group gets history");
    scene_.seen.saw("history beside a new group", before.needed != before.firm ? 1 : 0);
  }
  if (record.action == group_action::remove && existed && has_version_0_4(e) &&
      record.discard.authority == careful_user) {
    const auto item = now.removals.find(groups.trash().last_id());
    demand(item != now.removals.end() && !before.removals.contains(item->first),
           "a deleted group cannot be restored");
  }
  if (record.action == group_action::restore && !existed && now.groups.contains(record.group))
    check_twin(record, groups, now);
}

/// The twin was never removed, and has had no consumer since. It would not have what the topic has
/// dropped or purged meanwhile; what else has gone, the answer names as missing.
void keeping_oracle::check_twin(const group_record& record, const groups_state& groups,
                                const picture& now) const {
  const auto& before = log_.last;
  const auto found = before.removals.find(record.items.front());
  if (found == before.removals.end() || found->second.label.log_end != record.start)
    return; // another item has brought the group back
  const auto& item = found->second;
  const auto& all = groups.read();
  const auto& restored = now.groups.at(record.group);
  auto later = without(from_on(before.needed, record.start), log_.purged.ranges());
  later = without(later, all.transactions.rolled_back().ranges());
  for (const auto& each : all.addressed)
    later = without(later, {each.offsets});
  demand(below(restored.unsettled, record.start) == from_on(item.messages, all.dropped_below),
         "a restored group has another backlog than its twin");
  demand(!log_.is_on || without(later, restored.unsettled).empty(),
         "a restored group lacks a later message that its twin has");
  demand(all.groups.at(record.group).dead_letter_ranges() == item.dead_letters,
         "a restored group has other dead letters than its twin");
  scene_.seen.saw(item.messages.empty() ? "group restored without a backlog"
                                        : "group restored like its twin");
}

} // namespace waybill::simulation
