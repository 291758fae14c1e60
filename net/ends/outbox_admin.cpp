// A person's questions and decisions. Each change raises the term first. That takes the lock that
// every write of a relay needs, and makes the relay read all again before it notes anything. So no
// row changes between being read and being noted, and none that is noted changes at all.
#include "net/ends/outbox_admin.hpp"

#include "net/ends/outbox_rows.hpp"
#include "net/ends/parts.hpp"
#include "net/ends/relay_rules_alarms.hpp"
#include "net/ends/tables.hpp"

#include <algorithm>
#include <limits>
#include <set>

namespace waybill {

namespace {

using relaying::row_id;

constexpr std::uint32_t page_rows_max = 10'000;

std::set<row_id> noted_rows(session& db) {
  std::set<row_id> ids;
  for (const auto& each : relaying::notes_in(db))
    ids.insert(each.ids.begin(), each.ids.end());
  return ids;
}

void with_new_term(session& db, const std::function<void()>& change) {
  in_transaction(db, [&] {
    ends::complete_relay_row(db);
    db.run("UPDATE waybill_relay SET term = term + 1", {});
    change();
  });
}

client_error no_row(const session& db, row_id id) {
  return client_error{{ec::not_found, "the outbox in " + db.name() + " has no row " +
                                          std::to_string(id) +
                                          ": it was sent or dropped, or never existed"}};
}

std::vector<outbox_row> rows_where(session& db, const std::string& condition,
                                   const std::vector<sql_value>& values) {
  auto rows = db.run("SELECT id, uid, topic, key, " + relaying::bytes_in_row(db) +
                         ", CAST(created AS BIGINT), held FROM waybill_outbox WHERE " + condition,
                     values);
  const auto noted = noted_rows(db);
  std::vector<outbox_row> found;
  for (auto& row : rows) {
    auto& each = found.emplace_back(outbox_row{sql_number(row[0]), sql_bytes(row[1]),
                                               sql_bytes(row[2]), sql_bytes(std::move(row[3])),
                                               static_cast<std::uint64_t>(sql_number(row[4])),
                                               wall_time{milliseconds{sql_number(row[5])}}});
    if (!is_null(row[6]))
      each.held = sql_bytes(row[6]);
    each.is_under_way = noted.contains(each.id);
  }
  return found;
}

} // namespace

outbox_status status_of_outbox(session& db) {
  check_tables(db);
  const auto rows = relaying::count_all(db);
  const auto relay =
      db.run("SELECT sent, (SELECT count(*) FROM waybill_outbox_batch WHERE ids <> ''), is_full, "
             "name, CASE WHEN leased_until > now THEN holder END, home, restored, unproved "
             "FROM waybill_clock LEFT JOIN waybill_relay ON true",
             {})
          .at(0);
  const auto home = sql_bytes(relay[5]);
  return {.waiting = rows.waiting,
          .bytes = rows.bytes,
          .held = rows.held,
          .sent = static_cast<std::uint64_t>(sql_number(relay[0])),
          .open_batches = static_cast<std::uint64_t>(sql_number(relay[1])),
          .oldest = rows.oldest,
          .is_full = sql_number(relay[2]) != 0,
          .name = sql_bytes(relay[3]),
          .relay = sql_bytes(relay[4]),
          .home = home,
          .here = ends::is_at_home(db, home) ? home : db.home(),
          .restored = relaying::restored_text(db.name(), sql_bytes(relay[6])),
          .unproved = relaying::unproved_text(db.name(), sql_bytes(relay[7]))};
}

std::vector<outbox_row> list_outbox(session& db, const outbox_page& page) {
  if (page.most > page_rows_max)
    throw client_error{{ec::bad_argument, "a page of an outbox has at most " +
                                              std::to_string(page_rows_max) +
                                              " rows: continue with `after`"}};
  return rows_where(db,
                    std::string{page.only_held ? "held IS NOT NULL AND " : ""} +
                        "id > $1 ORDER BY id LIMIT $2",
                    {page.after, std::int64_t{page.most}});
}

shown_outbox_row show_outbox_row(session& db, std::int64_t id) {
  auto rows = rows_where(db, "id = $1", {id});
  auto content = db.run(std::string{"SELECT "} + relaying::message_columns +
                            " FROM waybill_outbox WHERE id = $1",
                        {id});
  if (rows.empty() || content.empty())
    throw no_row(db, id);
  return {std::move(rows[0]), relaying::message_of(std::move(content[0]))};
}

void resend_outbox_rows(session& db, std::span<const std::int64_t> ids) {
  with_new_term(db, [&] {
    for (const auto id : std::set<row_id>{ids.begin(), ids.end()}) {
      const auto rows = db.run("SELECT held FROM waybill_outbox WHERE id = $1", {id});
      if (rows.empty())
        throw no_row(db, id);
      if (is_null(rows[0][0]))
        throw client_error{{ec::bad_argument, "row " + std::to_string(id) + " of the outbox in " +
                                                  db.name() +
                                                  " is not held: a relay will send it as it is"}};
      db.run("UPDATE waybill_outbox SET held = NULL WHERE id = $1", {id});
    }
  });
}

void drop_outbox_rows(session& db, std::span<const std::int64_t> ids) {
  with_new_term(db, [&] {
    const auto noted = noted_rows(db);
    for (const auto id : std::set<row_id>{ids.begin(), ids.end()}) {
      if (noted.contains(id))
        throw client_error{{ec::under_way, "row " + std::to_string(id) + " of the outbox in " +
                                               db.name() +
                                               " is in flight, and may have arrived: let a relay "
                                               "reach the broker, which resolves it"}};
      if (db.run("DELETE FROM waybill_outbox WHERE id = $1 RETURNING id", {id}).empty())
        throw no_row(db, id);
    }
  });
}

std::uint64_t outbox_was_restored(session& db, std::optional<wall_time> put_back) {
  const std::int64_t new_from =
      put_back ? put_back->time_since_epoch().count() : std::numeric_limits<std::int64_t>::max();
  std::int64_t held = 0;
  with_new_term(db, [&] {
    const auto count_held = [&] {
      return sql_number(db.run("SELECT count(held) FROM waybill_outbox", {}).at(0).at(0));
    };
    held -= count_held();
    ends::hold_rows_in_doubt(db, new_from);
    held += count_held();
    db.run("UPDATE waybill_relay SET name = $1, restored = ''", {new_outbox_name()});
    ends::store_home(db);
  });
  return static_cast<std::uint64_t>(held);
}

bool outbox_has_moved(session& db) {
  bool has_moved = false;
  with_new_term(db, [&] {
    has_moved = sql_bytes(db.run("SELECT home FROM waybill_relay", {}).at(0).at(0)) != db.home();
    ends::store_home(db);
  });
  return has_moved;
}

std::string saw_outbox_unproved(session& db) {
  std::string finding;
  with_new_term(db, [&] {
    finding = sql_bytes(db.run("SELECT unproved FROM waybill_relay", {}).at(0).at(0));
    db.run("UPDATE waybill_relay SET unproved = ''", {});
  });
  return relaying::unproved_text(db.name(), finding);
}

} // namespace waybill
