// The tables of the outbox and the inbox, in the program's own database. Source:
// docs/outbox.md.
#pragma once

#include "net/ends/database.hpp"

namespace waybill {

/// `waybill_relay.version` of the tables that this library makes and understands.
inline constexpr std::int64_t tables_version = 1;

/// The statements that make the tables, for a database that has none. They leave
/// `waybill_relay.home` and `name` empty, for `make_tables` to fill.
[[nodiscard]] std::string tables_text(sql_dialect dialect);

/// Makes the tables unless they are there; several processes may do so at once. If `home` is empty,
/// it becomes this database's, and the outbox gets a new name. Completes tables that were emptied
/// or made from a dump of the schema. Qualifies functions as `has_unqualified_functions` describes,
/// if this role may. Not inside a transaction.
/// @returns whether this call made them
/// @throws client_error `version_unsupported`; sql_error
bool make_tables(session& db);

/// Changes nothing. @throws client_error `not_found`: no tables; `version_unsupported`; sql_error
void check_tables(session& db);

/// Whether PostgreSQL's functions fail to name the tables of their own schema: an earlier release
/// made them, or the schema was renamed. `make_tables` fixes that, if their owner calls it.
[[nodiscard]] bool has_unqualified_functions(session& db);

/// A producer's name that no outbox has had: `outbox.` and 32 random hex digits.
[[nodiscard]] std::string new_outbox_name();

} // namespace waybill
