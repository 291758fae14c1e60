// A note carries a lag and no time, so the clock of the backup's machine does not matter.
#include "actors/rules/backup/backup_notes.hpp"

#include <algorithm>

namespace waybill {

namespace {

constexpr std::size_t note_text_bytes_max = 1'024;
constexpr std::chrono::years noted_duration_max{10};

std::string who_is(const backup_status& status) {
  return (status.is_standby ? "standby " : "backup ") + status.name;
}

} // namespace

result<backup_status> with_note(const std::optional<backup_status>& before, const backup_note& note,
                                wall_time now) {
  if (!is_valid_name(note.name))
    return failure{ec::bad_name, "the name of a backup must be 1 to 128 characters of a-z A-Z 0-9 "
                                 ". _ -, not beginning with a dot"};
  if (std::max(note.lag, note.late_after) > noted_duration_max || note.late_after.count() < 0)
    return failure{ec::bad_argument, "a backup's lag and its limit must be 0 to 10 years"};
  auto next = before.value_or(backup_status{.name = note.name, .since = now});
  next.is_standby = note.is_standby;
  next.noted = now;
  if (note.lag.count() >= 0)
    next.reached = now - note.lag;
  next.late_after = note.late_after;
  next.location = note.location.substr(0, note_text_bytes_max);
  if (!note.diverged.empty()) {
    next.diverged = note.diverged.substr(0, note_text_bytes_max);
    next.diverged_at = now;
  }
  return next;
}

std::string why_late(const backup_status& status, wall_time now) {
  const bool was_complete = status.reached != wall_time{};
  if (status.late_after.count() == 0 ||
      now - (was_complete ? status.reached : status.since) <= status.late_after)
    return {};
  return who_is(status) +
         (was_complete ? " lacks what was confirmed after " + iso_time(status.reached)
                       : " has not been complete since it began at " + iso_time(status.since));
}

std::string why_diverged(const backup_status& status, wall_time now) {
  if (status.diverged.empty() || now - status.diverged_at > diverged_alarm_duration)
    return {};
  return who_is(status) + " has what the cluster lacks, as of " + iso_time(status.diverged_at) +
         ": " + status.diverged;
}

} // namespace waybill
