// Prepared statements that stay with a program's own SQLite connection until it is closed.
#pragma once

#include <sqlite3.h>

#include <string>

namespace waybill::ends {

/// The connection's statement with this text, prepared at the first call. It does not keep
/// `sqlite3_close` from succeeding, and the program may finalize it like any that
/// `sqlite3_next_stmt` finds. Hold the connection's mutex, and reset the statement after use.
/// @param text one of a few constant texts
/// @returns null: it is in use, or cannot be prepared or kept
[[nodiscard]] sqlite3_stmt* cached_statement(sqlite3* db, const std::string& text);

} // namespace waybill::ends
