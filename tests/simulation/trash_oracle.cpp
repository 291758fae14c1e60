// What may explain that a message has left a group, and that it has left the trash.
#include "trash_oracle.hpp"

#include "actors/rules/delivery/groups_content.hpp"
#include "scene.hpp"

#include <algorithm>

namespace waybill::simulation {

namespace {

offset_ranges united(offset_ranges a, const offset_ranges& b) {
  a.insert(a.end(), b.begin(), b.end());
  return to_set(std::move(a));
}

template <class Map>
typename Map::mapped_type part_of(const Map& all, const std::string& group) {
  const auto found = all.find(group);
  return found == all.end() ? typename Map::mapped_type{} : found->second;
}

discard_terms terms_of(const entry& e, const applied_entry& changes) {
  if (e.kind == entry_kind::redrive)
    return decode_redrive_record(e.body.view())->discard;
  return std::visit(
      [](const auto& record) -> discard_terms {
        if constexpr (requires { record.discard; })
          return record.discard;
        return {};
      },
      changes.record);
}

offset_ranges acknowledged_in(const applied_entry& changes, const std::string& group) {
  if (const auto* const record = std::get_if<group_record>(&changes.record))
    return record->action == group_action::commit && record->group == group
               ? without(record->purged, record->unfetched)
               : offset_ranges{};
  offset_ranges acked;
  if (const auto* const record = std::get_if<delivery_record>(&changes.record))
    for (const auto& each : record->groups)
      if (each.group == group)
        acked = united(acked, each.acked);
  return acked;
}

} // namespace

trash_oracle::picture trash_oracle::look() const {
  const auto& all = state_->groups().read();
  picture now;
  now.needed = all.settled_in_common().outside({{}, all.next});
  for (const auto& each : all.addressed) // no other group gets these
    now.needed = without(now.needed, {each.offsets});
  for (const auto& [name, each] : all.groups)
    now.groups[name] = {each.settled().outside({{}, all.next}), each.dead_letter_ranges()};
  for (const auto& [id, each] : all.trash.items()) {
    auto& of = now.trash[each.label.group];
    of = {united(of.messages, each.messages.ranges()),
          united(of.dead_letters, each.dead_letters.ranges())};
    now.labels.emplace(id, each.label);
  }
  return now;
}

bool trash_oracle::has_item(std::uint64_t id) const {
  return state_ && state_->groups().trash().find(id) != nullptr;
}

void trash_oracle::read(const entry& e, const std::map<message_offset, std::string>& texts) {
  if (!scene_.how.checks_trash())
    return;
  if (!state_)
    state_.emplace(scene_.bounds, partition_snapshot{}, milliseconds{});
  if (e.kind != entry_kind::delivery && e.kind != entry_kind::group &&
      e.kind != entry_kind::redrive && e.kind != entry_kind::retention) {
    keeping_.read(e, state_->apply(e, {}, nullptr), *state_);
  } else {
    const auto before = look();
    const auto changes = state_->apply(e, {}, nullptr);
    const auto after = look();
    check_groups(e, changes, before, after);
    const auto* const record = std::get_if<group_record>(&changes.record);
    if (record != nullptr && record->action == group_action::commit)
      check_commit(e, *record, before);
    if (record != nullptr && record->action == group_action::release)
      check_release(*record, before, texts);
    else if (terms_of(e, changes).authority != final_user)
      check_trash(changes, before, after);
    keeping_.read(e, changes, *state_);
  }
  if (e.kind == entry_kind::epoch_start)
    led_from_ = e.first_offset;
  last_batch_ = offsets_of(e);
}

/// A message leaves a group by an ack, as a dead letter, by a rollback, or into the trash.
void trash_oracle::check_groups(const entry& e, const applied_entry& changes, const picture& before,
                                const picture& after) const {
  const auto terms = terms_of(e, changes);
  if (terms.authority == final_user)
    return scene_.seen.saw("permanent discard");
  const auto rolled_back = state_->groups().transactions().rolled_back().ranges();
  for (const auto& [name, had] : before.groups) {
    const auto has = part_of(after.groups, name);
    const auto trashed = part_of(after.trash, name);
    auto gone = without(without(had.messages, has.messages), has.dead_letters);
    gone = without(without(gone, acknowledged_in(changes, name)), rolled_back);
    if (after.groups.empty())
      gone = without(gone, after.needed); // they wait for the next group
    const auto dead_letters =
        e.message_count > 0 ? offset_ranges{} : without(had.dead_letters, has.dead_letters);
    demand(without(gone, trashed.messages).empty(), "a discarded message is not in the trash");
    demand(without(dead_letters, trashed.dead_letters).empty(),
           "a discarded dead letter is not in the trash");
    if (!gone.empty() || !dead_letters.empty())
      scene_.seen.saw("discard by " + std::string{cause_name(terms.cause)});
  }
  if (!before.groups.empty())
    return;
  const auto released = without(without(before.needed, after.needed), rolled_back);
  demand(without(released, part_of(after.trash, {}).messages).empty(),
         "the backlog of a topic without groups is released, and not in the trash");
  scene_.seen.saw("backlog kept for a later group",
                  state_->groups().unclaimed_below(state_->next_offset()));
}

/// From cluster version 12 on, a leader takes it that earlier ones have sent all that they had.
void trash_oracle::check_commit(const entry& e, const group_record& record,
                                const picture& before) const {
  const auto acked = common(without(record.purged, record.unfetched),
                            part_of(before.groups, record.group).messages);
  const auto known_from = keeping_.has_version_0_4(e) ? led_from_ : message_offset{};
  demand(record.discard.cause != discard_cause::unverified_commit || !keeping_.has_version_0_4(e),
         "a commit is recorded as unverified although there is history");
  demand(common(acked, fetched_.outside({known_from, e.first_offset})).empty(),
         "a commit acknowledges a message that nobody has fetched");
}

/// Without a release, a message leaves the trash only for its group, or by a rollback.
void trash_oracle::check_trash(const applied_entry& changes, const picture& before,
                               const picture& after) const {
  const auto rolled_back = state_->groups().transactions().rolled_back().ranges();
  const auto* const record = std::get_if<group_record>(&changes.record);
  for (const auto& [name, had] : before.trash) {
    const auto has = part_of(after.trash, name);
    const auto owed = part_of(after.groups, name);
    const auto back = united(owed.messages, owed.dead_letters);
    const auto left = united(without(without(had.messages, has.messages), rolled_back),
                             without(had.dead_letters, has.dead_letters));
    demand(without(without(left, back), has.dead_letters).empty(),
           "a message leaves the trash that nobody has restored or released");
    if (!left.empty() && record != nullptr)
      scene_.seen.saw(record->action == group_action::restore ? "item restored in place"
                                                              : "trash reached without a restore");
  }
}

void trash_oracle::check_release(const group_record& record, const picture& before,
                                 const std::map<message_offset, std::string>& texts) const {
  scene_.seen.saw("trash item " + std::string{exit_name(record.exit)});
  for (const auto id : record.items)
    if (const auto found = before.labels.find(id);
        found != before.labels.end() && record.exit == trash_exit::expired)
      demand(record.discard.at >= found->second.terms.until, "an item expires before its time");
  demand(record.exit != trash_exit::evicted ||
             std::ranges::all_of(record.items, [this](auto id) { return may_evict_.contains(id); }),
         "an item is evicted, and no planner has asked");
  demand(record.exit != trash_exit::emptied || record.discard.authority == final_user,
         "the trash is emptied, and nobody has asked");
  if (record.exit != trash_exit::restored)
    return;
  auto again = last_batch_.first;
  for (const auto& range : record.purged)
    for (auto offset = range.first; offset < range.end; offset = after(offset)) {
      demand(again < last_batch_.end && texts.at(again) == texts.at(offset),
             "a message leaves the trash as restored, and has not come back");
      again = after(again);
    }
}

void trash_oracle::check_stored(const host& at) const {
  const auto& disk = *at.disk;
  if (!scene_.how.checks_trash() || disk.is_damaged(scene_.partition))
    return;
  const auto newest = disk.newest_checkpoint(scene_.partition);
  const auto dropped = disk.dropped(scene_.partition);
  if (!newest || !*newest || !dropped)
    return;
  offset_ranges gone;
  for (const auto& each : dropped->ranges)
    add_behind(gone, each.offsets);
  for (const auto& item : (*newest)->state.trash.items) {
    demand(common(item.messages, gone).empty(), "a replica lacks a message of the trash");
    std::vector<message_offset> offsets;
    for (const auto& range : item.dead_letters)
      for (auto offset = range.first; offset < range.end; offset = after(offset))
        offsets.push_back(offset);
    const auto found = disk.trashed_letters(scene_.partition, item.label.group, offsets, SIZE_MAX);
    demand(found && found->size() == offsets.size(), "a replica lacks a dead letter of the trash");
  }
}

} // namespace waybill::simulation
