// Which event makes a leader look at which gauge.
#include "actors/partition/leading/partition_gauges.hpp"

#include "actors/figures/connection_registry.hpp"
#include "actors/figures/figures_board.hpp"
#include "actors/rules/delivery/queue_routine.hpp"
#include "actors/rules/serving/group_expiry.hpp"
#include "storage/amqp/names.hpp"

#include <algorithm>

namespace waybill {

partition_gauges::partition_gauges(const leader_scope& scope, leader& lead)
    : scope_{scope}, leader_{lead},
      requests_(alarms_of(*scope.self), "partitions.waiting-max", scope.name(),
                near_limit{scope.node->bounds.partitions.waiting_max}),
      groups_(alarms_of(*scope.self), "delivery.groups-max", scope.name(),
              near_limit{scope.node->bounds.delivery.groups_max}),
      all_groups_(alarms_of(*scope.self), "delivery.groups-max",
                  scope.name() + ", with Kafka's groups",
                  near_limit{all_groups_max(scope.node->bounds.delivery)}),
      producers_(alarms_of(*scope.self), "producers.producers-max", scope.name(),
                 near_limit{scope.node->bounds.producers.producers_max}),
      timed_(alarms_of(*scope.self), "delivery.timed-max", scope.name(),
             near_limit{scope.node->bounds.delivery.timed_max}),
      unclaimed_(alarms_of(*scope.self), "unread-dropped", scope.name(), alarm_level::critical) {}

group_gauges& partition_gauges::of(const std::string& group) {
  if (const auto found = of_groups_.find(group); found != of_groups_.end())
    return found->second;
  return of_groups_
      .try_emplace(group, alarms_of(*scope_.self), scope_.node->bounds.delivery,
                   scope_.name() + ", group " + group)
      .first->second;
}

void partition_gauges::looked_at_letters(const std::string& group) {
  if (const auto fill = leader_.has_begun() ? fill_of(group) : std::nullopt)
    of(group).looked(*fill);
}

// ---- Events -------------------------------------------------------------------------------------

/// Alarms that stood under an earlier leader are raised again.
void partition_gauges::leads() {
  warn_all({});
  for (const auto& group : watched_groups())
    rose(group);
  // The clock may have been set back while the node was down.
  constexpr std::chrono::minutes ahead_max{1};
  if (leader_.state().last_stamp() - leader_.time().wall() > ahead_max)
    tell_event(*scope_.self, {"clock-jumped", scope_.node->node, alarm_level::warning,
                              "the clock of node " + scope_.node->node + " is behind the log of " +
                                  leader_.subject() + ", which has reached " +
                                  iso_time(leader_.state().last_stamp())});
}

void partition_gauges::appended(const entry&) { requests_.rose(leader_.log().uncommitted()); }

void partition_gauges::applied(const entry& e, const applied_entry& changes, const own_entry&) {
  producer_memory_.resize(leader_.state().producer_bytes());
  if (e.message_count > 0)
    timed_.rose(groups().timed_count());
  switch (e.kind) {
  case entry_kind::delivery:
    for (const auto& each : std::get<delivery_record>(changes.record).groups)
      rose(each.group);
    break;
  case entry_kind::group:
    if (const auto& record = std::get<group_record>(changes.record); is_expiry(record))
      tell_expired(record, changes);
    applied_group(std::get<group_record>(changes.record));
    break;
  case entry_kind::producer:
    producers_.rose(leader_.state().senders().count_asked_for());
    break;
  case entry_kind::retention:
    if (leader_.is_leading())
      warn_all(leader_.state().keeper().warned_below());
    break;
  case entry_kind::transfer:
    rose(std::get<transfer_record>(changes.record).group);
    break;
  default:
    break;
  }
}

/// A group that is new, or was sent back, is warned at once of what retention drops next.
void partition_gauges::applied_group(const group_record& record) {
  // A node reports the evictions that it asks for itself, and gives no authority.
  if (record.action == group_action::release && record.exit == trash_exit::evicted &&
      !record.discard.authority.empty())
    tell_event(*scope_.self, {"trash-evicted", scope_.name(), alarm_level::notice,
                              "messages of " + leader_.subject() + " leave the trash early, for " +
                                  record.discard.authority + ", whose disk is full"});
  if (record.action == group_action::remove)
    of_groups_.erase(record.group);
  else if (record.action != group_action::update && record.action != group_action::let_go &&
           !record.group.empty())
    warn(record.group, leader_.state().keeper().warned_below());
  groups_.look(groups().counted_groups());
  all_groups_.look(groups().group_count());
}

/// A removal that a new leader replays may have been reported, but one report too many is better
/// than none.
void partition_gauges::tell_expired(const group_record& record,
                                    const applied_entry& changes) const {
  const bool has_dropped = changes.unread + changes.letters.size() > 0;
  tell_event(*scope_.self,
             {"group-expired", scope_.name() + ", group " + record.group,
              has_dropped ? alarm_level::warning : alarm_level::notice,
              "group " + record.group + " of " + leader_.subject() + " had no consumer for " +
                  to_string(limit_value{record.policy.expires}) + ", and was removed with " +
                  std::to_string(changes.unread) +
                  (changes.unread == 1 ? " unsettled message and " : " unsettled messages and ") +
                  std::to_string(changes.letters.size()) +
                  (changes.letters.size() == 1 ? " dead letter" : " dead letters")});
}

/// The consumer has fallen silent, which is worth telling if it lasts.
void partition_gauges::lapsed(const lapsed_leases&) {
  look_by(leader_.time().steady() + silence_watch::told_after);
}

void partition_gauges::missing(message_offset offset) {
  raise_alarm(*scope_.self,
              {"message-missing", message_id(scope_.topic, scope_.partition.number, offset),
               alarm_level::critical,
               "an unsettled message is missing from the store: audit " + leader_.subject(), true});
}

void partition_gauges::length_changed(const std::string& group, length_state now) {
  if (const auto policy = groups().policy_of(group))
    of(group).length_changed(now, *policy);
}

void partition_gauges::turned() {
  if (due_ && *due_ <= leader_.time().steady())
    look();
  if (due_)
    leader_.wake_at(*due_);
}

// ---- Looks --------------------------------------------------------------------------------------

/// Without what is routine in a queue: dead letters that it forwards or discards, and messages that
/// wait for that. `amqp-letters-waiting` tells of those that cannot be forwarded.
std::optional<group_fill> partition_gauges::fill_of(const std::string& group) {
  auto fill = leader_.leases().fill_of(group);
  if (!fill || group != amqp::queue_group)
    return fill;
  if (scope_.forwards_letters(group)) {
    fill->dead_held = 0;
    if (fill->consumers == 0 && waits_for_expiry(groups(), group))
      fill->due = fill->leased;
  } else if (const auto passing = count_passing_letters(groups(), group, leader_.time().wall());
             passing > 0) {
    fill->dead_held -= passing;
    look_by(leader_.time().steady() + letters_pass_within);
  }
  return fill;
}

void partition_gauges::rose(const std::string& group) {
  auto fill = leader_.leases().fill_of(group);
  if (!fill)
    return;
  auto& gauges = of(group);
  // A look finds out which of a queue's new dead letters stay.
  if (group == amqp::queue_group && fill->dead_held > gauges.letters.held()) {
    fill->dead_held = gauges.letters.held();
    look_by(leader_.time().steady() + letters_pass_within);
  }
  gauges.rose(*fill);
}

void partition_gauges::look_by(milliseconds when) { due_ = std::min(due_.value_or(when), when); }

/// Ascending. Among very many groups, Kafka's are watched only while they have members.
std::vector<std::string> partition_gauges::watched_groups() const {
  if (groups().group_count() <= scope_.node->bounds.delivery.groups_max)
    return groups().group_names();
  auto names = scope_.node->figures->clients->groups_with_members(scope_.topic);
  std::erase_if(names, [this](const std::string& each) { return !groups().has_group(each); });
  std::ranges::copy(leader_.leases().active_groups(), std::back_inserter(names));
  std::ranges::sort(names);
  return names;
}

/// This look also takes alarms back.
void partition_gauges::look() {
  requests_.look(leader_.log().uncommitted());
  groups_.look(groups().counted_groups());
  all_groups_.look(groups().group_count());
  producers_.look(leader_.state().senders().count_asked_for());
  timed_.look(groups().timed_count());
  due_.reset();
  const auto watched = watched_groups();
  std::erase_if(of_groups_, [&watched](const auto& each) {
    return !each.second.unread.is_raised() && !std::ranges::binary_search(watched, each.first);
  });
  for (const auto& group : watched) {
    auto& each = of(group);
    each.look(*fill_of(group), leader_.time().steady());
    if (const auto next = each.next())
      look_by(*next);
  }
  if (due_)
    leader_.wake_at(*due_);
}

// ---- Retention ----------------------------------------------------------------------------------

void partition_gauges::endangered(message_offset below) {
  warn_of_unclaimed(below);
  warn_all(below);
}

void partition_gauges::warn_all(message_offset endangered_below) {
  for (const auto& group : groups().group_names())
    warn(group, endangered_below);
}

/// The alarm for dropped messages stands until a person knows of them, whichever node leads: the
/// replicated state counts both.
void partition_gauges::warn(const std::string& group, message_offset endangered_below) {
  const auto counts = groups().counts_of(group);
  if (!counts)
    return;
  const auto unread = groups().unread_below(group, endangered_below);
  const auto dropped = counts->dropped_unread.count - counts->dropped_seen;
  if (unread + dropped == 0 && !of_groups_.contains(group))
    return;
  auto& gauges = of(group);
  auto& alarm = gauges.unread;
  const auto news = gauges.dropped.look(dropped);
  if (dropped > 0) {
    const auto why = "the topic's retention or Kafka's DeleteRecords has dropped " +
                     std::to_string(dropped) + " messages that " + alarm.subject() +
                     " had not read" +
                     (unread > 0 ? ", and will soon drop " + std::to_string(unread) + " more" : "");
    if (news == dropped_watch::news::none)
      alarm.raise(why);
    else
      alarm.raise_anew(why);
  } else if (unread > 0) {
    alarm.raise(alarm.subject() + " has not read " + std::to_string(unread) +
                " messages that the topic's retention will soon drop");
  } else if (alarm.is_raised()) {
    alarm.take_back(
        alarm.subject() + " has no unread messages that the topic's retention will soon drop" +
        (counts->dropped_unread.count > 0 ? ", and an operator has acknowledged the dropped ones"
                                          : ""));
  }
}

/// Retention drops the messages of a partition without a group as well.
void partition_gauges::warn_of_unclaimed(message_offset endangered_below) {
  const auto needed =
      groups().group_count() == 0 ? groups().owed_or_promised() : std::vector<offset_range>{};
  const bool is_endangered = !needed.empty() && needed.front().first < endangered_below;
  if (is_endangered && !unclaimed_.is_raised())
    unclaimed_.raise(
        unclaimed_.subject() +
        " has no group, and the topic's retention will soon drop its messages before offset " +
        std::to_string(endangered_below.value));
  else if (!is_endangered && unclaimed_.is_raised())
    unclaimed_.take_back(unclaimed_.subject() +
                         " is no longer about to drop messages for lack of a group");
}

} // namespace waybill
