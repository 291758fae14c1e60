// The relay's statements.
#include "net/ends/relay_tables.hpp"

#include "net/ends/outbox_rows.hpp"
#include "net/ends/parts.hpp"
#include "net/ends/tables.hpp"
#include "storage/model/batch_waits.hpp"

#include <algorithm>

namespace waybill::relaying {

namespace {

/// Longer keys are read one by one, so that a page's size has a bound.
constexpr std::int64_t short_key_bytes_max = 1'024;
constexpr std::int64_t long_key_bytes_max = 17 << 20; ///< a row with more is held unread
constexpr std::size_t page_key_bytes_max = 4 << 20;
constexpr milliseconds server_patience_min{1'000};

sql_value number(std::uint64_t value) { return static_cast<std::int64_t>(value); }
sql_value number(wall_time at) { return std::int64_t{at.time_since_epoch().count()}; }
wall_time time_in(const sql_value& value) { return wall_time{milliseconds{sql_number(value)}}; }

} // namespace

session& sql_tables::db() {
  if (!session_) {
    auto opened = where_();
    here_ = opened->home();
    session_ = std::move(opened);
  }
  return *session_;
}

relay_row sql_tables::read_relay() {
  const auto* question = "SELECT version, term, leased_until, now, name, holder, home, restored, "
                         "unproved, is_full FROM waybill_relay, waybill_clock";
  auto rows = db().run(question, {});
  if (rows.empty() || sql_bytes(rows[0][6]).empty()) { // the tables were emptied, or made again
    make_tables(db());
    rows = db().run(question, {});
  }
  if (rows.empty())
    throw sql_error{sql_error::kind::again, "waybill_relay in " + db().name() + " was emptied"};
  ends::check_version(db().name(), rows);
  const auto& row = rows[0];
  const auto home = sql_bytes(row[6]);
  return {.lease = {sql_number(row[1]), time_in(row[2])},
          .clock = time_in(row[3]),
          .name = sql_bytes(row[4]),
          .holder = sql_bytes(row[5]),
          .home = home,
          .here = home == here_ || ends::is_at_home(db(), home) ? home : here_,
          .restored = sql_bytes(row[7]),
          .unproved = sql_bytes(row[8]),
          .is_full = sql_number(row[9]) != 0};
}

std::optional<claim> sql_tables::write(const changes& what) {
  std::unique_lock turn{writers_, std::defer_lock};
  if (db().dialect() == sql_dialect::sqlite)
    turn.lock();
  std::optional<claim> renewed;
  in_transaction(db(), [&] {
    renewed = renew(what);
    if (renewed)
      apply(what);
  });
  written_ = renewed.value_or(claim{});
  return renewed;
}

/// Comes first in its transaction: the row's lock keeps other relays and the administration out.
std::optional<claim> sql_tables::renew(const changes& what) {
  // A relay that hangs in its transaction must not keep that lock.
  if (db().dialect() == sql_dialect::postgresql)
    db().run("SELECT set_config('idle_in_transaction_session_timeout', $1, true), "
             "set_config('lock_timeout', $1, true)",
             {std::to_string(std::max(what.lease, server_patience_min).count())});
  const auto rows = db().run(
      "UPDATE waybill_relay SET term = $3, holder = $4, leased_until = (SELECT CASE WHEN now + $5 "
      "= "
      "$2 THEN now + $5 + 1 ELSE now + $5 END FROM waybill_clock), waiting = $6, bytes = $7, "
      "is_full = $8, sent = sent + $9 WHERE term = $1 AND leased_until = $2 RETURNING leased_until",
      {what.expected.term, number(what.expected.leased_until), what.term, what.holder,
       std::int64_t{what.lease.count()}, number(what.waiting), number(what.bytes),
       std::int64_t{what.is_full}, number(what.confirmed.size())});
  if (rows.empty())
    return std::nullopt;
  return claim{what.term, time_in(rows[0][0])};
}

void sql_tables::apply(const changes& what) {
  auto& tx = db();
  if (!what.confirmed.empty())
    tx.run("DELETE FROM waybill_outbox WHERE " + id_is_listed(tx), {id_list(tx, what.confirmed)});
  for (const auto& each : what.held)
    tx.run("UPDATE waybill_outbox SET held = $2 WHERE id = $1", {each.id, each.reason});
  for (const auto& each : what.closed)
    tx.run("DELETE FROM waybill_outbox_batch WHERE log = $1 AND number <= $2",
           {each.log, number(each.up_to.value)});
  for (const auto& each : what.noted)
    tx.run("INSERT INTO waybill_outbox_batch (log, number, since, ids) VALUES ($1, $2, $3, $4)",
           {each.log, number(each.number.value), number(each.since), with_commas(each.ids)});
  if (!what.restored.empty())
    tx.run("UPDATE waybill_relay SET restored = $1", {what.restored});
  if (!what.unproved.empty())
    tx.run("UPDATE waybill_relay SET unproved = substr($1 || CASE unproved WHEN '' THEN '' ELSE "
           "'; ' END || unproved, 1, 600)",
           {what.unproved});
}

std::vector<note> sql_tables::read_notes() {
  auto notes = notes_in(db());
  for (auto& each : notes) {
    if (each.ids.empty())
      continue;
    const auto rows =
        db().run("SELECT topic FROM waybill_outbox WHERE " + id_is_listed(db()) + " LIMIT 1",
                 {id_list(db(), each.ids)});
    if (!rows.empty())
      each.topic = sql_bytes(rows[0][0]);
  }
  return notes;
}

row_id sql_tables::highest_id(row_id known) {
  const auto rows =
      db().run("SELECT id FROM waybill_outbox WHERE id > $1 ORDER BY id DESC LIMIT 1", {known});
  return rows.empty() ? known : sql_number(rows[0][0]);
}

head_page sql_tables::read_heads(id_range range, std::size_t most) {
  auto rows =
      db().run("SELECT id, substr(topic, 1, 200), CAST(part AS BIGINT), CASE WHEN " +
                   bytes_in(db(), "key") + " <= $4 THEN key END, " + bytes_in_row(db()) +
                   ", held IS NOT NULL, CAST(deliver_at AS BIGINT), CAST(delay_ms AS BIGINT) "
                   "FROM waybill_outbox WHERE id BETWEEN $1 AND $2 "
                   "ORDER BY id LIMIT $3",
               {range.first, range.last, number(most), short_key_bytes_max});
  head_page page{.reached = range.last};
  std::size_t key_bytes = 0;
  for (auto& row : rows) {
    if (is_null(row[3]))
      for (auto& found : db().run("SELECT key FROM waybill_outbox WHERE id = $1 AND " +
                                      bytes_in(db(), "key") + " <= $2",
                                  {row[0], long_key_bytes_max}))
        row[3] = std::move(found[0]);
    auto& head =
        page.rows.emplace_back(row_head{.id = sql_number(row[0]),
                                        .topic = sql_bytes(std::move(row[1])),
                                        .key = sql_bytes(std::move(row[3])),
                                        .bytes = static_cast<std::uint64_t>(sql_number(row[4])),
                                        .is_held = sql_number(row[5]) != 0});
    if (!is_null(row[2]))
      head.part = sql_number(row[2]);
    if (!is_null(row[6]))
      head.wait = wait_of(wall_time{milliseconds{sql_number(row[6])}}, std::nullopt);
    else if (!is_null(row[7]))
      head.wait = wait_of(std::nullopt, milliseconds{sql_number(row[7])});
    key_bytes += head.key.size();
    if (page.rows.size() == most || key_bytes >= page_key_bytes_max) {
      page.reached = head.id;
      break;
    }
  }
  return page;
}

std::vector<std::string> sql_tables::open_writers() {
  std::vector<std::string> names;
  if (db().dialect() == sql_dialect::sqlite)
    return names; // one writer at a time, so ids appear in order
  // An INSERT has this lock before it takes its id, and until its transaction has ended. PREPARE
  // TRANSACTION may change the name.
  for (auto& row : db().run(
           "SELECT CASE WHEN pid IS NULL THEN '' ELSE virtualtransaction END FROM pg_locks WHERE "
           "relation = 'waybill_outbox'::regclass AND mode = 'RowExclusiveLock' AND database = "
           "(SELECT oid FROM pg_database WHERE datname = current_database())",
           {}))
    names.push_back(sql_bytes(std::move(row[0])));
  return names;
}

tally_page sql_tables::count(row_id after) { return count_page(db(), after); }

result<std::vector<outgoing_message>> sql_tables::read_messages(const std::string& topic,
                                                                const std::vector<row_id>& ids) {
  // Without the claim the ids may be those of other rows: the database may have been put back.
  auto rows = db().run(std::string{"SELECT "} + message_columns + " FROM waybill_outbox WHERE " +
                           id_is_listed(db()) +
                           " AND EXISTS (SELECT 1 FROM waybill_relay WHERE term = $2 AND "
                           "leased_until = $3) ORDER BY id",
                       {id_list(db(), ids), written_.term, number(written_.leased_until)});
  std::vector<row_id> found;
  for (const auto& row : rows)
    found.push_back(sql_number(row[0]));
  std::vector<outgoing_message> messages;
  messages.reserve(ids.size());
  for (const auto id : ids) {
    const auto at = static_cast<std::size_t>(std::ranges::lower_bound(found, id) - found.begin());
    if (at == found.size() || found[at] != id || rows[at].empty() ||
        sql_bytes(rows[at][1]) != topic)
      return failure{ec::bad_argument, "the row was changed while it was under way"};
    auto m = message_of(std::exchange(rows[at], {}));
    if (!m)
      return m.error();
    messages.push_back(*std::move(m));
  }
  return messages;
}

} // namespace waybill::relaying
