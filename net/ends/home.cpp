// Which database an outbox belongs to.
#include "net/ends/parts.hpp"
#include "net/ends/relay_rules_alarms.hpp"

namespace waybill::ends {

namespace {

/// Nothing: there is no such column, as in PostgreSQL and in the files of earlier releases. Those
/// releases compare `home` alone, so the id has a column of its own.
std::optional<std::string> stored_file_id(session& db) {
  if (db.dialect() != sql_dialect::sqlite ||
      db.run("SELECT 1 FROM pragma_table_info('waybill_relay') WHERE name = 'file_id'", {}).empty())
    return std::nullopt;
  return sql_bytes(db.run("SELECT max(file_id) FROM waybill_relay", {}).at(0).at(0));
}

} // namespace

bool is_at_home(session& db, const std::string& stored) {
  if (stored == db.home())
    return true;
  if (stored.empty() || stored.starts_with(relaying::named_home_prefix))
    return false;
  const auto details = db.details_of_home();
  return stored == details.unnamed_home ||
         (!details.file_id.empty() && stored_file_id(db) == details.file_id);
}

bool is_home_outdated(session& db, const std::string& stored) {
  const auto details = db.details_of_home();
  const bool differs = details.unnamed_home.empty()
                           ? !details.file_id.empty() && stored_file_id(db) != details.file_id
                           : stored != db.home();
  return differs && is_at_home(db, stored);
}

void store_home(session& db) {
  db.run("UPDATE waybill_relay SET home = $1", {db.home()});
  const auto file_id = db.details_of_home().file_id;
  const auto stored = stored_file_id(db);
  if (stored.value_or("") == file_id)
    return;
  if (!stored)
    db.run_script("ALTER TABLE waybill_relay ADD COLUMN file_id TEXT NOT NULL DEFAULT ''");
  db.run("UPDATE waybill_relay SET file_id = $1", {file_id});
}

} // namespace waybill::ends
