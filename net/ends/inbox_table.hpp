// The table `waybill_inbox`, which says what is done, for any driver. Every function wants a
// session outside a transaction, with the tables made, and may throw `sql_error`. Source:
// docs/outbox.md.
#pragma once

#include "net/ends/database.hpp"

namespace waybill {

/// One message of one group, by where the message first stood.
struct inbox_record {
  std::string group;
  std::string log; ///< as `message::log`; begins with `TOPIC-ID/PARTITION/`
  message_offset place;
  /// `LOG/PLACE`: the same for every delivery, also after a redrive.
  [[nodiscard]] std::string id() const { return log + '/' + std::to_string(place.value); }
};
[[nodiscard]] inbox_record record_of(const std::string& group, const message& m);

/// True only when the record is on the disk, even if its writer did not sync. So the message may be
/// acknowledged.
[[nodiscard]] bool is_done(session& db, const inbox_record& record);

/// Commits the record and what `work` does in `db` as one synced transaction; one try. Whatever
/// `work` throws rolls back, and is thrown on. Without `work` the record alone is written.
/// @returns false: it was done before, as with `is_done`, and `work` was not called
bool run_once(session& db, const inbox_record& record, const std::function<void()>& work = {});

/// What one group has done of one log.
struct inbox_log {
  std::string group, log;
  std::uint64_t done = 0; ///< messages
  std::uint64_t rows = 0; ///< ranges and single records
  message_offset first, last;
  wall_time newest{}; ///< when the last work was done, by the database's clock
};
/// By group and log.
[[nodiscard]] std::vector<inbox_log> inbox_status(session& db);

/// Forgets what a group has done, so that messages that come again are worked on again.
/// @param log one log, or its beginning up to a slash: `TOPIC-ID`, `TOPIC-ID/PARTITION`. Empty: all
/// @returns how many messages were forgotten
std::uint64_t forget_done(session& db, const std::string& group, const std::string& log = {});

inline constexpr milliseconds inbox_merge_after{60'000};
inline constexpr std::uint64_t inbox_ranges_max = 10'000; ///< beyond it: the alarm `inbox-holes`

/// Makes one row of neighbours that are at least `age` old. Gaps stay. Works in short transactions;
/// any number of processes may call it.
/// @returns how many rows of that age are left
std::uint64_t merge_inbox(session& db, milliseconds age = inbox_merge_after);

struct holes_limit {
  std::uint64_t ranges_max = inbox_ranges_max;
};
/// The alarm `inbox-holes` for what `merge_inbox` returned; raised beyond the limit.
[[nodiscard]] told_alarm inbox_holes(const session& db, std::uint64_t ranges,
                                     holes_limit limit = {});

} // namespace waybill
