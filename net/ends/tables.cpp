// The tables' text for each database, and their making.
#include "net/ends/tables.hpp"

#include "net/ends/outbox_rows.hpp"
#include "net/ends/parts.hpp"

#include <limits>
#include <random>

namespace waybill {
namespace {

constexpr std::string_view sqlite_tables =
    R"sql(-- Waybill's outbox and inbox, for SQLite 3.35 or newer in WAL mode.
-- Times are milliseconds since 1970.
CREATE VIEW waybill_clock AS
  SELECT CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER) AS now;
CREATE TABLE waybill_outbox (
  id INTEGER PRIMARY KEY AUTOINCREMENT CHECK (id > 0), -- so that no id is given twice
  uid TEXT NOT NULL DEFAULT (lower(hex(randomblob(16)))), -- sent as the header waybill-uid
  topic TEXT NOT NULL,
  part INTEGER, -- overrides the key's choice of a partition
  key BLOB NOT NULL DEFAULT '',
  headers TEXT NOT NULL DEFAULT '{}', -- JSON: {"name": "value"} or [["name", "value"]]
  body BLOB NOT NULL,
  deliver_at INTEGER, delay_ms INTEGER, expires INTEGER, ttl_ms INTEGER,
  created INTEGER NOT NULL DEFAULT (CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER)),
  held TEXT); -- why a person has to look, or NULL
CREATE TABLE waybill_outbox_batch ( -- a batch is noted here before it is sent
  log TEXT NOT NULL, number INTEGER NOT NULL, since INTEGER NOT NULL, ids TEXT NOT NULL,
  PRIMARY KEY (log, number));
CREATE TABLE waybill_relay (
  one INTEGER PRIMARY KEY CHECK (one = 1), version INTEGER NOT NULL DEFAULT 1,
  name TEXT NOT NULL, home TEXT NOT NULL, term INTEGER NOT NULL DEFAULT 0,
  holder TEXT NOT NULL DEFAULT '', leased_until INTEGER NOT NULL DEFAULT 0,
  waiting INTEGER NOT NULL DEFAULT 0, bytes INTEGER NOT NULL DEFAULT 0,
  is_full INTEGER NOT NULL DEFAULT 0, sent INTEGER NOT NULL DEFAULT 0,
  restored TEXT NOT NULL DEFAULT '', unproved TEXT NOT NULL DEFAULT '', -- alarms that a person ends
  file_id TEXT NOT NULL DEFAULT ''); -- identifies the file where the machine has no id
INSERT INTO waybill_relay (one, name, home, leased_until)
  SELECT 1, '', '', now - 1 FROM waybill_clock;
CREATE TABLE waybill_inbox ( -- what is done: single messages, later merged into ranges
  grp TEXT NOT NULL, log TEXT NOT NULL, first INTEGER NOT NULL, last INTEGER,
  done INTEGER NOT NULL DEFAULT (CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER)),
  PRIMARY KEY (grp, log, first)) WITHOUT ROWID;
CREATE TRIGGER waybill_inbox_once BEFORE INSERT ON waybill_inbox
WHEN (SELECT coalesce(last, first) FROM waybill_inbox
      WHERE grp = NEW.grp AND log = NEW.log AND first <= CAST(NEW.first AS INTEGER)
      ORDER BY first DESC LIMIT 1) >= CAST(NEW.first AS INTEGER)
BEGIN SELECT RAISE(ABORT, 'waybill: done before'); END;
)sql";

constexpr std::string_view postgresql_tables =
    R"sql(-- Waybill's outbox and inbox, for PostgreSQL 13 or newer.
-- Times are milliseconds since 1970.
CREATE FUNCTION waybill_now() RETURNS BIGINT LANGUAGE sql AS
  $$ SELECT (date_part('epoch', clock_timestamp()) * 1000)::bigint $$;
CREATE VIEW waybill_clock AS SELECT waybill_now() AS now;
CREATE TABLE waybill_outbox (
  id BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY CHECK (id > 0), -- keep CACHE 1: ids give the order
  uid TEXT NOT NULL DEFAULT replace(gen_random_uuid()::text, '-', ''), -- the header waybill-uid
  topic TEXT NOT NULL,
  part INT, -- overrides the key's choice of a partition
  key BYTEA NOT NULL DEFAULT '',
  headers TEXT NOT NULL DEFAULT '{}', -- JSON: {"name": "value"} or [["name", "value"]]
  body BYTEA NOT NULL,
  deliver_at BIGINT, delay_ms BIGINT, expires BIGINT, ttl_ms BIGINT,
  created BIGINT NOT NULL DEFAULT waybill_now(),
  held TEXT) -- why a person has to look, or NULL
  WITH (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 10000);
CREATE TABLE waybill_outbox_batch ( -- a batch is noted here before it is sent
  log TEXT NOT NULL, number BIGINT NOT NULL, since BIGINT NOT NULL, ids TEXT NOT NULL,
  PRIMARY KEY (log, number));
CREATE TABLE waybill_relay (
  one INT PRIMARY KEY CHECK (one = 1), version INT NOT NULL DEFAULT 1,
  name TEXT NOT NULL, home TEXT NOT NULL, term BIGINT NOT NULL DEFAULT 0,
  holder TEXT NOT NULL DEFAULT '', leased_until BIGINT NOT NULL DEFAULT 0,
  waiting BIGINT NOT NULL DEFAULT 0, bytes BIGINT NOT NULL DEFAULT 0,
  is_full INT NOT NULL DEFAULT 0, sent BIGINT NOT NULL DEFAULT 0,
  restored TEXT NOT NULL DEFAULT '', unproved TEXT NOT NULL DEFAULT ''); -- alarms that a person ends
INSERT INTO waybill_relay (one, name, home, leased_until) VALUES (1, '', '', waybill_now() - 1);
-- For programs that have text: a bytea literal would take the backslashes out of it.
CREATE FUNCTION waybill_send(topic TEXT, key TEXT, body TEXT, headers TEXT DEFAULT '{}')
RETURNS BIGINT LANGUAGE sql AS $$
  INSERT INTO waybill_outbox (topic, key, body, headers)
  VALUES (topic, convert_to(key, 'UTF8'), convert_to(body, 'UTF8'), headers) RETURNING id $$;
-- For the library's put: the server keeps a function's plan, also behind a pooler.
CREATE FUNCTION waybill_put(TEXT, INT, BYTEA, TEXT, BYTEA, BIGINT, BIGINT, BIGINT, BIGINT,
                            OUT row_id BIGINT, OUT unrelayed_ms BIGINT)
LANGUAGE plpgsql AS $$ BEGIN
  INSERT INTO waybill_outbox (topic, part, key, headers, body, deliver_at, delay_ms, expires, ttl_ms)
  SELECT $1, $2, $3, $4, $5, $6, $7, $8, $9 FROM waybill_relay WHERE is_full = 0 AND version = 1
  RETURNING id, created - (SELECT leased_until FROM waybill_relay) INTO row_id, unrelayed_ms;
END $$;
CREATE TABLE waybill_inbox ( -- what is done: single messages, later merged into ranges
  grp TEXT COLLATE "C" NOT NULL, log TEXT COLLATE "C" NOT NULL, first BIGINT NOT NULL, last BIGINT,
  done BIGINT NOT NULL DEFAULT waybill_now(), PRIMARY KEY (grp, log, first));
-- It runs after the insert, so it sees a range that swallowed the same record meanwhile.
-- Without sorting, a plan made while the table was small uses the index all the same.
CREATE FUNCTION waybill_inbox_once() RETURNS trigger LANGUAGE plpgsql SET enable_sort = off AS $$
BEGIN
  IF current_setting('transaction_isolation') <> 'read committed' THEN
    RAISE EXCEPTION 'waybill_inbox must see what others have just committed: %',
                    'begin the transaction with ISOLATION LEVEL READ COMMITTED';
  END IF;
  PERFORM FROM (SELECT last FROM waybill_inbox
                WHERE grp = NEW.grp AND log = NEW.log AND first < NEW.first
                ORDER BY first DESC LIMIT 1) AS below WHERE last >= NEW.first;
  IF FOUND THEN
    RAISE unique_violation USING MESSAGE = 'waybill: done before';
  END IF;
  RETURN NULL;
END $$;
CREATE TRIGGER waybill_inbox_once AFTER INSERT ON waybill_inbox
  FOR EACH ROW EXECUTE FUNCTION waybill_inbox_once();
)sql";

/// The functions whose text changes when their tables get the schema's name, with the new text as
/// `definition`. Rewriting keeps what an administrator has set, such as SECURITY DEFINER. A fixed
/// `search_path` would cost time at each call, and would apply to the user's own triggers too.
const std::string unqualified_functions = R"sql(SELECT definition, proowner, pronamespace
    FROM pg_proc JOIN pg_namespace ON pg_namespace.oid = pronamespace,
      regexp_replace(pg_get_functiondef(pg_proc.oid),
        '(?<=INTO |FROM )(("[^"]*")+[.]|[a-z0-9_]+[.])?(?=waybill_(?:outbox|relay|inbox)[^a-z0-9_])',
        replace(quote_ident(nspname), chr(92), repeat(chr(92), 2)) || '.', 'g') AS definition
    WHERE proname IN ('waybill_send', 'waybill_put', 'waybill_inbox_once')
      AND pronamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'waybill_relay'::regclass)
      AND definition <> pg_get_functiondef(pg_proc.oid))sql";

const std::string qualifying_statement =
    R"sql(-- The functions name the tables of their own schema, whatever the caller's search_path is.
DO $$ DECLARE found_function record; BEGIN
  FOR found_function IN )sql" +
    unqualified_functions + R"sql(
  LOOP EXECUTE found_function.definition; END LOOP;
END $$;
)sql";

/// A role that may not replace the functions goes on with them as they are.
bool can_qualify_functions(session& db) {
  if (db.dialect() != sql_dialect::postgresql)
    return false;
  const auto* question =
      "SELECT bool_and(pg_has_role(proowner, 'USAGE') AND has_schema_privilege(pronamespace, "
      "'CREATE')) AND current_setting('transaction_read_only') = 'off' FROM (";
  return sql_number(db.run(question + unqualified_functions + ") AS found", {}).at(0).at(0)) != 0;
}

bool has_tables(session& db) {
  const auto* question =
      db.dialect() == sql_dialect::sqlite
          ? "SELECT 1 FROM sqlite_master WHERE name = 'waybill_relay'"
          : "SELECT 1 FROM pg_class WHERE relname = 'waybill_relay' AND pg_table_is_visible(oid)";
  return !db.run(question, {}).empty();
}

/// @returns `waybill_relay.home`; empty without a row
std::string checked_home(session& db) {
  const auto versions = db.run("SELECT version FROM waybill_relay", {});
  ends::check_version(db.name(), versions);
  return sql_bytes(db.run("SELECT max(home) FROM waybill_relay", {}).at(0).at(0));
}

} // namespace

void ends::check_version(const std::string& name, const sql_rows& relay) {
  if (relay.empty())
    return;
  if (const auto version = sql_number(relay[0].at(0)); version != tables_version)
    throw client_error{{ec::version_unsupported,
                        "Waybill's tables in " + name + " have version " + std::to_string(version) +
                            ", and this program supports version " +
                            std::to_string(tables_version) +
                            ": use the version of Waybill that created them, or a newer one"}};
}

void ends::lock_tables(session& db) {
  // SQLite's `begin` has locked the whole file. The number is the letters of `waybill`.
  if (db.dialect() == sql_dialect::postgresql)
    db.run_script(
        "SET LOCAL lock_timeout = '10s'; SELECT pg_advisory_xact_lock(33602696198581356)");
}

void ends::hold_rows_in_doubt(session& db, std::int64_t new_from) {
  std::vector<relaying::row_id> noted;
  for (const auto& each : relaying::notes_in(db))
    noted.insert(noted.end(), each.ids.begin(), each.ids.end());
  db.run("UPDATE waybill_outbox SET held = $3 WHERE held IS NULL AND (CAST(created AS BIGINT) < $2 "
         "OR " +
             relaying::id_is_listed(db) + ')',
         {relaying::id_list(db, noted), new_from,
          std::string{"in doubt: the database was put back, so it may have been sent before"}});
  db.run("DELETE FROM waybill_outbox_batch", {});
}

void ends::complete_relay_row(session& db) {
  if (!checked_home(db).empty())
    return;
  lock_tables(db);
  if (db.run("SELECT 1 FROM waybill_relay", {}).empty()) {
    // ON CONFLICT needs the primary key, which pg_restore makes after the rows. So a full copy
    // that is still being loaded is not taken for an emptied outbox.
    db.run("INSERT INTO waybill_relay (one, name, home, leased_until) SELECT 1, '', '', now - 1 "
           "FROM waybill_clock WHERE true ON CONFLICT (one) DO NOTHING",
           {});
    if (!checked_home(db).empty())
      return;
    hold_rows_in_doubt(db, std::numeric_limits<std::int64_t>::min());
  }
  // The name is drawn only now, so that copies of a database that never ran do not share it.
  if (!db.run("UPDATE waybill_relay SET name = $1 WHERE home = '' RETURNING one",
              {new_outbox_name()})
           .empty())
    store_home(db);
}

std::string tables_text(sql_dialect dialect) {
  return dialect == sql_dialect::sqlite ? std::string{sqlite_tables}
                                        : std::string{postgresql_tables} + qualifying_statement;
}

bool make_tables(session& db) {
  if (has_tables(db)) {
    const auto home = checked_home(db);
    if (!home.empty() && !ends::is_home_outdated(db, home) && !can_qualify_functions(db))
      return false;
  }
  bool is_made = false;
  in_transaction(db, [&] {
    ends::lock_tables(db);
    is_made = !has_tables(db);
    if (is_made)
      db.run_script(tables_text(db.dialect()));
    ends::complete_relay_row(db);
    if (ends::is_home_outdated(db, checked_home(db)))
      ends::store_home(db);
    if (can_qualify_functions(db))
      db.run_script(qualifying_statement);
  });
  return is_made;
}

void check_tables(session& db) {
  if (!has_tables(db))
    throw ends::no_tables(db.name());
  (void)checked_home(db);
}

bool has_unqualified_functions(session& db) {
  return db.dialect() == sql_dialect::postgresql && !db.run(unqualified_functions, {}).empty();
}

client_error ends::no_tables(const std::string& name) {
  return client_error{{ec::not_found, name + " has no outbox and no inbox: `waybill outbox create` "
                                             "or `make_tables` creates their tables"}};
}

std::string new_outbox_name() {
  std::random_device source;
  std::uniform_int_distribution<std::uint64_t> any;
  return "outbox." + to_string(hash128{any(source), any(source)});
}

} // namespace waybill
