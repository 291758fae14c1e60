// Outbox and inbox in an SQLite file, 3.35 or newer. Link with waybill::sqlite. Source:
// docs/outbox.md.
#pragma once

#include "net/ends/database.hpp"

#include <sqlite3.h>

namespace waybill {

/// Names a file on a local disk. A session makes the file if it is missing, puts it into WAL mode,
/// syncs every commit, and waits five seconds for a lock.
class sqlite {
public:
  using handle = sqlite3*;
  using preparation = std::function<void(sqlite3*)>;
  /// Opens nothing yet. `prepare` gets each new connection, for `PRAGMA foreign_keys` and the like.
  explicit sqlite(std::string file, preparation prepare = {})
      : file_{std::move(file)}, prepare_{std::move(prepare)} {}
  /// The same file, whose outbox belongs to `name` and the file's path instead of this machine. So
  /// it sends from wherever that name is given, and from nowhere else. Never give a copy the name
  /// of its original. Empty: the variable WAYBILL_OUTBOX_HOME, if it is set.
  /// @throws client_error `bad_name`: it could not be a topic's name
  [[nodiscard]] sqlite with_home(const std::string& name) const;
  /// @throws sql_error; client_error `bad_name`: WAYBILL_OUTBOX_HOME is no such name
  [[nodiscard]] std::unique_ptr<session> operator()() const;
  /// The session's connection, which stays the session's. @pre a `sqlite` opened the session
  [[nodiscard]] static handle handle_of(session& db);

private:
  std::string file_;
  preparation prepare_;
  std::string home_;
};

/// `put` of net/ends/put.hpp, in the open transaction of your own connection. Begin that with BEGIN
/// IMMEDIATE. The tables must be there: `make_tables`, an `outbox`, or `waybill outbox create`.
/// `sqlite3_last_insert_rowid` stays as it was.
std::int64_t put(sqlite3* db, const std::string& topic, const outgoing_message& m,
                 const log_sink& log = {});

} // namespace waybill
