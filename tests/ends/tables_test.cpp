// The drivers, the tables, `put`, and the inbox's table, without a broker.
#include "net/ends/open_database.hpp"
#include "net/ends/put.hpp"
#include "tests/ends/inbox_support.hpp"

#include <future>
#include <random>
#include <set>

using namespace waybill;
using namespace waybill::ends_test;
using namespace std::literals;
using Catch::Contains;

namespace {

inbox_record at(std::uint64_t place, const std::string& log = "7/0/1") {
  return {"billing", log, message_offset{place}};
}

std::string every_byte() {
  std::string all;
  for (int byte = 0; byte < 256; ++byte)
    all += static_cast<char>(byte);
  return all;
}

} // namespace

TEST_CASE("tables are made once, also by several at the same time") {
  const empty_store shop{each_dialect()};
  CHECK(refusal_of([&] { check_tables(*shop.db()); }).code == ec::not_found);
  std::vector<std::future<bool>> makers;
  for (int i = 0; i < 4; ++i)
    makers.push_back(std::async(std::launch::async, [&] { return make_tables(*shop.db()); }));
  CHECK(std::ranges::count_if(makers, [](auto& each) { return each.get(); }) == 1);
  const auto db = shop.db();
  const auto relay = db->run("SELECT name, home FROM waybill_relay", {}).at(0);
  CHECK_THAT(sql_bytes(relay[0]), Catch::Matches("outbox\\.[0-9a-f]{32}"));
  CHECK(sql_bytes(relay[1]) == db->home());
  CHECK(db->home() != empty_store{db->dialect()}.db()->home());

  db->run("UPDATE waybill_relay SET version = 2", {});
  CHECK(refusal_of([&] { make_tables(*db); }).code == ec::version_unsupported);
  CHECK(refusal_of([&] { put(*db, "orders", {}); }).code == ec::version_unsupported);
}

TEST_CASE("tables made from the printed text get their name and home at the first use") {
  const empty_store shop{each_dialect()};
  const auto db = shop.db();
  db->run_script(tables_text(db->dialect()));
  CHECK_FALSE(make_tables(*db));
  CHECK(db->run("SELECT home FROM waybill_relay WHERE name <> ''", {}) == sql_rows{{db->home()}});
}

TEST_CASE("a row keeps NUL, quotes, backslashes, invalid UTF-8 and repeated headers") {
  const store shop{each_dialect()};
  const auto db = shop.db();
  const outgoing_message m{
      .key = "'); DROP TABLE charges; --\0\\x41"s,
      .headers = {{"a", "\"\\\n\x1f é"}, {"a", every_byte()}, {"\xff", ""}, {"b", "\0x"s}},
      .body = every_byte(),
      .partition = 3,
      .delay = 5ms,
      .time_to_live = 1h};
  const auto id = put(*db, "orders", m);
  const auto row = db->run("SELECT key, body, part, delay_ms, ttl_ms, deliver_at, expires, headers "
                           "FROM waybill_outbox WHERE id = $1",
                           {id})
                       .at(0);
  const std::vector<sql_value> wanted{blob{m.key}, blob{m.body}, 3, 5, 3'600'000, {}, {}};
  CHECK(std::vector(row.begin(), row.end() - 1) == wanted);
  CHECK(*headers_from_json(sql_bytes(row.back())) == m.headers);
  CHECK(put(*db, "orders", {}) > id);
}

TEST_CASE("headers are read as other programs write them, and bad ones say where") {
  CHECK(*headers_from_json(R"( {"a": "\u00e9\ud83d\ude00\/", "a": {"base64": "AP8="}} )") ==
        headers{{"a", "é😀/"}, {"a", "\0\xff"s}});
  CHECK(headers_from_json("[]")->empty());
  CHECK(headers_to_json({{"a", "\xff"}}) == R"([["a",{"base64":"/w=="}]])");
  CHECK_THAT(headers_from_json(R"({"a": 1})").error().detail, Contains("quotes at byte 7"));
  for (const auto* bad :
       {"", "null", "{", R"({"a")", R"({"a":"b",})", R"({"a":"b"}x)", R"([["a"]])", R"({"a":"\)",
        R"({"a":"\x"})", R"({"a":"\u12"})", R"({"a":"\ud83d"})", R"({"a":"\ude00"})", "[[[[[[",
        R"({"a":{"base64":"A"}})", R"({"a":{"base64":"A!AA"}})", R"({"a":{"hex":"00"}})"}) {
    CAPTURE(bad);
    CHECK_FALSE(headers_from_json(bad));
  }
}

TEST_CASE("put refuses what can never be sent and a full outbox, and the transaction goes on") {
  const store shop{each_dialect()};
  const auto db = shop.db();
  const auto code_of = [&](const std::string& topic, const outgoing_message& m) {
    return refusal_of([&] { put(*db, topic, m); }).code;
  };
  const wall_time some_day = std::chrono::sys_days{2100y / 1 / 1};
  in_transaction(*db, [&] {
    CHECK(code_of("two words", {}) == ec::bad_name);
    CHECK(code_of("orders", {.deliver_at = some_day, .delay = 1s}) == ec::bad_argument);
    CHECK(code_of("orders", {.delay = 2s, .time_to_live = 1s}) == ec::bad_argument);
    CHECK(code_of("orders", {.partition = ~0u}) == ec::bad_argument);
    db->run("UPDATE waybill_relay SET is_full = 1", {});
    CHECK(code_of("orders", {}) == ec::limit_reached);
    db->run("UPDATE waybill_relay SET is_full = 0", {});
    CHECK(code_of("orders", {}) == ec::none);
  });
  CHECK(shop.number("SELECT count(*) FROM waybill_outbox") == 1);
}

TEST_CASE("put writes into tables that were emptied") {
  const store shop{each_dialect()};
  const auto db = shop.db();
  db->run("DELETE FROM waybill_relay", {});
  CHECK(put(*db, "orders", {}) == 1);
  CHECK_FALSE(make_tables(*db));
  CHECK(shop.number("SELECT count(*) FROM waybill_relay WHERE name <> '' AND home <> ''") == 1);
}

TEST_CASE("a commit raises synchronous_commit if it is off, and lowers no stricter level") {
  const store shop{sql_dialect::postgresql};
  const auto [set, wanted] =
      GENERATE(table<std::string, std::string>({{"off", "on"}, {"remote_apply", "remote_apply"}}));
  const auto db = shop.db();
  db->run_script("CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE "
                 "charges SET no = current_setting('synchronous_commit'); RETURN NULL; END $$; "
                 "CREATE CONSTRAINT TRIGGER note AFTER INSERT ON charges INITIALLY DEFERRED "
                 "FOR EACH ROW EXECUTE FUNCTION note()");
  const auto work = "SET LOCAL synchronous_commit = " + set + "; INSERT INTO charges VALUES ('')";
  in_transaction(*db, [&] { db->run_script(work); });
  CHECK(db->run("SELECT no FROM charges", {}) == sql_rows{{wanted}});
}

TEST_CASE("put says once that no relay has worked for a minute") {
  const store shop{each_dialect()};
  const auto db = shop.db();
  std::vector<std::string> lines;
  const auto send = [&] { put(*db, "orders", {}, [&](auto line) { lines.push_back(line); }); };
  send();
  CHECK(lines.empty());
  db->run("UPDATE waybill_relay SET leased_until = leased_until - 61000", {});
  send();
  send();
  REQUIRE(lines.size() == 1);
  CHECK_THAT(lines[0], Catch::StartsWith("outbox-without-relay: "));
}

TEST_CASE("put shares the fate of the caller's own SQLite transaction") {
  const empty_store shop{sql_dialect::sqlite};
  sqlite3* own = nullptr;
  sqlite3_open(shop.name.c_str(), &own);
  CHECK(refusal_of([&] { put(own, "orders", {}); }).code == ec::not_found);
  make_tables(*shop.db());
  for (const auto* end : {"ROLLBACK", "COMMIT"}) {
    sqlite3_exec(own, "BEGIN IMMEDIATE", nullptr, nullptr, nullptr);
    sqlite3_set_last_insert_rowid(own, 17);
    put(own, "orders", {.body = end});
    CHECK(sqlite3_last_insert_rowid(own) == 17);
    sqlite3_exec(own, end, nullptr, nullptr, nullptr);
  }
  CHECK(sqlite3_close(own) == SQLITE_OK);
  CHECK(shop.db()->run("SELECT body FROM waybill_outbox", {}) == sql_rows{{blob{"COMMIT"}}});
}

TEST_CASE("put prepares its statements once, and the program may finalize them or close") {
  const store shop{sql_dialect::sqlite};
  sqlite3* own = nullptr;
  sqlite3_open(shop.name.c_str(), &own);
  const auto finalize_all = [own] {
    while (auto* const each = sqlite3_next_stmt(own, nullptr))
      sqlite3_finalize(each);
  };
  put(own, "orders", {});
  put(own, "orders", {});
  REQUIRE(sqlite3_next_stmt(own, nullptr));
  CHECK(sqlite3_stmt_status(sqlite3_next_stmt(own, nullptr), SQLITE_STMTSTATUS_RUN, 0) == 2);
  finalize_all();
  sqlite3_stmt* open = nullptr; // probably at the address of a finalized one
  sqlite3_prepare_v2(own, "DELETE FROM waybill_outbox", -1, &open, nullptr);
  CHECK(put(own, "orders", {}) == 3);
  CHECK(sqlite3_close(own) == SQLITE_BUSY);
  CHECK(put(own, "orders", {}) == 4);
  sqlite3_drop_modules(own, nullptr);
  CHECK(put(own, "orders", {}) == 5);
  CHECK(put(own, "orders", {}) == 6);
  sqlite3_finalize(open);
  if (GENERATE(true, false))
    finalize_all();
  CHECK(sqlite3_close(own) == SQLITE_OK);
  CHECK(shop.db()->run("SELECT id FROM waybill_outbox", {}).size() == 6);
}

TEST_CASE("put after a plain BEGIN waits for SQLite's lock") {
  const store shop{sql_dialect::sqlite};
  const auto rival = shop.db(), own = shop.db();
  auto* handle = sqlite::handle_of(*own);
  const auto let_go = [](void* holder, int) {
    static_cast<session*>(holder)->rollback();
    return 1;
  };
  sqlite3_busy_handler(handle, let_go, rival.get());
  rival->begin();
  own->run_script("BEGIN");
  CHECK(put(handle, "orders", {}) == 1);
}

TEST_CASE("put shares the fate of the caller's own PostgreSQL transaction") {
  const empty_store shop{sql_dialect::postgresql};
  pqxx::connection own{shared_server().connection(shop.name)};
  const auto send = [&](const std::string& body) {
    pqxx::work tx{own};
    put(tx, "orders", {.body = body});
    if (body != "rolled back")
      tx.commit();
  };
  CHECK(refusal_of([&] { send("no tables"); }).code == ec::not_found);
  make_tables(*shop.db());
  send("rolled back");
  send(every_byte());
  shop.db()->run("SELECT waybill_send('orders', 'k', $1)", {R"({"a":"\\"})"});
  CHECK(shop.db()->run("SELECT body FROM waybill_outbox ORDER BY id", {}) ==
        sql_rows{{blob{every_byte()}}, {blob{R"({"a":"\\"})"}}});
}

TEST_CASE("the command line's text names a database, and never shows a password") {
  const store shop{sql_dialect::postgresql};
  const auto text = "postgresql:" + shared_server().connection(shop.name);
  CHECK(open_database(text)()->home() == shop.db()->home());
  CHECK(open_database(shop.place / "new.db")()->dialect() == sql_dialect::sqlite);
  CHECK(refusal_of([&] { (void)open_database(shop.place / "no.db", missing_file::refuse); }).code ==
        ec::not_found);
  for (const auto& bad : {text + " password=sesame", "postgresql://me:sesame@/shop"s, ""s,
                          "postgresql:password = 'sesame"s, "mysql://me:sesame@/shop"s}) {
    const auto why = refusal_of([&] { (void)open_database(bad); });
    CHECK(why.code == ec::bad_argument);
    CHECK_THAT(why.detail, !Contains("sesame"));
  }
  const auto why =
      refusal_of([&] { (void)postgresql{"password=sesame host=" + shop.place.path()}(); });
  CHECK(why.code == ec::unreachable);
  CHECK_THAT(why.detail, !Contains("sesame"));
}

TEST_CASE("random records and merges agree with a plain set") {
  const store shop{each_dialect()};
  const auto db = shop.db();
  const auto seed = Catch::rngSeed();
  CAPTURE(seed);
  std::mt19937 random{seed};
  std::set<std::pair<std::string, std::uint64_t>> done;
  for (int i = 1; i <= 200; ++i) {
    const auto record = at(random() % 60, random() % 2 ? "7/0/1" : "7/0/1' OR ''='");
    CHECK(is_done(*db, record) == done.contains({record.log, record.place.value}));
    REQUIRE(run_once(*db, record) == done.emplace(record.log, record.place.value).second);
    if (i % 20 == 0)
      merge_inbox(*db, -1min);
  }
  const auto ranges = std::ranges::count_if(done, [&](const auto& each) {
    return !done.contains({each.first, each.second + 1});
  });
  CHECK(shop.number("SELECT count(*) FROM waybill_inbox") == ranges);
  const auto logs = inbox_status(*db);
  CHECK(logs.at(0).done + logs.at(1).done == done.size());
}

TEST_CASE("merging leaves young records and gaps, over many pages") {
  const store shop{each_dialect()};
  const auto db = shop.db();
  db->run("WITH RECURSIVE p (n) AS (SELECT 0 UNION ALL SELECT n + 1 FROM p WHERE n < 8999) INSERT "
          "INTO waybill_inbox (grp, log, first, done) SELECT 'billing', '7/0/1', n, 1 FROM p WHERE "
          "n < 4500 OR n % 2 = 1",
          {});
  run_once(*db, at(9'000));
  CHECK(merge_inbox(*db) == 1 + 2'250);
  const auto log = inbox_status(*db).at(0);
  CHECK(log.rows == 1 + 2'250 + 1);
  CHECK(log.done == 4'500 + 2'250 + 1);
  CHECK(is_done(*db, at(4'499)));
  CHECK_FALSE(is_done(*db, at(4'500)));
}

TEST_CASE("forgetting takes one group's logs, by whole parts of their names") {
  const store shop{each_dialect()};
  const auto db = shop.db();
  for (const auto& each : {at(1), at(2), at(1, "7/1/1"), at(1, "71/0/1"), at(1, "8/0/1"),
                           inbox_record{"shipping", "7/0/1", message_offset{1}}})
    run_once(*db, each);
  merge_inbox(*db, -1min);
  CHECK(forget_done(*db, "billing", "8/0/1") == 1);
  CHECK(forget_done(*db, "billing", "7") == 3);
  CHECK(forget_done(*db, "billing") == 1);
  CHECK(inbox_status(*db).size() == 1);
  CHECK(run_once(*db, at(1)));
}

TEST_CASE("a second consumer of a message waits for the first, and does not commit") {
  const store shop{sql_dialect::postgresql};
  const auto first = shop.db(), second = shop.db();
  const auto second_waits = [&] {
    return comes_true(
        [&] { return shop.number("SELECT count(*) FROM pg_locks WHERE NOT granted"); });
  };
  std::future<bool> is_done_again;
  const auto again = [&] {
    is_done_again = std::async(std::launch::async, [&] { return run_once(*second, at(5)); });
    CHECK(second_waits());
  };
  run_once(*first, at(4));
  SECTION("while the first one works") { CHECK(run_once(*first, at(5), again)); }
  SECTION("while the record is merged into a range") {
    run_once(*first, at(5));
    // The merge's commit waits for a lock that this test holds.
    first->run_script(
        "CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM "
        "pg_advisory_xact_lock(1); RETURN NULL; END $$; CREATE TRIGGER stall AFTER "
        "DELETE ON waybill_inbox EXECUTE FUNCTION stall(); SELECT pg_advisory_lock(1)");
    auto merged = std::async(std::launch::async, [&] { return merge_inbox(*shop.db(), -1min); });
    CHECK(second_waits());
    again();
    CHECK(comes_true(
        [&] { return shop.number("SELECT count(*) FROM pg_locks WHERE NOT granted") == 2; }));
    first->run_script("SELECT pg_advisory_unlock(1)");
    CHECK(merged.get() == 1);
  }
  CHECK_FALSE(is_done_again.get());
}

TEST_CASE("the inbox refuses REPEATABLE READ, and the library does not use it") {
  const store shop{sql_dialect::postgresql};
  shop.db()->run_script("ALTER DATABASE " + shop.name +
                        " SET default_transaction_isolation = 'repeatable read'");
  const auto db = shop.db();
  CHECK_THROWS_WITH(db->run("INSERT INTO waybill_inbox (grp, log, first) VALUES ('g', 'l', 1)", {}),
                    Contains("begin the transaction with ISOLATION LEVEL READ COMMITTED"));
  CHECK(run_once(*db, at(1)));
  CHECK(run_once(*db, at(2)));
}

TEST_CASE("work that ends or spoils its transaction is not taken for done") {
  const store shop{each_dialect()};
  const auto db = shop.db();
  const auto is_refused = [&](const std::string& statements) {
    const auto work = [&] {
      db->run("INSERT INTO charges VALUES ('1')", {});
      (void)refusal_of([&] { db->run_script(statements); });
    };
    return refusal_of([&] { run_once(*db, at(1), work); }).code == ec::bad_argument;
  };
  CHECK(is_refused("ROLLBACK"));
  if (db->dialect() == sql_dialect::postgresql) {
    CHECK(is_refused("SELECT 1 / 0"));
  } else {
    CHECK(is_refused("COMMIT"));
    CHECK(is_refused("ROLLBACK; INSERT INTO charges VALUES ('2')"));
  }
  CHECK(shop.charges() == 0);
  CHECK(run_once(*db, at(1)));
}

TEST_CASE("slow SQLite transactions back to back leave other writers their turn") {
  const store shop{sql_dialect::sqlite};
  std::atomic<unsigned> rounds{0};
  const std::jthread busy{[&](const std::stop_token& stop) {
    for (const auto db = shop.db(); !stop.stop_requested();)
      in_transaction(*db, [&] {
        ++rounds;
        std::this_thread::sleep_for(60ms); // the work
      });
  }};
  const auto other = shop.db();
  for (std::uint64_t place = 0; place < 8; ++place) {
    REQUIRE(comes_true([&, before = rounds.load()] { return rounds > before; }));
    REQUIRE(run_once(*other, at(place)));
  }
}
