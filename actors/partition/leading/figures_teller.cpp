// What a leader counts, and the figures that it makes of its state.
#include "actors/partition/leading/figures_teller.hpp"

#include "actors/figures/connection_registry.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/partition/leading/lookup_desk.hpp"
#include "actors/rules/delivery/queue_routine.hpp"
#include "actors/rules/delivery/transaction_table.hpp"
#include "actors/rules/serving/group_expiry.hpp"
#include "actors/turn_time.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr milliseconds tell_figures_every{1'000};

/// When the log's messages were published, as far as retention's marks know.
publish_times times_of(const retention& keeper) {
  partition_snapshot marks;
  keeper.snapshot(marks);
  publish_times times{message_offset{}};
  for (const auto& each : marks.marks)
    times.published(each.offset, each.stamped_before);
  times.published(marks.published.offset, marks.published.stamped_before);
  return times;
}

} // namespace

// ---- Counting -----------------------------------------------------------------------------------

void figures_teller::leads() {
  place_.emplace(scope_.node->figures, scope_.partition, scope_.topic);
  tally_.emplace(log_index{leader_.log().last().index.value + 1},
                 times_of(leader_.state().keeper()));
  for (const auto& each : leader_.leases().views())
    tally_->begins_with(each.group, each.counts);
}

void figures_teller::appended(const entry&) {
  if (tally_)
    tally_->appended(turn_time);
}

void figures_teller::stored(log_index up_to) {
  if (tally_)
    tally_->stored(up_to, turn_time);
}

void figures_teller::committed(log_index up_to) { tally_->committed(up_to, turn_time); }

void figures_teller::applied(const entry& e, const applied_entry& changes, const own_entry&) {
  if (!tally_)
    return;
  if (e.message_count > 0)
    tally_->published(e, is_publish(e.kind));
  if (e.kind == entry_kind::prepared && // a marker, or a batch that no part takes
      leader_.state().groups().transactions().rolled_back().contains(e.first_offset))
    tally_->decided({.rolled_back = {offsets_of(e)}});
  if (const auto* const record = std::get_if<decision_record>(&changes.record))
    tally_->decided(*record);
  if (const auto* const record = std::get_if<group_record>(&changes.record)) {
    if (is_expiry(*record))
      tally_->group_expired(record->group);
    if (record->action == group_action::commit) {
      constexpr std::size_t committers_max = 100;
      std::erase(committers_, record->group);
      committers_.push_back(record->group);
      if (committers_.size() > committers_max)
        committers_.pop_front();
    }
  }
  tally_->transactions_expired(changes.expired_transactions);
  if (const auto* const record = std::get_if<delivery_record>(&changes.record))
    count_settled(*record);
  for (const auto& each : changes.letters)
    if (const auto* const put = std::get_if<dead_letter_put>(&each);
        put && !put->is_restored &&
        (put->letter.why != failed_because::expired || !scope_.forwards_letters(put->group)))
      tally_->buried(put->group, put->letter.why);
}

void figures_teller::count_settled(const delivery_record& record) {
  const auto now = leader_.time().wall();
  for (const auto& changes : record.groups) {
    tally_->settled(changes.acked, now);
    if (!changes.acked.empty())
      if (const auto oldest = changes.acked.front().first;
          const auto published = tally_->times().of(oldest))
        scope_.node->figures->example(stage::settle, scope_.topic, scope_.partition.number, oldest,
                                      now - *published, now);
    for (const auto& each : changes.failed)
      tally_->failed(changes.group, each.why);
  }
}

void figures_teller::count_delivered(consumer_id who, const chunks& messages) {
  const auto now = leader_.time().wall();
  for (const auto& each : messages) {
    const auto first = static_cast<std::uint64_t>(
        std::ranges::count(each.messages, std::uint32_t{1}, &chunk::message::attempt));
    tally_->delivered(who, each.published, first, each.messages.size() - first, now);
    if (first > 0 && each.messages.front().attempt == 1)
      scope_.node->figures->example(stage::delivery, scope_.topic, each.partition,
                                    each.messages.front().offset, now - each.published, now);
  }
}

// ---- Telling ------------------------------------------------------------------------------------

void figures_teller::turned() {
  const auto now = leader_.time().steady();
  const auto& state = leader_.state().groups();
  const auto groups = state.group_count() > scope_.node->bounds.delivery.groups_max
                          ? state.counted_groups()
                          : state.group_count();
  if (now < next_ && groups == groups_told_) // who has made a group expects to find it
    return leader_.wake_at(next_);
  groups_told_ = groups;
  next_ = now + tell_figures_every;
  auto made = figures();
  // The members of Kafka's groups come and go without an event at the leader.
  if (state.counted_groups() < state.group_count())
    leader_.wake_at(now + 3 * tell_figures_every);
  place_->put(std::move(made));
}

/// Among very many groups, those of Kafka's are left out that have neither members nor commits.
std::vector<std::string> figures_teller::reported_groups() const {
  const auto& groups = leader_.state().groups();
  if (groups.group_count() <= scope_.node->bounds.delivery.groups_max)
    return groups.group_names();
  auto names = scope_.node->figures->clients->groups_with_members(scope_.topic);
  names.insert(names.end(), committers_.begin(), committers_.end());
  for (auto& each : leader_.leases().active_groups())
    if (groups.policy_of(each)->kind != group_kind::offsets)
      names.push_back(std::move(each));
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

partition_figures figures_teller::figures() const {
  partition_figures made;
  made.topic = scope_.topic;
  auto own = view_without_store(scope_, leader_, reported_groups());
  if (leader_.has_begun())
    own.history = retention_.describe_history();
  made.view = std::make_shared<const partition_view>(std::move(own));
  made.told = leader_.time().steady();
  made.counted = tally_->counted();
  made.took = tally_->took();
  made.is_under_replicated = alarms_.is_under_replicated();
  made.is_at_minimum = alarms_.is_at_minimum();
  made.is_waiting = !leader_.in_sync().held_up().empty();
  const auto& commits = leader_.commits();
  for (const auto& [node, f] : leader_.followers().all())
    if (!f.is_let_go) { // a replica that has not answered lacks all of this epoch, at the least
      const auto has = std::max(commits.on_disk(f.name).value, commits.start().value - 1);
      made.behind.emplace_back(node, leader_.log().last().index.value - has);
    }
  const auto& groups = leader_.state().groups();
  // The order is that of `leader_limits`.
  made.fill = {leader_.log().uncommitted(),
               groups.counted_groups(),
               leader_.state().senders().count_asked_for(),
               groups.timed_count(),
               std::max(groups.transactions().undecided().size(),
                        groups.transactions().parts().range_count()),
               groups.transactions().unpaged_ranges()};
  for (const auto& view : made.view->groups) {
    const auto fill = *leader_.leases().fill_of(view.group);
    auto fullest = made.fill.end() - 4;
    for (const auto each : {fill.settled_ranges, fill.waiting, fill.behind, fill.consumers}) {
      *fullest = std::max(*fullest, each);
      ++fullest;
    }
    made.groups.emplace_back(view.group, figures_of(view, fill));
    for (auto& each : leader_.leases().holders_of(view.group))
      made.holders.push_back(
          {view.group, std::move(each.name), each.held, each.since, each.is_silent});
  }
  const auto& first = leader_.state().keeper().first_mark();
  const auto& end = leader_.state().keeper().end_mark();
  made.unmarked = {first.offset.value, first.bytes_before};
  made.marked = {end.offset.value - first.offset.value, end.bytes_before - first.bytes_before};
  return made;
}

group_figures figures_teller::figures_of(const group_view& view, const group_fill& fill) const {
  const auto& groups = leader_.state().groups();
  const auto now = leader_.time().wall();
  group_figures made;
  made.counted = tally_->of(view.group, view.counts);
  made.ready = view.ready;
  made.leased = view.leased;
  made.delayed = view.delayed;
  made.dead_held = view.dead_held;
  made.in_doubt = fill.in_doubt;
  made.on_their_way = groups.transfers_of(view.group)->size() - fill.in_doubt;
  made.consumers = view.consumers;
  made.held_back = view.held_back ? 1 : 0;
  if (view.consumers == 0 && scope_.forwards_letters(view.group) &&
      waits_for_expiry(groups, view.group))
    return made;
  if (const auto oldest = groups.first_due(view.group, now))
    made.oldest = tally_->times().of(*oldest).value_or(now);
  return made;
}

} // namespace waybill
