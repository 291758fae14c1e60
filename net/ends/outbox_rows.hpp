// Reading the outbox's tables: what the relay, the writer and the administration share. Every
// function may throw sql_error.
#pragma once

#include "net/ends/database.hpp"
#include "net/ends/relay_ports.hpp"

#include <span>

namespace waybill::relaying {

/// SQL for the bytes of one column, and of a row's key, headers and body.
[[nodiscard]] std::string bytes_in(const session& db, const std::string& column);
[[nodiscard]] std::string bytes_in_row(const session& db);
/// SQL that is true of the rows whose ids stand in `$1`, as `id_list` writes them.
[[nodiscard]] std::string id_is_listed(const session& db);
[[nodiscard]] std::string id_list(const session& db, std::span<const row_id> ids);
/// As the column `ids` has them.
[[nodiscard]] std::string with_commas(std::span<const row_id> ids);

/// The columns that `message_of` reads.
inline constexpr const char* message_columns =
    "id, topic, uid, part, key, headers, body, deliver_at, delay_ms, expires, ttl_ms";
/// With the header `waybill-uid`, in place of one that was copied from another message.
[[nodiscard]] result<outgoing_message> message_of(std::vector<sql_value> row);

/// Without their topics. @throws client_error `damaged`
[[nodiscard]] std::vector<note> notes_in(session& db);
[[nodiscard]] tally_page count_page(session& db, row_id after);
/// Page by page, so no long transaction stands in the way of a checkpoint or a vacuum.
[[nodiscard]] tally count_all(session& db);

} // namespace waybill::relaying
