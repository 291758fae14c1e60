// What a leader tells of itself to whoever looks at its node: once a second, and only when
// something has happened.
#include "actors/partition/partition_leader_state.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr milliseconds tell_figures_every{1'000};

/// When messages that are there already were published, as far as retention's marks know.
publish_times times_of(const retention& keeper) {
  partition_snapshot marks;
  keeper.snapshot(marks);
  publish_times times{message_offset{}};
  for (const auto& each : marks.marks)
    times.published(each.offset, each.stamped_before);
  times.published(marks.published.offset, marks.published.stamped_before);
  return times;
}

bool is_raised(const std::optional<standing_alarm>& alarm) { return alarm && alarm->is_raised(); }

} // namespace

void partition_leader_state::begin_figures() {
  figures.emplace(args,
                  leader_tally{log_index{log->last().index.value + 1}, times_of(state->keeper())});
  for (const auto& each : state->groups().views())
    figures->tally.begins_with(each.group, each.counts);
}

/// After any round of events.
void partition_leader_state::tell_figures(const moment& now) {
  if (!figures)
    return;
  if (now.steady < figures->next) {
    figures->due = figures->next;
    return;
  }
  figures->due.reset();
  figures->next = now.steady + tell_figures_every;
  figures->place.put(figures_at(now));
}

partition_figures partition_leader_state::figures_at(const moment& now) {
  partition_figures made;
  made.topic = args.topic;
  made.counted = figures->tally.counted();
  made.took = figures->tally.took();
  made.is_under_replicated = is_raised(under_replicated);
  made.is_at_minimum = is_raised(set_at_minimum);
  made.is_waiting = held_up.has_value();
  for (const auto& [node, f] : followers)
    if (!f.is_let_go) { // one that has not answered lacks all of this epoch, at the least
      const auto has = std::max(commits->on_disk(f.name).value, start_index.value - 1);
      made.behind.emplace_back(node, log->last().index.value - has);
    }
  const auto& groups = state->groups();
  // In the order of `leader_limits`.
  made.fill = {waits.size(), groups.group_count(), state->senders().count_asked_for(),
               groups.timed_count()};
  for (const auto& view : groups.views()) {
    const auto fill = *groups.fill_of(view.group);
    auto fullest = made.fill.end() - 4;
    for (const auto each : {fill.settled_ranges, fill.waiting, fill.behind, fill.consumers}) {
      *fullest = std::max(*fullest, each);
      ++fullest;
    }
    made.groups.emplace_back(view.group, figures_of(view, fill, now));
  }
  return made;
}

group_figures partition_leader_state::figures_of(const group_view& view, const group_fill& fill,
                                                 const moment& now) {
  group_figures made;
  made.counted = figures->tally.of(view.group, view.counts);
  made.ready = view.ready;
  made.leased = view.leased;
  made.delayed = view.delayed;
  made.dead_held = view.dead_held;
  made.in_doubt = fill.in_doubt;
  made.on_their_way = state->groups().transfers_of(view.group)->size() - fill.in_doubt;
  made.consumers = view.consumers;
  made.held_back = view.held_back ? 1 : 0;
  if (const auto oldest = state->groups().first_due(view.group, now.wall))
    made.oldest = figures->tally.times().of(*oldest).value_or(now.wall);
  return made;
}

/// @param what goes to it now
void partition_leader_state::count_delivered(consumer_id who, const chunks& what,
                                             const moment& now) {
  if (!figures)
    return;
  for (const auto& each : what) {
    const auto first = static_cast<std::uint64_t>(
        std::ranges::count(each.messages, std::uint32_t{1}, &chunk::message::attempt));
    figures->tally.delivered(who, each.published, first, each.messages.size() - first, now.wall);
    if (first > 0 && each.messages.front().attempt == 1)
      args.node->figures->example(stage::delivery, args.topic, each.partition,
                                  each.messages.front().offset, now.wall - each.published,
                                  now.wall);
  }
}

void partition_leader_state::count_settled(const delivery_record& record) {
  if (!figures)
    return;
  const auto now = now_of(*self).wall;
  for (const auto& changes : record.groups) {
    figures->tally.settled(changes.acked, now);
    if (!changes.acked.empty())
      if (const auto oldest = changes.acked.front().first;
          const auto published = figures->tally.times().of(oldest))
        args.node->figures->example(stage::settle, args.topic, args.partition.number, oldest,
                                    now - *published, now);
    for (const auto& each : changes.failed)
      figures->tally.failed(changes.group, each.why);
  }
}

void partition_leader_state::count_buried(const letter_changes& letters) {
  if (!figures)
    return;
  for (const auto& each : letters)
    if (const auto* const put = std::get_if<dead_letter_put>(&each))
      figures->tally.buried(put->group, put->letter.why);
}

} // namespace waybill
