// A leader's looks at what its topic's retention lets go, or keeps: people are told first, then an
// entry says so.
#include "actors/partition/partition_leader_state.hpp"
#include "actors/rules/delivery/gathering.hpp"
#include "storage/model/records_codec.hpp"

namespace waybill {

void partition_leader_state::set_topic(const retention_settings& settings, std::uint32_t replicas) {
  args.retention = settings;
  args.replicas = replicas;
  looked_at_retention = {};
  if (state)
    state->keeper().forget_warning();
  if (now_is == phase::leading && settings.is_off())
    warn_of({});
  turn();
  if (in_sync)
    look_at_set();
}

/// None: nothing is asked for, and nothing is kept that no longer has to be; or what was found last
/// is still on its way.
std::optional<milliseconds> partition_leader_state::next_look_at_retention() const {
  if (now_is != phase::leading || retention_waiting ||
      (args.retention.is_off() && !state->groups().kept_from()))
    return std::nullopt;
  if (looked_at_retention == milliseconds{})
    return now_of(*self).steady;
  return looked_at_retention + args.node->bounds.partitions.retention_interval;
}

void partition_leader_state::look_at_retention() {
  const auto now = now_of(*self);
  const auto due = next_look_at_retention();
  if (!due || *due > now.steady)
    return;
  looked_at_retention = now.steady;
  if (args.node->disk_full)
    return; // nobody asked for this entry now, and it could be the one that finds no room
  const auto seen = state->keeper().look(args.retention, state->groups().kept_from(), now.wall);
  warn_of(seen.endangered_below);
  if (!seen.change)
    return;
  retention_waiting = true;
  waiting who;
  who.then = [this](const failure*) { retention_waiting = false; };
  append(entry_kind::retention, 0, shared_bytes{encode(*seen.change)}, std::move(who));
}

void partition_leader_state::warn_of(message_offset endangered_below) {
  warn_of_unclaimed(endangered_below);
  for (const auto& group : state->groups().group_names())
    warn(group, endangered_below);
}

/// Also a group that is new, or was sent back, since the last look: at once. What was dropped
/// unread stands until a person knows of it, whoever leads: the state counts both.
void partition_leader_state::warn(const std::string& group, message_offset endangered_below) {
  const auto counts = state->groups().counts_of(group);
  if (!counts)
    return;
  const auto unread = state->groups().unread_below(group, endangered_below);
  const auto dropped = counts->dropped_unread.count - counts->dropped_seen;
  auto& gauges = gauges_of(group);
  auto& alarm = gauges.unread;
  const auto news = gauges.dropped.look(dropped);
  if (dropped > 0) {
    const auto why = "the topic's retention has dropped " + std::to_string(dropped) +
                     " messages that " + alarm.subject() + " had not read" +
                     (unread > 0 ? ", and " + std::to_string(unread) + " more go soon" : "");
    if (news == dropped_watch::news::none)
      alarm.raise(why);
    else
      alarm.raise_anew(why);
  } else if (unread > 0)
    alarm.raise(alarm.subject() + " has not read " + std::to_string(unread) +
                " messages that the topic's retention drops soon");
  else if (unread == 0 && alarm.is_raised())
    alarm.take_back(
        alarm.subject() + " has nothing unread that the topic's retention drops next" +
        (counts->dropped_unread.count > 0 ? ", and a person knows what was dropped" : ""));
}

/// Without a group it is nobody's, and goes all the same.
void partition_leader_state::warn_of_unclaimed(message_offset endangered_below) {
  const auto needed =
      state->groups().group_count() == 0 ? state->groups().needed() : std::vector<offset_range>{};
  auto& alarm = gauges->unclaimed;
  const bool is_endangered = !needed.empty() && needed.front().first < endangered_below;
  if (is_endangered && !alarm.is_raised())
    alarm.raise(alarm.subject() +
                " has no group, and the topic's retention drops its messages before " +
                std::to_string(endangered_below.value) + " soon");
  else if (!is_endangered && alarm.is_raised())
    alarm.take_back(alarm.subject() + " has nothing without a group that goes next");
}

/// What seeks skipped, and was kept for long enough.
std::optional<milliseconds> partition_leader_state::next_let_go() const {
  if (now_is != phase::leading || letting_go)
    return std::nullopt;
  const auto next = state->groups().next_let_go();
  if (!next)
    return std::nullopt;
  const auto now = now_of(*self);
  return now.steady + std::max(milliseconds{0}, next->first - now.wall);
}

/// One entry at a time; also while the disk is full, as acknowledgements: it makes room.
void partition_leader_state::let_go_of_skipped() {
  const auto due = next_let_go();
  if (!due || *due > now_of(*self).steady)
    return;
  letting_go = true;
  const auto [until, group] = *state->groups().next_let_go();
  const group_record record{group_action::let_go, std::string{group}, {}, {}, until};
  append(entry_kind::group, 0, shared_bytes{encode(record)}, {});
}

/// What was to become of messages that are dropped is over.
void partition_leader_state::applied_retention(const retention_record& record) {
  if (now_is == phase::leading)
    for (const auto& group : state->groups().group_names())
      warn(group, state->keeper().warned_below());
  if (!filling)
    return;
  for (auto& changes : filling->record.groups)
    forget_below(changes, record.dropped_below);
}

} // namespace waybill
