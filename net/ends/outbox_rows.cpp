// The outbox's rows and notes as values. SQLite lets any type into any column, and other programs
// write these rows. So no row's content may make a reading fail.
#include "net/ends/outbox_rows.hpp"

#include "net/ends/put.hpp"
#include "net/ends/relay_rules_alarms.hpp"

#include <algorithm>
#include <charconv>
#include <limits>

namespace waybill::relaying {

namespace {

constexpr std::int64_t count_rows_max = 20'000;
constexpr std::size_t shown_bytes_max = 128;

bool is_sqlite(const session& db) { return db.dialect() == sql_dialect::sqlite; }

std::uint64_t amount(const sql_value& value) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(sql_number(value), 0));
}

template <class Time>
std::optional<Time> time_in(const sql_value& value) {
  return is_null(value) ? std::nullopt : std::optional{Time{milliseconds{sql_number(value)}}};
}

std::optional<std::vector<row_id>> ids_in(const std::string& text) {
  std::vector<row_id> ids;
  for (const char *at = text.data(), *end = at + text.size(); at != end;) {
    const auto* const digits = ids.empty() ? at : at + 1;
    const auto read = std::from_chars(digits, end, ids.emplace_back());
    if (read.ec != std::errc{} || (read.ptr != end && *read.ptr != ','))
      return std::nullopt;
    at = read.ptr;
  }
  return ids;
}

std::string held_text(session& db, row_id id) {
  const auto rows =
      db.run("SELECT substr(topic, 1, 200), substr(key, 1, 200), substr(held, 1, 999) "
             "FROM waybill_outbox WHERE id = $1",
             {id});
  if (rows.empty())
    return "row " + std::to_string(id);
  return "row " + std::to_string(id) + " for topic '" +
         printable(sql_bytes(rows[0][0]), shown_bytes_max) + "' with key '" +
         printable(sql_bytes(rows[0][1]), shown_bytes_max) + "', " +
         printable(sql_bytes(rows[0][2]), reason_bytes_max);
}

} // namespace

std::string bytes_in(const session& db, const std::string& column) {
  if (!is_sqlite(db))
    return "octet_length(" + column + ")::bigint";
  // A text's length counts characters; a cast would read the whole of a blob.
  return "CASE typeof(" + column + ") WHEN 'blob' THEN length(" + column + ") ELSE length(CAST(" +
         column + " AS BLOB)) END";
}

std::string bytes_in_row(const session& db) {
  return bytes_in(db, "key") + " + " + bytes_in(db, "headers") + " + " + bytes_in(db, "body");
}

std::string id_is_listed(const session& db) {
  return is_sqlite(db) ? "id IN (SELECT value FROM json_each($1))" : "id = ANY($1::bigint[])";
}

std::string id_list(const session& db, std::span<const row_id> ids) {
  return is_sqlite(db) ? '[' + with_commas(ids) + ']' : '{' + with_commas(ids) + '}';
}

std::string with_commas(std::span<const row_id> ids) {
  std::string text;
  for (const auto id : ids) {
    if (!text.empty())
      text += ',';
    text += std::to_string(id);
  }
  return text;
}

result<outgoing_message> message_of(std::vector<sql_value> row) {
  for (const std::size_t column : {3u, 7u, 8u, 9u, 10u})
    if (!is_null(row[column]) && !std::holds_alternative<std::int64_t>(row[column]))
      return failure{ec::bad_argument,
                     "part, deliver_at, delay_ms, expires and ttl_ms take whole numbers or NULL"};
  const auto part = sql_number(row[3]);
  if (part < 0 || part > std::numeric_limits<std::int32_t>::max())
    return failure{ec::unknown_partition, "no topic has a partition " + std::to_string(part)};
  auto all = headers_from_json(sql_bytes(std::move(row[5])));
  if (!all)
    return all.error();
  std::erase_if(*all, [](const auto& each) { return each.first == "waybill-uid"; });
  all->emplace_back("waybill-uid", sql_bytes(std::move(row[2])));
  outgoing_message m{sql_bytes(std::move(row[4])), *std::move(all), sql_bytes(std::move(row[6]))};
  if (!is_null(row[3]))
    m.partition = static_cast<std::uint32_t>(part);
  m.deliver_at = time_in<wall_time>(row[7]);
  m.delay = time_in<milliseconds>(row[8]);
  m.expires = time_in<wall_time>(row[9]);
  m.time_to_live = time_in<milliseconds>(row[10]);
  return m;
}

std::vector<note> notes_in(session& db) {
  std::vector<note> notes;
  for (const auto& row : db.run(
           "SELECT log, number, since, ids FROM waybill_outbox_batch ORDER BY log, number", {})) {
    auto ids = ids_in(sql_bytes(row[3]));
    if (!ids)
      throw client_error{{ec::damaged, "waybill_outbox_batch in " + db.name() +
                                           " has a row whose ids are not a list of numbers: "
                                           "restore the database from a backup"}};
    notes.push_back({sql_bytes(row[0]), batch_number{amount(row[1])},
                     static_cast<std::uint64_t>(sql_number(row[2])), *std::move(ids)});
  }
  return notes;
}

tally_page count_page(session& db, row_id after) {
  const auto rows =
      db.run("SELECT count(*), count(held), sum(bytes), max(id), "
             "min(CASE WHEN held IS NOT NULL THEN id END), CAST((SELECT now FROM waybill_clock) - "
             "min(CASE WHEN held IS NULL THEN CAST(created AS BIGINT) END) AS BIGINT) "
             "FROM (SELECT id, held, created, " +
                 bytes_in_row(db) +
                 " AS bytes FROM waybill_outbox WHERE id > $1 ORDER BY id LIMIT $2) AS page",
             {after, count_rows_max});
  const auto& row = rows.at(0);
  tally_page page{{.waiting = amount(row[0]) - amount(row[1]),
                   .held = amount(row[1]),
                   .bytes = amount(row[2]),
                   .oldest = milliseconds{amount(row[5])}}};
  if (sql_number(row[0]) == count_rows_max)
    page.goes_on_after = sql_number(row[3]);
  if (!is_null(row[4]))
    page.sum.first_held = held_text(db, sql_number(row[4]));
  return page;
}

tally count_all(session& db) {
  tally sum;
  for (std::optional<row_id> after = 0; after;) {
    const auto page = count_page(db, *after);
    sum.add(page.sum);
    after = page.goes_on_after;
  }
  return sum;
}

} // namespace waybill::relaying
