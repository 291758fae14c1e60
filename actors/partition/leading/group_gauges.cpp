// When each of a group's alarms is raised, and its words.
#include "actors/partition/leading/group_gauges.hpp"

#include <algorithm>

namespace waybill {

group_gauges::group_gauges(const alarm_way& to, const delivery_limits& limits,
                           const std::string& whose)
    : ranges(to, "delivery.settled-ranges-max", whose, near_limit{limits.settled_ranges_max}),
      waiting(to, "delivery.waiting-max", whose, near_limit{limits.waiting_max}),
      behind(to, "delivery.behind-max", whose, near_limit{limits.behind_max}),
      consumers(to, "delivery.consumers-max", whose, near_limit{limits.consumers_max}),
      held_back(to, "group-held-back", whose, alarm_level::critical),
      unread(to, "unread-dropped", whose, alarm_level::critical),
      in_doubt(to, "redrive-in-doubt", whose, alarm_level::warning),
      stuck(to, "group-stuck", whose, alarm_level::warning),
      growing(to, "dead-letters-growing", whose, alarm_level::warning),
      silent(to, "consumer-silent", whose, alarm_level::warning),
      nearly_full(to, "limit-near", "the length of " + whose, alarm_level::warning),
      full(to, "queue-full", whose, alarm_level::warning),
      dropping(to, "queue-overflowing", whose, alarm_level::notice), settling(limits.stuck_after),
      letters(limits.dead_letters_alarm) {}

void group_gauges::rose(const group_fill& now) {
  ranges.rose(now.settled_ranges);
  waiting.rose(now.waiting);
  behind.rose(now.behind);
  consumers.rose(now.consumers);
  if (!letters.is_growing() && letters.look(now.dead_held))
    tell_growing(now);
  if (now.held_back && !held_back.is_raised())
    held_back.raise(held_back.subject() +
                    " gets no new messages: " + std::to_string(now.settled_ranges) +
                    " ranges of settled messages, " + std::to_string(now.waiting) +
                    " messages awaiting a retry or " + std::to_string(now.behind) +
                    " messages blocked by an earlier one with the same key exceed "
                    "delivery.settled-ranges-max, delivery.waiting-max or delivery.behind-max");
  if (now.in_doubt > 0 && !in_doubt.is_raised())
    in_doubt.raise(
        in_doubt.subject() + " has " + std::to_string(now.in_doubt) +
        " redrives in doubt, which may or may not have arrived: list the dead letters with "
        "`waybill dlq list`, then run `waybill dlq redrive` with --again or --give-up");
}

void group_gauges::look(const group_fill& now, milliseconds at) {
  rose(now);
  if (letters.look(now.dead_held))
    tell_growing(now);
  pace.look(now.settled, now.unsettled, at);
  if (settling.look({now.settled, now.unsettled, now.due}, at))
    tell_stuck(now, at);
  if (answering.look(now.silent, at))
    tell_silent(at);
  ranges.look(now.settled_ranges);
  waiting.look(now.waiting);
  behind.look(now.behind);
  consumers.look(now.consumers);
  if (!now.held_back && held_back.is_raised())
    held_back.take_back(held_back.subject() + " gets new messages again");
  if (now.in_doubt == 0 && in_doubt.is_raised())
    in_doubt.take_back(in_doubt.subject() + " no longer has redrives in doubt");
}

void group_gauges::looked(const group_fill& now) {
  if (letters.looked(now.dead_held))
    tell_growing(now);
}

/// A group that drops its oldest messages is meant to be full, so it gets only a notice.
void group_gauges::length_changed(length_state now, const group_policy& policy) {
  const bool drops = policy.overflow == overflow_mode::dead_letter;
  const auto set = [](standing_alarm& alarm, bool stands, const char* why) {
    if (stands && !alarm.is_raised())
      alarm.raise(alarm.subject() + why);
    else if (!stands && alarm.is_raised())
      alarm.take_back(alarm.subject() + " is below four fifths of its limit again");
  };
  set(nearly_full, !drops && now != length_state::below, " has reached four fifths of its limit");
  set(full, !drops && now == length_state::full,
      " has reached its length limit, and refuses new messages");
  set(dropping, drops && now == length_state::full,
      " has reached its length limit, and its oldest messages become dead letters");
}

void group_gauges::tell_stuck(const group_fill& now, milliseconds at) {
  if (!settling.is_stuck())
    return stuck.take_back(stuck.subject() + " settles messages again, or has none to settle");
  const auto span = std::chrono::floor<std::chrono::seconds>(at - settling.since());
  stuck.raise(stuck.subject() + " has settled nothing for " + to_string(limit_value{span}) +
              "; unsettled messages: " + std::to_string(now.unsettled) + " (" +
              std::to_string(now.due - now.leased) + " ready, " + std::to_string(now.leased) +
              " unacked), consumers: " + std::to_string(now.consumers));
}

void group_gauges::tell_silent(milliseconds at) {
  constexpr std::size_t names_max = 10;
  const auto& all = answering.told();
  if (all.empty())
    return silent.take_back("every consumer of " + silent.subject() +
                            " responds again, or has disconnected");
  std::string names;
  for (std::size_t i = 0; i < std::min(all.size(), names_max); ++i) {
    const auto span = std::chrono::floor<std::chrono::seconds>(at - all[i].since);
    names += (i == 0 ? "" : ", ") + all[i].name + " (for " + to_string(limit_value{span}) + ")";
  }
  silent.raise("consumers of " + silent.subject() + " have not responded since a lease expired: " +
               names + (all.size() > names_max ? " and others" : "") +
               ". They get no messages, and their keys are assigned to other consumers");
}

std::optional<milliseconds> group_gauges::next() const {
  auto next = settling.next();
  if (const auto due = answering.next(); due && (!next || *due < *next))
    next = due;
  return next;
}

void group_gauges::tell_growing(const group_fill& now) {
  if (letters.is_growing())
    growing.raise(growing.subject() + " has " + std::to_string(letters.more()) +
                  " more dead letters than when they were last listed, and holds " +
                  std::to_string(now.dead_held));
  else
    growing.take_back("the dead letters of " + growing.subject() +
                      " were listed, or most of the new ones are gone");
}

} // namespace waybill
