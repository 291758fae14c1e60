// How each mistake changes the rules' state.
#include "planted_mistakes.hpp"

#include "actors/rules/delivery/groups_content.hpp"
#include "actors/rules/delivery/offset_reading.hpp"
#include "storage/model/entries_codec.hpp"

#include <algorithm>

namespace waybill {

void planted_mistakes::ignore_previous(follower& of, replication& message) {
  const auto own = of.log_.position_at(message.previous.index, of.reader());
  auto came = decode_entries(message.entries.view(), message.count);
  if (!own || !came || *own == message.previous || message.leading != of.log_.promised())
    return;
  const auto last = position_of(came->back());
  of.take(message, *std::move(came),
          {.accepted = accept_entries{message.previous.index, 0, last}, .at = last});
  message.previous = last;
  message.count = 0;
  message.entries = {};
}

void planted_mistakes::believe(leader& of, const replica_name& who, log_index stored) {
  const auto at = of.is_serving() ? of.position_at(stored) : std::nullopt;
  if (at && of.commits_->stored(who, of.leading(), *at))
    of.commit();
}

void planted_mistakes::commit_at_majority(leader& of) {
  if (!of.is_serving())
    return;
  const auto members = of.commits().recorded();
  std::vector<log_index> stored;
  for (const auto& each : members)
    stored.push_back(of.commits().on_disk(each));
  std::ranges::sort(stored, std::greater{});
  for (const auto& each : members)
    believe(of, each, stored[stored.size() / 2]);
}

void planted_mistakes::count_added(leader& of) {
  if (const auto& proposed = of.in_sync().set().proposed())
    for (const auto& each : *proposed)
      of.commits_->count(each);
}

void planted_mistakes::uncount_added(leader& of) {
  bool moved = false;
  if (const auto& proposed = of.in_sync().set().proposed())
    for (const auto& each : *proposed)
      moved = of.commits_->uncount(each) || moved;
  if (moved)
    of.commit();
}

void planted_mistakes::uncount_removed(leader& of) {
  const auto& set = of.in_sync().set();
  if (!set.is_proposing())
    return;
  auto kept = of.commits().recorded();
  std::erase_if(kept, [&](const replica_name& each) { return !contains(*set.proposed(), each); });
  const bool moved = of.commits_->settled(kept);
  for (const auto& each : set.known().in_sync)
    if (contains(*set.proposed(), each))
      of.commits_->count(each);
  count_added(of);
  if (moved)
    of.commit();
}

void planted_mistakes::forget_proposal(leader& of) {
  uncount_added(of);
  auto& set = of.in_sync_.set_;
  set = recorded_set{of.leading(), set.known()};
}

void planted_mistakes::settle_apart(served_partition& of, message_offset letter) {
  delivery_record apart;
  for (const auto& changes : of.consumers(of.lead().time().get()).filling_->record.groups)
    if (std::ranges::find(changes.dead, letter, &dead_letter::offset) != changes.dead.end())
      apart.groups.push_back({changes.group, {just(letter)}, {}, {}, {}});
  of.context().append(entry_kind::delivery, apart);
}

void planted_mistakes::overrule(const replicated_state& of, const transaction_decision& last) {
  auto& table = of.groups().content_->transactions;
  if (last.offset >= of.next_offset() || table.undecided().contains(last.offset))
    return;
  if (last.commits)
    table.rolled_back_.remove(just(last.offset));
  else
    table.rolled_back_.add(just(last.offset));
}

void planted_mistakes::backdate_settlements(const replicated_state& of) {
  auto& history = of.groups().content_->history;
  auto changed = history.snapshot();
  if (changed.from)
    changed.settled = {{first_unread(of.groups()), wall_time{}}};
  history = partition_history{changed};
}

void planted_mistakes::reopen_rollbacks(const replicated_state& of, const entry& e,
                                        groups_listener* listener) {
  if (e.kind != entry_kind::group)
    return;
  const auto record = *decode_group_record(e.body.view());
  auto& state = *of.groups().content_;
  auto* const sought = state.find(record.group);
  if (record.action != group_action::seek || !sought)
    return;
  const offset_set others{state.transactions.rolled_back().outside({{}, state.next})};
  const auto again =
      sought->go_back({std::min(record.start, state.next), state.next}, others, state.addressed);
  if (listener)
    listener->reopened(*sought, again);
}

} // namespace waybill
