// What the sources of the tables, of `put` and of the inbox share with each other and the drivers.
#pragma once

#include "net/ends/inbox_table.hpp"

#include <span>

namespace waybill::ends {

/// `relay`: the rows of `waybill_relay`, with `version` first. There may be none: emptied tables.
/// @throws client_error `version_unsupported`
void check_version(const std::string& name, const sql_rows& relay);
[[nodiscard]] client_error no_tables(const std::string& name);
/// Until the transaction ends, nobody else makes tables, merges or forgets.
void lock_tables(session& db);
/// Gives tables that have none their row of `waybill_relay`, a name and a home. In a transaction.
void complete_relay_row(session& db);
/// Holds the rows of open batches and those created before `new_from`, and forgets all batches. For
/// an outbox that gets a new name, under which the broker cannot recognise them. In a transaction.
void hold_rows_in_doubt(session& db, std::int64_t new_from);

/// Whether an outbox whose `waybill_relay.home` is `stored` belongs to this database.
[[nodiscard]] bool is_at_home(session& db, const std::string& stored);
/// Whether this database is the home, but is known by more than the tables say.
[[nodiscard]] bool is_home_outdated(session& db, const std::string& stored);
/// Makes this database the outbox's home. In a transaction.
void store_home(session& db);

/// A row's topic, part, key, headers, body, deliver_at, delay_ms, expires and ttl_ms.
/// @throws client_error `bad_name`, `bad_argument`
[[nodiscard]] std::vector<sql_value> outbox_values(const std::string& topic,
                                                   const outgoing_message& m);

/// As much of a connection as `put` needs; it may be the caller's own.
struct put_connection {
  sql_dialect dialect;
  std::function<sql_rows(const std::string&, const std::vector<sql_value>&)> run;
  std::function<std::string()> name;
};
std::int64_t put_by(const put_connection& db, const std::string& topic, const outgoing_message& m,
                    const log_sink& log);

using record_list = std::span<const inbox_record* const>;
/// Begins a transaction, and inserts the records. @throws sql_error `exists`: one of them is done
void begin_with_records(session& db, record_list records);
/// `is_done` for each, in one transaction.
[[nodiscard]] std::vector<bool> which_are_done(session& db, record_list records);

} // namespace waybill::ends
