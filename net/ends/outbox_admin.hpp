// What a person asks of an outbox, and decides about it. No call needs a broker, and all may run
// while a relay works. Each wants a session without an open transaction, on a database that has the
// tables, and throws sql_error when the database fails. Source: docs/outbox.md.
#pragma once

#include "net/client/client.hpp"
#include "net/ends/database.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace waybill {

struct outbox_status {
  std::uint64_t waiting = 0;      ///< rows that are not confirmed yet, without the held ones
  std::uint64_t bytes = 0;        ///< of all rows' keys, headers and bodies
  std::uint64_t held = 0;         ///< rows that need a person
  std::uint64_t sent = 0;         ///< messages that were confirmed, by all relays so far
  std::uint64_t open_batches = 0; ///< noted, and not known to be confirmed
  milliseconds oldest{0};         ///< the age of the oldest row that waits
  bool is_full = false;           ///< as a relay last found it
  std::string name{};             ///< the producer's name at the broker
  std::string relay{};            ///< host and process that has the lease; empty: nobody relays
  std::string home{};             ///< the database that the outbox belongs to
  std::string here{};             ///< this database; if it is not `home`, nothing is sent
  std::string restored{};         ///< the text of `outbox-restored`; empty: not raised
  std::string unproved{};         ///< the text of `outbox-unproved`; empty: not raised
};
[[nodiscard]] outbox_status status_of_outbox(session& db);

struct outbox_row {
  std::int64_t id = 0;
  std::string uid{}; ///< the header `waybill-uid`
  std::string topic{};
  std::string key{};
  std::uint64_t bytes = 0; ///< of key, headers and body
  wall_time created{};
  std::optional<std::string> held{}; ///< why a person has to look
  bool is_under_way = false;         ///< in a noted batch: the broker may have it already
};
struct outbox_page {
  std::int64_t after = 0;     ///< only rows with higher ids
  std::uint32_t most = 1'000; ///< 10,000 at most
  bool only_held = false;
};
/// Rows in the order of their ids. Fewer than `most`: there are no more.
[[nodiscard]] std::vector<outbox_row> list_outbox(session& db, const outbox_page& page = {});

struct shown_outbox_row {
  outbox_row row;
  /// As it is sent; or why the row is no message, for example because of its headers' JSON.
  result<outgoing_message> message;
};
/// @throws client_error `not_found`
[[nodiscard]] shown_outbox_row show_outbox_row(session& db, std::int64_t id);

/// Lets held rows go after all. A row that was held in doubt may then be in the log twice. Changes
/// all of the rows or none. @throws client_error `not_found`; `bad_argument`: a row is not held
void resend_outbox_rows(session& db, std::span<const std::int64_t> ids);
/// Deletes rows, held or waiting, so that they are never sent. Deletes all of them or none.
/// @throws client_error `not_found`; `under_way`: a row is in a noted batch
void drop_outbox_rows(session& db, std::span<const std::int64_t> ids);

/// Says that the database was put back from a backup, or is a copy that shall send by itself. The
/// outbox gets a new name and belongs to this database, which ends `outbox-restored` and
/// `outbox-copied`. Rows that wait may have been sent since the backup, so they are held.
/// @param put_back when the database was put back: rows written since then are new, and are sent
/// @returns how many rows this call has held
std::uint64_t outbox_was_restored(session& db, std::optional<wall_time> put_back = std::nullopt);
/// Says that the database has moved here, and that the original sends no more. Ends
/// `outbox-copied`. Name and notes stay, so nothing is held. If the original has sent anything
/// since the copy was made, `outbox-restored` follows. @returns false if it was at home already
bool outbox_has_moved(session& db);
/// Says that a person has seen `outbox-unproved`, which ends it. @returns its text; empty: none
std::string saw_outbox_unproved(session& db);

} // namespace waybill
