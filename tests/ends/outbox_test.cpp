// The outbox at work: order, bounds, rows that cannot go, and what a person decides.
#include "net/ends/inbox_table.hpp"
#include "net/ends/postgresql.hpp"
#include "tests/ends/outbox_support.hpp"

#include <catch2/catch.hpp>

#include <thread>

namespace waybill::outbox_test {
namespace {

ec code_of(const std::function<void()>& call) {
  try {
    call();
  } catch (const client_error& e) {
    return e.code();
  }
  return ec::none;
}

std::vector<outgoing_message> with_keys(const texts& bodies, std::size_t keys) {
  std::vector<outgoing_message> all;
  for (const auto& each : bodies)
    all.push_back({.key = "key-" + std::to_string(all.size() % keys), .body = each});
  return all;
}

bool is_in_order_per_key(const std::vector<browsed_message>& all) {
  std::map<std::string, int> last;
  return std::ranges::all_of(all, [&](const browsed_message& m) {
    auto& before = last.try_emplace(m.key, -1).first->second;
    return std::exchange(before, std::stoi(m.body)) < std::stoi(m.body);
  });
}

} // namespace

TEST_CASE("the sends of many threads share commits, and each arrives once, in order per key") {
  shop s{GENERATE(from_range(both)), 4};
  auto depot = connect();
  outbox till{depot, s.db, s.options()};
  {
    std::vector<std::jthread> threads;
    for (const auto& key : numbers(16))
      threads.emplace_back([&, key] {
        for (const auto& body : numbers(50))
          till.send(s.topic, {.key = key, .body = body});
      });
  }
  const auto state = till.flush(patience);
  CHECK(state.waiting == 0);
  CHECK(state.sent == 800);
  CHECK(status_of_outbox(*s.db()).sent == 800);
  CHECK(s.messages().size() == 800);
  CHECK(is_in_order_per_key(s.messages()));
  CHECK(s.alarms().empty());
}

TEST_CASE("delayed rows share no batch with others, and keep their place") {
  shop s{GENERATE(from_range(both))};
  s.db()->run("INSERT INTO waybill_outbox (topic, body, delay_ms, deliver_at) VALUES "
              "($1, '0', NULL, NULL), ($1, '1', NULL, 1), ($1, '2', 86400000, NULL), "
              "($1, '3', NULL, NULL), ($1, '4', NULL, 4000000000000)",
              {s.topic});
  s.drain();
  CHECK(s.arrived() == numbers(5));
  auto depot = connect();
  std::vector<std::uint32_t> sizes;
  for (const auto& each : s.messages())
    sizes.push_back(depot.trace(s.topic, 0, each.offset).messages);
  CHECK(sizes == std::vector<std::uint32_t>{2, 2, 1, 1, 1});
}

TEST_CASE("a backlog that is longer than the relay's memory goes past one for a missing topic") {
  shop s{GENERATE(from_range(both)), 3};
  const auto missing = s.topic + "-missing";
  const auto db = s.db();
  for (const auto& topic : {missing, s.topic})
    db->run("WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 20999) "
            "INSERT INTO waybill_outbox (topic, key, body) SELECT $1, CAST('key-' || i % 7 AS " +
                std::string{db->dialect() == sql_dialect::sqlite ? "BLOB), CAST(i AS TEXT)"
                                                                 : "BYTEA), i::text::bytea"} +
                " FROM n",
            {topic});
  auto depot = connect();
  auto options = s.options();
  options.late_after = 1ms;
  outbox till{depot, s.db, options};
  REQUIRE(comes_true([&] { return status_of_outbox(*db).sent == 21'000; }));
  CHECK(comes_true([&] {
    const auto alarms = till.state().alarms;
    return alarms.size() == 1 && alarms[0].detail.find(missing) != std::string::npos;
  }));
  CHECK(till.state().waiting == 21'000);
  const auto all = s.messages();
  CHECK(all.size() == 21'000);
  CHECK(is_in_order_per_key(all));
  depot.create_topic(missing, 1);
  CHECK(till.flush(patience).sent == 42'000);
}

TEST_CASE("a full outbox refuses, drops nothing, and goes on below its limit") {
  shop s{GENERATE(from_range(both)), 0};
  auto depot = connect();
  auto options = s.options();
  options.bytes_max = 1'000;
  outbox till{depot, s.db, options};
  const outgoing_message hundred{.body = std::string(98, 'x')};
  CHECK(code_of([&] { till.send_all(s.topic, std::vector(11, hundred)); }) == ec::limit_reached);
  for (int i = 0; i < 10; ++i)
    till.send(s.topic, hundred);
  CHECK(code_of([&] { till.send(s.topic, hundred); }) == ec::limit_reached);
  CHECK(code_of([&] { outbox{s.db, options}.send(s.topic, hundred); }) == ec::limit_reached);
  REQUIRE(comes_true([&] { return status_of_outbox(*s.db()).is_full; }));
  CHECK(code_of([&] { s.order(*s.db(), "refused"); }) == ec::limit_reached);
  depot.create_topic(s.topic, 1);
  REQUIRE(s.hears("-outbox-near-full"));
  CHECK(s.alarms() ==
        texts{"+outbox-near-full", "+outbox-full", "-outbox-full", "-outbox-near-full"});
  CHECK(comes_true([&] { return code_of([&] { till.send(s.topic, hundred); }) == ec::none; }));
  CHECK(comes_true([&] { return code_of([&] { s.order(*s.db(), "taken"); }) == ec::none; }));
  CHECK(till.flush(patience).sent == 12);
}

TEST_CASE("an outbox without a relay writes all of a call's messages or none") {
  shop s{"sqlite"};
  outbox till{s.db};
  std::vector<outgoing_message> two{{.body = "0"},
                                    {.body = "1", .deliver_at = wall_time{}, .delay = 1s}};
  CHECK(code_of([&] { till.send_all(s.topic, two); }) == ec::bad_argument);
  CHECK(code_of([&] { till.send("no name", {}); }) == ec::bad_name);
  CHECK(code_of([&] { outbox(s.db, {.lease = 0ms}); }) == ec::bad_argument);
  CHECK(till.send_all(s.topic, with_keys(numbers(2), 1)) == std::vector<std::int64_t>{1, 2});
  CHECK(till.flush(0ms).waiting == 2);
  CHECK(s.drain().sent == 2);
  CHECK(s.arrived() == numbers(2));
}

TEST_CASE("a transaction that stays open holds up no row, costs no reading, and keeps its order") {
  shop s{"postgresql"};
  auto depot = connect();
  std::atomic<std::int64_t> asked{0};
  outbox till{depot,
              watched(
                  s.db, [](const std::string&) {}, &asked),
              s.options()};
  const auto slow = s.db();
  slow->begin();
  put(*slow, s.topic, {.key = "slow", .body = "first"});
  for (int round = 1; round <= 10; ++round) {
    till.send_all(s.topic, with_keys(numbers(100), 5));
    REQUIRE(till.flush(patience).sent == 100u * round);
  }
  CHECK(asked < 1'200); // each row once, and the first ones again when the topic is open
  slow->commit();
  till.send(s.topic, {.key = "slow", .body = "second"});
  REQUIRE(till.flush(patience).sent == 1'002);
  const auto all = s.arrived();
  CHECK(texts{all.end() - 2, all.end()} == texts{"first", "second"});
}

TEST_CASE("the messages of two writers of one order arrive in the order of their commits") {
  shop s{GENERATE(from_range(both))};
  const auto* const asked = std::getenv("WAYBILL_OUTBOX_CHANGES");
  const int changes = asked ? std::stoi(asked) : 500;
  s.db()->run_script("INSERT INTO orders VALUES ('-1')");
  auto depot = connect();
  outbox till{depot, s.db, s.options()};
  const auto write = [&] {
    const auto db = s.db();
    for (int i = 0; i < changes / 2; ++i) {
      db->begin();
      put(*db, s.topic, {.body = "rolled back"});
      db->rollback();
      in_transaction(*db, [&] {
        const auto rows =
            db->run("UPDATE orders SET text = CAST(text AS INT) + 1 RETURNING text", {});
        put(*db, s.topic, {.key = "order", .body = sql_bytes(rows[0][0])});
      });
      till.wake();
    }
  };
  auto other = std::async(std::launch::async, write);
  write();
  other.get();
  till.flush(patience);
  CHECK(s.arrived() == numbers(changes / 2 * 2));
}

TEST_CASE("one message that is too large is held, and holds back its key alone") {
  shop s{GENERATE(from_range(both))};
  auto all = with_keys(numbers(1'000), 1'000);
  all[617].body = std::string((16 << 20) + 1, 'x');
  all.push_back({.key = all[617].key, .body = "1000"});
  auto depot = connect();
  outbox till{depot, s.db, s.options()};
  const auto ids = till.send_all(s.topic, all);
  REQUIRE(s.hears("+outbox-held"));
  till.send(s.topic, {.key = "another", .body = "1001"});
  REQUIRE(comes_true([&] { return till.state().sent == 1'000; }));
  const auto db = s.db();
  const auto rows = list_outbox(*db);
  REQUIRE(rows.size() == 2);
  CHECK(rows[0].id == ids[617]);
  CHECK_THAT(rows[0].held.value_or(""), Catch::Contains("message_too_large"));
  CHECK((!rows[1].held && !rows[1].is_under_way));
  CHECK(comes_true([&] {
    return std::ranges::any_of(depot.alarms().raised, [&](const alarm_info& each) {
      return each.name == "outbox-held" &&
             each.detail.find(s.topic + "' with key 'key-617") != std::string::npos;
    });
  }));
  CHECK(code_of([&] { resend_outbox_rows(*db, {{ids[617], ids[1'000]}}); }) == ec::bad_argument);
  CHECK(code_of([&] { drop_outbox_rows(*db, {{ids[617], ids[0]}}); }) == ec::not_found);
  CHECK(list_outbox(*db, {.only_held = true}).size() == 1);
  drop_outbox_rows(*db, {{ids[617]}});
  CHECK(till.flush(patience).sent == 1'001);
  CHECK(s.hears("-outbox-held"));
  CHECK(s.arrived().size() == 1'001);
  CHECK(s.arrived().back() == "1000");
}

TEST_CASE("rows that other programs wrote wrongly are found by halving, and go once mended") {
  shop s{GENERATE(from_range(both))};
  const auto ids = outbox{s.db}.send_all(s.topic, with_keys(numbers(40), 40));
  const auto db = s.db();
  db->run("UPDATE waybill_outbox SET headers = '{broken' WHERE id = $1", {ids[7]});
  db->run("UPDATE waybill_outbox SET topic = 'no name' WHERE id = $1", {ids[8]});
  db->run("UPDATE waybill_outbox SET part = 5 WHERE id = $1", {ids[9]});
  db->run("UPDATE waybill_outbox SET deliver_at = 1, delay_ms = 1 WHERE id = $1", {ids[30]});
  auto depot = connect();
  outbox till{depot, s.db, s.options()};
  const auto state = till.flush(patience);
  CHECK(state.sent == 36);
  CHECK(state.held == 4);
  CHECK(!show_outbox_row(*db, ids[7]).message);
  db->run("UPDATE waybill_outbox SET headers = '{}', topic = $1, part = NULL, deliver_at = NULL",
          {s.topic});
  CHECK(show_outbox_row(*db, ids[7]).message->body == "7");
  resend_outbox_rows(*db, {{ids[7], ids[8], ids[9], ids[30]}});
  CHECK(till.flush(patience).sent == 40);
  CHECK(s.arrived().size() == 40);
}

TEST_CASE("a row that cannot be read is held, and the others go", "[unreadable]") {
  shop s{"postgresql"};
  const auto ascii = s.name + "_ascii";
  s.db()->run_script("CREATE DATABASE " + ascii +
                     " TEMPLATE template0 ENCODING 'SQL_ASCII' LOCALE 'C'");
  s.db = postgresql{the_server().connection(ascii)};
  const auto ids = outbox{s.db}.send_all(s.topic, with_keys(numbers(4), 4));
  const auto db = s.db();
  db->run("UPDATE waybill_outbox SET headers = chr(228) WHERE id = $1", {ids[0]});
  db->run("UPDATE waybill_outbox SET topic = chr(228) WHERE id = $1", {ids[1]});
  db->run("UPDATE waybill_outbox SET body = repeat('x', 20000000)::bytea WHERE id = $1", {ids[2]});
  auto depot = connect();
  outbox till{depot, s.db, s.options()};
  CHECK(till.flush(patience).held == 3);
  CHECK(s.arrived() == texts{"3"});
  CHECK_THAT(list_outbox(*db).at(2).held.value_or(""), Catch::Contains("no node takes"));
}

TEST_CASE("a row with an id that no relay reads is refused", "[unreadable]") {
  shop s{GENERATE(from_range(both))};
  const std::string forced =
      s.db()->dialect() == sql_dialect::sqlite ? "" : "OVERRIDING SYSTEM VALUE";
  CHECK_THROWS_AS(s.db()->run_script("INSERT INTO waybill_outbox (id, topic, body) " + forced +
                                     " VALUES (0, 'a', '')"),
                  sql_error);
}

TEST_CASE("a person can drop a row that the relay has read, but none that it has noted") {
  shop s{GENERATE(from_range(both))};
  const std::string step = GENERATE(as<std::string>{}, "read", "noted");
  const auto ids = outbox{s.db}.send_all(s.topic, with_keys(numbers(2), 1));
  auto depot = connect();
  gate stop{step};
  outbox till{depot, stop.before(s.db), s.options()};
  REQUIRE(stop.is_reached());
  const auto code = code_of([&] { drop_outbox_rows(*s.db(), {{ids[1]}}); });
  stop.open();
  CHECK(code == (step == "read" ? ec::none : ec::under_way));
  CHECK(till.flush(patience).held == 0);
  CHECK(s.arrived() == numbers(step == "read" ? 1 : 2));
}

TEST_CASE("every byte arrives as it was put, also through a pooler in transaction mode") {
  const std::string way = GENERATE(as<std::string>{}, "sqlite", "postgresql", "pooler");
  shop s{way};
  std::optional<ends_test::pooler> pooler;
  if (way == "pooler")
    s.db = postgresql{pooler.emplace(the_server()).connection(s.name)};
  const std::string odd{"a\0b'\"\\x00\\\xff\xc3\n$1", 15};
  const headers twice{{"name", odd}, {"name", "'); DROP TABLE orders; --"}, {"", ""}};
  auto depot = connect();
  outbox till{depot, s.db, s.options()};
  for (const auto& key : {odd, std::string(5'000, '\xfe') + odd, std::string{}}) {
    outgoing_message m{.key = key, .headers = twice, .body = odd, .time_to_live = 1h};
    m.headers.emplace_back("waybill-uid", "of the input");
    const auto db = s.db();
    in_transaction(*db, [&] { put(*db, s.topic, m); });
    till.send(s.topic, m);
    REQUIRE(till.flush(patience).waiting == 0);
    const auto all = s.messages();
    for (auto got : {all.at(all.size() - 2), all.back()}) {
      CHECK(got.key == key);
      CHECK(got.body == odd);
      CHECK(got.expires == got.published + 1h);
      CHECK(got.headers.back().first == "waybill-uid");
      CHECK(got.headers.back().second.size() == 32);
      got.headers.pop_back();
      CHECK(got.headers == twice);
    }
  }
  CHECK(s.messages().size() == 6);
}

TEST_CASE("the relay merges the records that other programs insert into the inbox") {
  shop s{"sqlite"};
  const auto db = s.db();
  for (std::uint64_t place = 0; place < 3; ++place)
    run_once(*db, {"billing", "1/0/1", {place}});
  auto depot = connect();
  auto options = s.options();
  options.merge_after = 10ms;
  const outbox till{depot, s.db, options};
  CHECK(comes_true([&] { return inbox_status(*db).at(0).rows == 1; }));
  CHECK(inbox_status(*db).at(0).done == 3);
}

} // namespace waybill::outbox_test
