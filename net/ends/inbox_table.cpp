// The statements on `waybill_inbox`; the same text for every database.
#include "net/ends/inbox_table.hpp"

#include "net/ends/parts.hpp"

#include <algorithm>
#include <tuple>

namespace waybill {
namespace {

const std::string insert_record = "INSERT INTO waybill_inbox (grp, log, first) VALUES ($1, $2, $3)";
const std::string insert_records =
    "WITH RECURSIVE places (n) AS (SELECT CAST($3 AS BIGINT) UNION ALL SELECT n + 1 FROM places "
    "WHERE n < $4) INSERT INTO waybill_inbox (grp, log, first) SELECT $1, $2, n FROM places";

constexpr std::size_t merge_page_rows = 2'000;

std::int64_t place_of(const inbox_record& record) {
  return static_cast<std::int64_t>(record.place.value);
}

std::uint64_t count_in(const sql_value& value) {
  return static_cast<std::uint64_t>(sql_number(value));
}

/// One row of the inbox, or neighbours that become one.
struct done_range {
  std::string group, log;
  std::int64_t first = 0, last = 0, done = 0;
  bool has_grown = false;
};

/// Rows from `from` on, with neighbours joined that were done by `until`.
/// @returns whether rows may follow
bool read_ranges(session& db, const done_range& from, std::int64_t until,
                 std::vector<done_range>& ranges) {
  auto rows = db.run("SELECT grp, log, first, coalesce(last, first), done FROM waybill_inbox "
                     "WHERE (grp, log, first) >= ($1, $2, $3) ORDER BY grp, log, first LIMIT " +
                         std::to_string(merge_page_rows),
                     {from.group, from.log, from.first});
  for (auto& row : rows) {
    done_range next{sql_bytes(std::move(row[0])), sql_bytes(std::move(row[1])), sql_number(row[2]),
                    sql_number(row[3]), sql_number(row[4])};
    auto* before = ranges.empty() ? nullptr : &ranges.back();
    if (before && before->group == next.group && before->log == next.log &&
        before->last < next.first && before->last == next.first - 1 &&
        std::max(before->done, next.done) <= until) {
      before->last = next.last;
      before->done = std::max(before->done, next.done);
      before->has_grown = true;
    } else {
      ranges.push_back(std::move(next));
    }
  }
  return rows.size() == merge_page_rows;
}

void write_range(session& db, const done_range& r) {
  db.run("UPDATE waybill_inbox SET last = $4, done = $5 WHERE grp = $1 AND log = $2 AND first = $3",
         {r.group, r.log, r.first, r.last, r.done});
  db.run("DELETE FROM waybill_inbox WHERE grp = $1 AND log = $2 AND first > $3 AND first <= $4",
         {r.group, r.log, r.first, r.last});
}

/// The row that covers the record. It is on the disk when the transaction has committed.
std::optional<done_range> range_of(session& db, const inbox_record& record) {
  const std::vector<sql_value> key{record.group, record.log, place_of(record)};
  const auto rows = db.run("SELECT first, coalesce(last, first) FROM waybill_inbox WHERE grp = $1 "
                           "AND log = $2 AND first <= $3 ORDER BY first DESC LIMIT 1",
                           key);
  if (rows.empty() || sql_number(rows[0][1]) < place_of(record))
    return std::nullopt;
  done_range below{record.group, record.log, sql_number(rows[0][0]), sql_number(rows[0][1])};
  // The writer of a single record may not have synced. A change makes this commit sync.
  if (below.last == below.first)
    db.run("UPDATE waybill_inbox SET done = done + 1 WHERE grp = $1 AND log = $2 AND first = $3",
           key);
  return below;
}

} // namespace

inbox_record record_of(const std::string& group, const message& m) {
  return {group, m.log(), m.place()};
}

void ends::begin_with_records(session& db, record_list records) {
  // In one order for all, so that two transactions do not wait for each other's records.
  std::vector<const inbox_record*> sorted{records.begin(), records.end()};
  std::ranges::sort(sorted, [](const auto* a, const auto* b) {
    return std::tie(a->group, a->log, a->place) < std::tie(b->group, b->log, b->place);
  });
  for (std::size_t from = 0, to = 0; from < sorted.size(); from = to) {
    const auto& first = *sorted[from];
    while (to < sorted.size() && sorted[to]->group == first.group && sorted[to]->log == first.log &&
           sorted[to]->place.value == first.place.value + (to - from))
      ++to;
    std::vector<sql_value> values{first.group, first.log, place_of(first)};
    if (to - from > 1)
      values.emplace_back(place_of(*sorted[to - 1]));
    const auto& statement = to - from > 1 ? insert_records : insert_record;
    if (from == 0)
      db.begin_with(statement, values);
    else
      db.run(statement, values);
  }
}

std::vector<bool> ends::which_are_done(session& db, record_list records) {
  std::vector<bool> found;
  std::optional<done_range> known; // the last one found: after a seek it covers many of the records
  const auto is_known = [&](const inbox_record& r) {
    return known && r.group == known->group && r.log == known->log && place_of(r) >= known->first &&
           place_of(r) <= known->last;
  };
  in_transaction(db, [&] {
    for (const auto* each : records) {
      if (!is_known(*each))
        known = range_of(db, *each);
      found.push_back(known.has_value());
    }
  });
  return found;
}

bool is_done(session& db, const inbox_record& record) {
  const auto* one = &record;
  return ends::which_are_done(db, {&one, 1})[0];
}

bool run_once(session& db, const inbox_record& record, const std::function<void()>& work) {
  bool is_recorded = false;
  try {
    const auto* one = &record;
    ends::begin_with_records(db, {&one, 1});
    is_recorded = true;
    if (work)
      work();
    db.commit();
    return true;
  } catch (const sql_error& e) {
    db.rollback();
    // A unique key of the work's own tables says nothing about the message.
    if (is_recorded || e.why != sql_error::kind::exists || !is_done(db, record))
      throw;
    return false;
  } catch (...) {
    db.rollback();
    throw;
  }
}

std::vector<inbox_log> inbox_status(session& db) {
  std::vector<inbox_log> all;
  for (const auto& row : db.run(
           "SELECT grp, log, CAST(sum(coalesce(last, first) - first + 1) AS BIGINT), count(*), "
           "min(first), max(coalesce(last, first)), max(done) FROM waybill_inbox GROUP BY grp, log "
           "ORDER BY grp, log",
           {}))
    all.push_back({sql_bytes(row[0]), sql_bytes(row[1]), count_in(row[2]), count_in(row[3]),
                   message_offset{count_in(row[4])}, message_offset{count_in(row[5])},
                   wall_time{milliseconds{sql_number(row[6])}}});
  return all;
}

std::uint64_t forget_done(session& db, const std::string& group, const std::string& log) {
  std::uint64_t forgotten = 0;
  in_transaction(db, [&] {
    ends::lock_tables(db);
    for (const auto& row : db.run("DELETE FROM waybill_inbox WHERE grp = $1 AND substr(log || '/', "
                                  "1, length(CAST($2 AS TEXT))) = $2 "
                                  "RETURNING coalesce(last, first) - first + 1",
                                  {group, log.empty() ? log : log + '/'}))
      forgotten += count_in(row[0]);
  });
  return forgotten;
}

std::uint64_t merge_inbox(session& db, milliseconds age) {
  const auto until = sql_number(db.run("SELECT now FROM waybill_clock", {})[0][0]) - age.count();
  std::uint64_t left = 0;
  done_range from;
  for (bool has_more = true; has_more;) {
    std::vector<done_range> ranges;
    in_transaction(db, [&] {
      ends::lock_tables(db);
      has_more = read_ranges(db, from, until, ranges);
      for (const auto& each : ranges)
        if (each.has_grown)
          write_range(db, each);
    });
    if (has_more) { // the last range may go on in the next page
      from = ranges.back();
      ranges.pop_back();
    }
    for (const auto& each : ranges)
      left += each.done <= until ? 1 : 0;
  }
  return left;
}

told_alarm inbox_holes(const session& db, std::uint64_t ranges, holes_limit limit) {
  const auto count = "the inbox in " + db.name() + " has " + std::to_string(ranges) + " ranges";
  if (ranges <= limit.ranges_max)
    return {"inbox-holes", count, false};
  return {"inbox-holes",
          count + ", with gaps of messages that were not processed here: give all consumers of a "
                  "group the same database, and check the group's dead letters",
          true};
}

} // namespace waybill
