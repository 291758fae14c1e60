// What the cluster remembers of its backups and standbys, and when that is cause for an alarm.
// Pure. Source: docs/backup.md.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/shipping.hpp"

#include <optional>

namespace waybill {

inline constexpr std::size_t noted_backups_max = 100;
/// So long `backup-diverged` lasts.
inline constexpr std::chrono::hours diverged_alarm_duration{24};

/// The record after a note.
/// @param before none: the name is new @errors `bad_name`, `bad_argument`
[[nodiscard]] result<backup_status> with_note(const std::optional<backup_status>& before,
                                              const backup_note& note, wall_time now);
/// The text of `backup-late` or `standby-late`; empty: it is not late.
[[nodiscard]] std::string why_late(const backup_status& status, wall_time now);
/// The text of `backup-diverged`; empty: it has not diverged lately.
[[nodiscard]] std::string why_diverged(const backup_status& status, wall_time now);

} // namespace waybill
