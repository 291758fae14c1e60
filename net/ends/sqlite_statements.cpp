// `sqlite3_close` disconnects virtual tables before it looks for open statements. So the statements
// belong to a virtual table, which exists only in the connection's memory.
#include "net/ends/sqlite_statements.hpp"

#include <map>
#include <memory>
#include <mutex>

namespace waybill::ends {
namespace {

/// Tells our statements from one of the program's at the same address.
constexpr std::string_view statement_mark = "/* waybill */ ";

struct statement_table : sqlite3_vtab {
  sqlite3* db = nullptr;
  std::map<std::string, sqlite3_stmt*> by_text;
};

struct connected_tables {
  std::mutex mutex;
  std::map<sqlite3*, statement_table*> by_connection;
};

/// Never destroyed, because a static object may close its connection at any time.
connected_tables& connected() {
  static auto* const all = new connected_tables;
  return *all;
}

statement_table* table_of(sqlite3* db) {
  auto& [mutex, tables] = connected();
  const std::lock_guard lock{mutex};
  const auto found = tables.find(db);
  return found == tables.end() ? nullptr : found->second;
}

/// False: the program has finalized it.
bool still_exists(sqlite3* db, const std::string& text, sqlite3_stmt* statement) {
  auto* each = sqlite3_next_stmt(db, nullptr);
  while (each && each != statement)
    each = sqlite3_next_stmt(db, each);
  const char* const sql = each ? sqlite3_sql(each) : nullptr;
  return sql && std::string_view{sql}.starts_with(statement_mark) &&
         text == sql + statement_mark.size();
}

int connect_table(sqlite3* db, void* /*unused*/, int /*count*/, const char* const* /*arguments*/,
                  sqlite3_vtab** made, char** /*error*/) noexcept {
  if (const int status = sqlite3_declare_vtab(db, "CREATE TABLE x(unused)"); status != SQLITE_OK)
    return status;
  auto* const table = new (std::nothrow) statement_table{{}, db, {}};
  if (!table)
    return SQLITE_NOMEM;
  const std::lock_guard lock{connected().mutex};
  *made = connected().by_connection[db] = table;
  return SQLITE_OK;
}

int disconnect_table(sqlite3_vtab* which) noexcept {
  const std::unique_ptr<statement_table> table{static_cast<statement_table*>(which)};
  for (const auto& [text, statement] : table->by_text)
    if (still_exists(table->db, text, statement))
      sqlite3_finalize(statement);
  const std::lock_guard lock{connected().mutex};
  connected().by_connection.erase(table->db);
  return SQLITE_OK;
}

statement_table* add_table(sqlite3* db) {
  static constexpr auto methods = [] {
    sqlite3_module made{};
    made.xConnect = connect_table;
    made.xDisconnect = disconnect_table;
    made.xBestIndex = [](sqlite3_vtab*, sqlite3_index_info*) { return SQLITE_OK; };
    made.xOpen = [](sqlite3_vtab*, sqlite3_vtab_cursor**) { return SQLITE_ERROR; };
    return made;
  }();
  sqlite3_stmt* naming = nullptr; // preparing it connects the table
  if (sqlite3_create_module(db, "waybill_statements", &methods, nullptr) == SQLITE_OK)
    sqlite3_prepare_v2(db, "SELECT 1 FROM waybill_statements", -1, &naming, nullptr);
  sqlite3_finalize(naming);
  return table_of(db);
}

} // namespace

sqlite3_stmt* cached_statement(sqlite3* db, const std::string& text) {
  // If the program has dropped the module, preparing anything disconnects the table. That must not
  // happen while one of its statements runs.
  sqlite3_stmt* made = nullptr;
  sqlite3_prepare_v2(db, "", -1, &made, nullptr);
  auto* table = table_of(db);
  if (!table)
    table = add_table(db);
  if (!table)
    return nullptr;
  if (const auto found = table->by_text.find(text);
      found != table->by_text.end() && still_exists(db, text, found->second))
    return sqlite3_stmt_busy(found->second) ? nullptr : found->second;
  sqlite3_prepare_v3(db, (std::string{statement_mark} + text).c_str(), -1,
                     SQLITE_PREPARE_PERSISTENT, &made, nullptr);
  return table->by_text[text] = made;
}

} // namespace waybill::ends
