// The driver for SQLite.
#include "net/ends/sqlite.hpp"

#include "net/ends/parts.hpp"
#include "net/ends/relay_rules_alarms.hpp"
#include "net/ends/sqlite_statements.hpp"

#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <fcntl.h>
#include <fstream>
#include <map>
#include <sys/stat.h>
#include <thread>
#include <unistd.h>

namespace waybill {
namespace {

using std::chrono::steady_clock;

constexpr milliseconds lock_patience{5'000};
constexpr std::chrono::microseconds lock_look_max{1'000}; ///< between two tries of a waiter
constexpr milliseconds streak_max{50}; ///< of transactions without a gap for other writers
constexpr std::size_t kept_statements_max = 256;

struct finalizer {
  void operator()(sqlite3_stmt* statement) const noexcept { sqlite3_finalize(statement); }
  void operator()(sqlite3* db) const noexcept { sqlite3_close_v2(db); }
};
using statement_ptr = std::unique_ptr<sqlite3_stmt, finalizer>;

std::string file_of(sqlite3* db) {
  const char* file = sqlite3_db_filename(db, "main");
  return file && *file ? file : "a database in memory";
}

sql_error ended_by_handler(const std::string& file) {
  return {sql_error::kind::other, "the transaction in " + file +
                                      " was ended inside the handler, and none of it is kept: "
                                      "leave COMMIT and ROLLBACK to Waybill"};
}

/// SQLite does not copy the reason of a failed commit to `sqlite3_system_errno`.
int errno_of_wal(sqlite3* db) {
  sqlite3_file* wal = nullptr;
  int number = 0;
  sqlite3_file_control(db, "main", SQLITE_FCNTL_JOURNAL_POINTER, static_cast<void*>(&wal));
  if (wal && wal->pMethods)
    wal->pMethods->xFileControl(wal, SQLITE_FCNTL_LAST_ERRNO, &number);
  return number;
}

/// Whether the connection's last error was for lack of space. A failed sync never counts.
bool is_out_of_space(sqlite3* db) {
  const auto is_no_space = [](int number) {
    return number == ENOSPC || number == EDQUOT || number == EFBIG;
  };
  switch (sqlite3_extended_errcode(db)) {
  case SQLITE_FULL:
  case SQLITE_IOERR_SHMSIZE:
    return true;
  case SQLITE_IOERR_WRITE:
    return is_no_space(sqlite3_system_errno(db)) || is_no_space(errno_of_wal(db));
  case SQLITE_IOERR_SHMOPEN:
  case SQLITE_IOERR_TRUNCATE:
  case SQLITE_CANTOPEN:
    return is_no_space(sqlite3_system_errno(db));
  default:
    return false;
  }
}

/// The connection's last error.
sql_error error_of(sqlite3* db, const std::string& file) {
  using kind = sql_error::kind;
  const int code = sqlite3_extended_errcode(db);
  const std::string said = sqlite3_errmsg(db);
  const auto text = "SQLite error in " + file + ": " + said;
  if (code == SQLITE_CONSTRAINT_PRIMARYKEY || code == SQLITE_CONSTRAINT_UNIQUE ||
      (code == SQLITE_CONSTRAINT_TRIGGER && said == "waybill: done before"))
    return {kind::exists, text};
  if (code == SQLITE_CONSTRAINT_COMMITHOOK)
    return ended_by_handler(file);
  if (is_out_of_space(db))
    return {kind::again,
            failure{ec::disk_full, text + "; its disk or quota is full: free some space"}};
  switch (code & 0xff) {
  case SQLITE_BUSY:
  case SQLITE_LOCKED:
  case SQLITE_PROTOCOL:
    return {kind::again, text + "; keep transactions short, and begin them with BEGIN IMMEDIATE"};
  case SQLITE_IOERR:
  case SQLITE_CORRUPT:
    return {kind::other, failure{ec::storage_failed, text + "; check the disk and the file"}};
  case SQLITE_CANTOPEN:
    return {kind::again,
            failure{ec::unreachable, text + "; check the directory and its permissions"}};
  default:
    return {kind::other, text};
  }
}

statement_ptr prepared(sqlite3* db, const std::string& text) {
  const auto prepare = [db](const char*& rest) {
    sqlite3_stmt* made = nullptr;
    if (sqlite3_prepare_v2(db, rest, -1, &made, &rest) != SQLITE_OK)
      throw error_of(db, file_of(db));
    return statement_ptr{made};
  };
  const char* rest = text.c_str();
  auto first = prepare(rest);
  if (!first || (*rest != '\0' && prepare(rest)))
    throw sql_error{sql_error::kind::other, "give " + file_of(db) + " one statement at a time"};
  return first;
}

/// SQLite takes `$2` for a name, and numbers names as they come.
void bind_values(sqlite3_stmt* statement, const std::vector<sql_value>& values) {
  auto* db = sqlite3_db_handle(statement);
  for (int i = 1; i <= sqlite3_bind_parameter_count(statement); ++i) {
    const char* name = sqlite3_bind_parameter_name(statement, i);
    std::size_t number = 0;
    if (name && *name == '$')
      std::from_chars(name + 1, name + std::strlen(name), number);
    if (number < 1 || number > values.size())
      throw sql_error{sql_error::kind::other, "a statement for " + file_of(db) +
                                                  " has no value for `" + (name ? name : "?") +
                                                  '`'};
    const auto& value = values[number - 1];
    int status = SQLITE_OK;
    if (const auto* whole = std::get_if<std::int64_t>(&value))
      status = sqlite3_bind_int64(statement, i, *whole);
    else if (const auto* text = std::get_if<std::string>(&value))
      status = sqlite3_bind_text64(statement, i, text->data(), text->size(), nullptr, SQLITE_UTF8);
    else if (const auto* any = std::get_if<blob>(&value))
      status = sqlite3_bind_blob64(statement, i, any->bytes.data(), any->bytes.size(), nullptr);
    if (status != SQLITE_OK)
      throw error_of(db, file_of(db));
  }
}

sql_value value_at(sqlite3_stmt* statement, int column) {
  const int type = sqlite3_column_type(statement, column);
  if (type == SQLITE_NULL)
    return {};
  if (type == SQLITE_INTEGER)
    return std::int64_t{sqlite3_column_int64(statement, column)};
  const void* data = type == SQLITE_BLOB ? sqlite3_column_blob(statement, column)
                                         : sqlite3_column_text(statement, column);
  const auto size = static_cast<std::size_t>(sqlite3_column_bytes(statement, column));
  auto bytes = size > 0 ? std::string{static_cast<const char*>(data), size} : std::string{};
  return type == SQLITE_BLOB ? sql_value{blob{std::move(bytes)}} : sql_value{std::move(bytes)};
}

sql_rows rows_of(sqlite3_stmt* statement, const std::vector<sql_value>& values) {
  const auto reset = [](sqlite3_stmt* used) {
    sqlite3_reset(used);
    sqlite3_clear_bindings(used); // they point into `values`
  };
  const std::unique_ptr<sqlite3_stmt, decltype(reset)> in_use{statement, reset};
  bind_values(statement, values);
  sql_rows rows;
  int status = SQLITE_OK;
  while ((status = sqlite3_step(statement)) == SQLITE_ROW) {
    auto& row = rows.emplace_back();
    const int columns = sqlite3_column_count(statement);
    row.reserve(static_cast<std::size_t>(columns));
    for (int column = 0; column < columns; ++column)
      row.push_back(value_at(statement, column));
  }
  if (auto* db = sqlite3_db_handle(statement); status != SQLITE_DONE)
    throw error_of(db, file_of(db));
  return rows;
}

/// A hash of the machine's id, which is not for others to see. Empty: it has none, as in most
/// containers.
std::string machine_name() {
  std::string id;
  std::ifstream{"/etc/machine-id"} >> id;
  return id.empty() ? id : "machine-" + std::to_string(partition_of_key(id, 0xffff'fffb));
}

std::string name_of_host() {
  char host[256] = {};
  ::gethostname(host, sizeof host - 1);
  return host;
}

/// Empty: the file system keeps no time of birth, and inode numbers alone repeat between volumes.
/// The file is not opened: closing it would drop SQLite's locks.
std::string id_of_file(const std::string& path) {
  constexpr unsigned wanted = STATX_INO | STATX_BTIME;
  struct statx found {};
  if (::statx(AT_FDCWD, path.c_str(), 0, wanted, &found) != 0 ||
      (found.stx_mask & wanted) != wanted || found.stx_btime.tv_sec == 0)
    return {};
  return std::to_string(found.stx_ino) + '/' + std::to_string(found.stx_btime.tv_sec) + '/' +
         std::to_string(found.stx_btime.tv_nsec) + ':' + path;
}

std::string checked_home_name(const std::string& name) {
  if (!name.empty() && !is_valid_name(name))
    throw client_error{
        {ec::bad_name, '`' + relaying::printable(name, 128) +
                           "` is not a valid name for an outbox's home: use 1 to 128 characters of "
                           "a-z A-Z 0-9 . _ -, not beginning with a dot"}};
  return name;
}

class sqlite_session final : public session {
public:
  sqlite_session(std::string file, const sqlite::preparation& prepare, const std::string& home_name)
      : file_{std::move(file)} {
    sqlite3* opened = nullptr;
    const int status =
        sqlite3_open_v2(file_.c_str(), &opened,
                        SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX, nullptr);
    db_.reset(opened);
    if (status != SQLITE_OK)
      throw error_of(opened, file_);
    sqlite3_busy_handler(opened, wait_for_lock, this);
    if (prepare)
      prepare(opened);
    run_script("PRAGMA synchronous = FULL");
    use_wal();
    sqlite3_commit_hook(opened, vetoes_commit, this);
    sqlite3_rollback_hook(opened, note_rollback, this);
    const auto path = file_of(opened), machine = machine_name();
    home_ = (machine.empty() ? name_of_host() : machine) + ':' + path;
    if (machine.empty())
      details_.file_id = id_of_file(path);
    if (!home_name.empty())
      details_.unnamed_home =
          std::exchange(home_, std::string{relaying::named_home_prefix} + home_name + ':' + path);
  }

  void begin() override {
    // A commit into a file that has lost its name would be gone with this connection.
    int has_moved = 0;
    sqlite3_file_control(db_.get(), "main", SQLITE_FCNTL_HAS_MOVED, &has_moved);
    if (has_moved != 0)
      throw sql_error{sql_error::kind::again,
                      failure{ec::unreachable, name() + " was replaced or removed: open it again"}};
    let_others_in();
    run("BEGIN IMMEDIATE", {});
    state_ = state::open;
  }

  sql_rows run(const std::string& statement, const std::vector<sql_value>& values) override {
    auto kept = kept_.find(statement);
    if (kept == kept_.end()) {
      if (kept_.size() >= kept_statements_max)
        kept_.clear();
      kept = kept_.emplace(statement, prepared(db_.get(), statement)).first;
    }
    return rows_of(kept->second.get(), values);
  }

  void run_script(const std::string& statements) override {
    if (sqlite3_exec(db_.get(), statements.c_str(), nullptr, nullptr, nullptr) != SQLITE_OK)
      throw error_of(db_.get(), file_);
  }

  void commit() override {
    if (state_ != state::open)
      throw caught().value_or(ended_by_handler(file_));
    state_ = state::none;
    run("COMMIT", {});
    ended_at_ = steady_clock::now();
  }

  void rollback() noexcept override {
    state_ = state::none;
    if (!sqlite3_get_autocommit(db_.get()))
      sqlite3_exec(db_.get(), "ROLLBACK", nullptr, nullptr, nullptr);
    ended_at_ = steady_clock::now();
  }

  [[nodiscard]] sql_dialect dialect() const noexcept override { return sql_dialect::sqlite; }
  [[nodiscard]] std::string name() const override { return file_; }
  [[nodiscard]] std::string home() override { return home_; }
  [[nodiscard]] home_details details_of_home() const override { return details_; }

  /// A handler that calls SQLite itself reports a full disk by an exception of its own.
  [[nodiscard]] std::optional<sql_error> caught() const override {
    if (!is_out_of_space(db_.get()))
      return std::nullopt;
    return error_of(db_.get(), file_);
  }

  [[nodiscard]] sqlite3* handle() const noexcept { return db_.get(); }

private:
  /// `lost`: rolled back by SQLite after an error, or by the work.
  enum class state : std::uint8_t { none, open, lost };

  /// SQLite's own handler sleeps up to 100 ms, and so misses the short gaps of a busy writer.
  static int wait_for_lock(void* self, int tries) {
    auto& since = static_cast<sqlite_session*>(self)->waits_since_;
    if (tries == 0)
      since = steady_clock::now();
    std::this_thread::sleep_for(std::min(lock_look_max / 10 * (tries + 1), lock_look_max));
    return steady_clock::now() - since < lock_patience;
  }

  /// SQLite has no queue for its lock. A consumer with a backlog would keep the relay out for good.
  void let_others_in() {
    constexpr auto gap = lock_look_max * 3 / 2;
    const auto now = steady_clock::now();
    if (now - ended_at_ < gap && now - streak_since_ < streak_max)
      return;
    std::this_thread::sleep_until(ended_at_ + gap);
    streak_since_ = now;
  }

  /// Between `begin` and `commit` nothing else may commit: the work would be there without its
  /// record, or the record without all of its work.
  static int vetoes_commit(void* self) {
    return static_cast<sqlite_session*>(self)->state_ != state::none;
  }

  static void note_rollback(void* self) {
    if (auto& now = static_cast<sqlite_session*>(self)->state_; now == state::open)
      now = state::lost;
  }

  void use_wal() {
    // When two connections switch at once, one is refused without a wait.
    for (const auto end = steady_clock::now() + lock_patience;;) {
      try {
        if (sql_bytes(run("PRAGMA journal_mode = WAL", {}).at(0).at(0)) == "wal")
          return;
        throw sql_error{sql_error::kind::other,
                        '`' + file_ + "` cannot be put into WAL mode: name a file on a local disk"};
      } catch (const sql_error& e) {
        if (e.code() != ec::overloaded || steady_clock::now() > end)
          throw;
        std::this_thread::sleep_for(milliseconds{1});
      }
    }
  }

  std::string file_, home_;
  home_details details_;
  state state_ = state::none;
  steady_clock::time_point waits_since_, streak_since_, ended_at_;
  std::unique_ptr<sqlite3, finalizer> db_;
  std::map<std::string, statement_ptr> kept_;
};

} // namespace

sqlite sqlite::with_home(const std::string& name) const {
  auto named = *this;
  named.home_ = checked_home_name(name);
  return named;
}

std::unique_ptr<session> sqlite::operator()() const {
  const char* variable = std::getenv("WAYBILL_OUTBOX_HOME");
  return std::make_unique<sqlite_session>(
      file_, prepare_, home_.empty() && variable ? checked_home_name(variable) : home_);
}

sqlite::handle sqlite::handle_of(session& db) { return dynamic_cast<sqlite_session&>(db).handle(); }

std::int64_t put(sqlite3* db, const std::string& topic, const outgoing_message& m,
                 const log_sink& log) {
  // Threads may share the connection, and with it the statements.
  sqlite3_mutex_enter(sqlite3_db_mutex(db));
  const std::unique_ptr<sqlite3_mutex, void (*)(sqlite3_mutex*)> lock{sqlite3_db_mutex(db),
                                                                      sqlite3_mutex_leave};
  const auto run = [db](const std::string& text, const std::vector<sql_value>& values) {
    try {
      auto* const cached = ends::cached_statement(db, text);
      return rows_of(cached ? cached : prepared(db, text).get(), values);
    } catch (const sql_error& e) {
      if (std::strstr(e.what(), "no such table: waybill_"))
        throw ends::no_tables(file_of(db));
      throw;
    }
  };
  // After a plain BEGIN a write must come first: a reader that turns writer waits for no lock.
  if (!sqlite3_get_autocommit(db) && sqlite3_txn_state(db, nullptr) == SQLITE_TXN_NONE)
    run("DELETE FROM waybill_outbox WHERE 0", {});
  const auto row_before = sqlite3_last_insert_rowid(db);
  const auto id =
      ends::put_by({sql_dialect::sqlite, run, [db] { return file_of(db); }}, topic, m, log);
  sqlite3_set_last_insert_rowid(db, row_before);
  return id;
}

} // namespace waybill
