// All that the outbox and the inbox ask of a database. The drivers are net/ends/sqlite.hpp and
// net/ends/postgresql.hpp. Source: docs/outbox.md.
#pragma once

#include "net/client/client.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <variant>
#include <vector>

namespace waybill {

/// Any bytes. A `std::string` among the values is text: UTF-8 without NUL.
struct blob {
  std::string bytes;
  friend bool operator==(const blob&, const blob&) = default;
};
/// NULL, a whole number, text, bytes. A truth value is read as 0 or 1, any other type as text.
using sql_value = std::variant<std::monostate, std::int64_t, std::string, blob>;
using sql_rows = std::vector<std::vector<sql_value>>;

[[nodiscard]] inline bool is_null(const sql_value& value) noexcept { return value.index() == 0; }
/// NULL gives 0. @throws sql_error for text and bytes, which SQLite lets into any column
[[nodiscard]] std::int64_t sql_number(const sql_value& value);
/// Text or bytes as they are, a number as its digits; NULL gives nothing.
[[nodiscard]] std::string sql_bytes(sql_value value);

/// What a session throws. `code()` is `unreachable` when there is no connection or no answer in
/// time, `overloaded` for a lock or a deadlock, `disk_full`, `storage_failed` when nobody knows
/// what is on the disk, and else `bad_argument`.
class sql_error : public client_error {
public:
  enum class kind : std::uint8_t {
    exists, ///< a unique key has that value already, or the inbox has that record
    again,  ///< a lock, a deadlock or a lost connection: the whole transaction may be tried again
    other
  };
  sql_error(kind k, const std::string& text)
      : sql_error{k, failure{k == kind::again ? ec::overloaded : ec::bad_argument, text}} {}
  sql_error(kind k, failure what) : client_error{std::move(what)}, why{k} {}
  kind why;
  /// The database is silent, or out of a resource. No statement and no message is to blame.
  bool is_outage = code() == ec::disk_full;
};

enum class sql_dialect : std::uint8_t { sqlite, postgresql };

/// Which of a driver's timeouts bounds a call.
enum class sql_timeout : std::uint8_t {
  work,   ///< the long one, for statements that may rightly take their time
  routine ///< the short one, for the bounded statements of outbox and inbox
};

/// What else identifies a database besides `session::home`. Empty: it does not apply.
struct home_details {
  std::string unnamed_home{}; ///< if the program has named the home: what it would be otherwise
  std::string file_id{};      ///< without a machine id: stays with the file, and no copy has it
};

/// One connection, for one thread at a time. Its end rolls back. A lost connection stays lost: open
/// another. Every call but `rollback` may throw `sql_error`; in a transaction, roll back then.
class session {
public:
  session() = default;
  session(const session&) = delete;
  session& operator=(const session&) = delete;
  virtual ~session() = default;

  /// Able to write from the start: SQLite's BEGIN IMMEDIATE, PostgreSQL's READ COMMITTED.
  virtual void begin() = 0;
  /// One statement, with `$1`, `$2`, … for the values; each value must be used. The statement is
  /// kept prepared. RETURNING tells which rows were changed. Without `begin` it commits by itself,
  /// and is perhaps not synced.
  virtual sql_rows run(const std::string& statement, const std::vector<sql_value>& values) = 0;
  /// `begin` and `run`, in one round trip where that can be done.
  virtual sql_rows begin_with(const std::string& statement, const std::vector<sql_value>& values) {
    begin();
    return run(statement, values);
  }
  /// Several statements without values.
  virtual void run_script(const std::string& statements) = 0;
  /// Returns when the transaction is on the disk, whatever the connection's default is. If it has
  /// changed something, so are all earlier commits. After `unreachable` the outcome is unknown.
  virtual void commit() = 0;
  /// Does nothing outside a transaction.
  virtual void rollback() noexcept = 0;
  /// For the calls that follow; `work` at first. After a timeout the connection is lost.
  virtual void use_timeout(sql_timeout) noexcept {}

  [[nodiscard]] virtual sql_dialect dialect() const noexcept = 0;
  /// The database for people: a file, or `postgresql:dbname=…`. Never has a password.
  [[nodiscard]] virtual std::string name() const = 0;
  /// Differs between a database and its copy. SQLite: the machine or the named home, and the file's
  /// whole path. PostgreSQL: the system identifier and the database, which a physical replica
  /// shares.
  [[nodiscard]] virtual std::string home() = 0;
  [[nodiscard]] virtual home_details details_of_home() const { return {}; }
  /// The exception being handled as an `sql_error`, if the driver's own library threw it.
  /// @pre called in a `catch`
  [[nodiscard]] virtual std::optional<sql_error> caught() const { return std::nullopt; }
};

/// Opens one more connection; any thread. @throws sql_error
using database = std::function<std::unique_ptr<session>()>;

/// The same database, whose sessions begin with `sql_timeout::routine`.
[[nodiscard]] database with_routine_timeout(database db);

/// Begins, calls `work`, and commits. Whatever is thrown rolls back, and is thrown on.
void in_transaction(session& db, const std::function<void()>& work);

/// Takes a line for people. Empty: the line goes to stderr.
using log_sink = std::function<void(const std::string&)>;
void write_line(const log_sink& log, const std::string& line);

} // namespace waybill
