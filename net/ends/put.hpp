// A message as a row of `waybill_outbox`, for any driver. Source: docs/outbox.md.
#pragma once

#include "net/ends/database.hpp"

#include <string_view>

namespace waybill {

/// Writes the message into the outbox, in the session's open transaction: it is sent if that
/// commits. Change your own rows first, so that messages about a row keep the order of the commits.
/// @param log hears `outbox-without-relay: …`, once a minute for a database: no relay has
/// worked on it for a minute
/// @returns the row's id
/// @throws client_error `limit_reached`: the relay has found the outbox full; `bad_name`;
/// `bad_argument`: the times contradict each other. Nothing is written then, and the transaction
/// may go on. sql_error
std::int64_t put(session& db, const std::string& topic, const outgoing_message& m,
                 const log_sink& log = {});

/// The column `headers`: `{}` for none, else `[["name","value"],…]`. A name or value that is not
/// UTF-8, or has a NUL, stands as `{"base64":"…"}`.
[[nodiscard]] std::string headers_to_json(const headers& all);
/// Reads that form, and `{"name":"value",…}`. Order and repeated names are kept.
/// @errors `bad_argument`: the detail says at which byte, and what was expected
[[nodiscard]] result<headers> headers_from_json(std::string_view json);

} // namespace waybill
