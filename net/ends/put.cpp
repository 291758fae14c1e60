// `put`: writes the row if the outbox has room, and notices when it has no relay.
#include "net/ends/put.hpp"

#include "net/ends/parts.hpp"
#include "net/ends/tables.hpp"
#include "storage/model/records_codec.hpp"

#include <limits>
#include <map>
#include <mutex>

namespace waybill {
namespace {

constexpr milliseconds unrelayed_max{60'000};

struct written_row {
  std::int64_t id = 0;
  milliseconds unrelayed{0}; ///< since the relay's lease ended
};

wall_time time_now() { return std::chrono::floor<milliseconds>(std::chrono::system_clock::now()); }

sql_value column_of(const std::optional<milliseconds>& span) {
  return span ? sql_value{std::int64_t{span->count()}} : sql_value{};
}

sql_value column_of(const std::optional<wall_time>& at) {
  return at ? column_of(std::optional{at->time_since_epoch()}) : sql_value{};
}

void check_message(const std::string& topic, const outgoing_message& m) {
  if (!is_valid_name(topic))
    throw client_error{{ec::bad_name, "`" + topic.substr(0, 128) +
                                          "` is not a valid topic name: use 1 to 128 characters of "
                                          "a-z A-Z 0-9 . _ -, not beginning with a dot"}};
  std::optional<std::string> objection;
  if (m.partition > std::uint32_t{std::numeric_limits<std::int32_t>::max()})
    objection = "a partition number that is out of range";
  if (!objection && m.has_times()) {
    const asked_times times{m.deliver_at, m.delay, m.expires, m.time_to_live};
    objection = objection_to(times);
    if (!objection)
      objection = objection_to(times_at(times, time_now()));
  }
  if (objection)
    throw client_error{{ec::bad_argument, "the message for " + topic + " has " + *objection}};
}

/// The table has no column for the tag, so it goes as the header that a producer would send.
headers tagged_headers(const outgoing_message& m) {
  auto all = m.headers;
  std::erase_if(all, [](const auto& each) { return each.first == tag_header; });
  all.emplace_back(tag_header, m.tag);
  return all;
}

const std::string insert_row =
    "INSERT INTO waybill_outbox (topic, part, key, headers, body, deliver_at, delay_ms, expires, "
    "ttl_ms) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)";

/// For a row that `waybill_relay` has not let in. Emptied tables know no limit, and take it.
/// @throws client_error the outbox is full, or of another version
written_row write_or_refuse(const ends::put_connection& db, const std::vector<sql_value>& values) {
  const auto relay = db.run("SELECT version, waiting, bytes, is_full FROM waybill_relay", {});
  ends::check_version(db.name(), relay);
  if (relay.empty() || sql_number(relay[0][3]) == 0)
    return {sql_number(db.run(insert_row + " RETURNING id", values).at(0).at(0))};
  throw client_error{{ec::limit_reached, "the outbox in " + db.name() + " is full, with " +
                                             sql_bytes(relay[0][1]) + " messages of " +
                                             sql_bytes(relay[0][2]) +
                                             " bytes: see why they are waiting with `waybill "
                                             "outbox status`, or raise the relay's `bytes_max`"}};
}

written_row write_in_sqlite(const ends::put_connection& db, const std::vector<sql_value>& values) {
  const auto relay = db.run("SELECT version, is_full, leased_until FROM waybill_relay", {});
  if (relay.empty() || sql_number(relay[0][0]) != tables_version || sql_number(relay[0][1]) != 0)
    return write_or_refuse(db, values);
  db.run(insert_row, values);
  return {sql_number(db.run("SELECT last_insert_rowid()", {})[0][0]),
          time_now().time_since_epoch() - milliseconds{sql_number(relay[0][2])}};
}

/// One round trip.
written_row write_in_postgresql(const ends::put_connection& db,
                                const std::vector<sql_value>& values) {
  const auto rows = db.run("SELECT * FROM waybill_put($1, $2, $3, $4, $5, $6, $7, $8, $9)", values);
  if (is_null(rows[0][0]))
    return write_or_refuse(db, values);
  return {sql_number(rows[0][0]), milliseconds{sql_number(rows[0][1])}};
}

/// True once a minute for each database.
bool is_time_to_warn(const std::string& name) {
  static std::mutex mutex;
  static std::map<std::string, std::chrono::steady_clock::time_point> quiet_until;
  const auto now = std::chrono::steady_clock::now();
  const std::lock_guard lock{mutex};
  std::erase_if(quiet_until, [&](const auto& each) { return each.second <= now; });
  return quiet_until.emplace(name, now + unrelayed_max).second;
}

} // namespace

std::vector<sql_value> ends::outbox_values(const std::string& topic, const outgoing_message& m) {
  check_message(topic, m);
  std::vector<sql_value> values;
  values.reserve(9);
  values.emplace_back(topic);
  values.push_back(m.partition ? sql_value{std::int64_t{*m.partition}} : sql_value{});
  values.emplace_back(blob{m.key});
  values.emplace_back(m.tag.empty() ? headers_to_json(m.headers)
                                    : headers_to_json(tagged_headers(m)));
  values.emplace_back(blob{m.body});
  values.insert(values.end(), {column_of(m.deliver_at), column_of(m.delay), column_of(m.expires),
                               column_of(m.time_to_live)});
  return values;
}

std::int64_t ends::put_by(const put_connection& db, const std::string& topic,
                          const outgoing_message& m, const log_sink& log) {
  const auto values = outbox_values(topic, m);
  const auto row = db.dialect == sql_dialect::sqlite ? write_in_sqlite(db, values)
                                                     : write_in_postgresql(db, values);
  if (row.unrelayed > unrelayed_max && is_time_to_warn(db.name()))
    write_line(log, "outbox-without-relay: no relay has run on the outbox in " + db.name() +
                        " for over a minute, so its messages are waiting: start `waybill relay`, "
                        "or a `waybill::outbox`");
  return row.id;
}

std::int64_t put(session& db, const std::string& topic, const outgoing_message& m,
                 const log_sink& log) {
  return ends::put_by({db.dialect(),
                       [&](const auto& text, const auto& values) { return db.run(text, values); },
                       [&] { return db.name(); }},
                      topic, m, log);
}

} // namespace waybill
