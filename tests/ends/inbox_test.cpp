// `consume_once` against a node: what is worked on, and what is recognised. The long form of the
// seek: WAYBILL_INBOX_MESSAGES=1000000 inbox_test 'after a seek*'
#include "tests/ends/inbox_support.hpp"

#include <cstdlib>
#include <filesystem>
#include <map>
#include <mutex>

using namespace waybill;
using namespace waybill::ends_test;
using namespace std::literals;

namespace {

void must_not_run(const message& m, any_step&) { throw never_again{"worked on " + m.id()}; }

void copy_folder(const std::string& from, const std::string& to) {
  std::filesystem::remove_all(to);
  std::filesystem::copy(from, to, std::filesystem::copy_options::recursive);
}

} // namespace

TEST_CASE("work, record and output commit together through the driver's own handle") {
  const store shop{each_dialect()};
  orders topic;
  topic.publish(3);
  const auto finish = [](const message& m, const any_step& step) {
    step.send("payments", {.body = m.body()});
    if (m.body() == "2" && m.attempt() == 1)
      throw std::runtime_error{"the card was declined"};
  };
  const auto in_sqlite = [&](const message& m, auto& step) {
    const auto statement = "INSERT INTO charges VALUES (" + m.body() + ")";
    sqlite3_exec(step.tx(), statement.c_str(), nullptr, nullptr, nullptr);
    finish(m, step);
  };
  const auto in_postgresql = [&](const message& m, auto& step) {
    step.tx().exec_params("INSERT INTO charges VALUES ($1)", m.body());
    finish(m, step);
  };
  const auto acknowledged = topic.drain_by([&](client& depot) {
    if (const auto* file = shop.db.target<sqlite>())
      return consume_once(depot, topic.name, "billing", *file, in_sqlite);
    return consume_once(depot, topic.name, "billing", *shop.db.target<postgresql>(), in_postgresql);
  });
  CHECK(acknowledged == 3);
  CHECK(shop.has_each_once(3));
  CHECK(shop.number("SELECT count(*) FROM waybill_outbox") == 3);
}

TEST_CASE("never_again and not_worked_on roll back, and count as in consume") {
  const store shop{each_dialect()};
  orders topic;
  topic.publish(3);
  std::vector<std::uint32_t> attempts;
  const auto work = [&](const message& m, any_step& step) {
    charge(m, step);
    if (m.body() == "1")
      throw never_again{"no such card"};
    if (m.body() == "2" && attempts.emplace_back(m.attempt()) > 0 && attempts.size() == 1)
      throw not_worked_on{"later"};
  };
  once_counts counts;
  CHECK(topic.drain(shop.db, work, {.counts = &counts}) == 2);
  CHECK(counts.failed == 1);
  CHECK(attempts == std::vector<std::uint32_t>{1, 1});
  CHECK(topic.group().dead == 1);
  CHECK(shop.has_each_once(2));
}

TEST_CASE(
    "of 64 together the 30th throws: 63 are done and acknowledged, and one is to come again") {
  const store shop{each_dialect()};
  orders topic;
  auto depot = topic.connect();
  policy_change late;
  late.delay = late.delay_max = 1h;
  depot.set_group(topic.name, "billing", late);
  topic.publish(64);
  const auto outside = shop.db();
  const auto records = [](session& db) {
    return sql_number(db.run("SELECT count(*) FROM waybill_inbox", {})[0][0]);
  };
  std::int64_t most_together = 0;
  const auto work = [&](const message& m, any_step& step) {
    most_together = std::max(most_together, records(step.sql()) - records(*outside));
    charge(m, step);
    if (m.body() == "30")
      throw std::runtime_error{"the card was declined"};
  };
  auto options = quick(64);
  options.consume.messages_max = 64;
  CHECK(consume_once(depot, topic.name, "billing", shop.db, work, options) == 63);
  CHECK(most_together > 1);
  CHECK(comes_true([&] { return topic.group(depot).delayed == 1; }));
  CHECK(shop.has_each_once(63));
  CHECK(records(*outside) == 63);
  CHECK(shop.number("SELECT count(*) FROM charges WHERE no = '30'") == 0);
}

TEST_CASE("a key of the work's own tables fails its message alone, at once or at the commit") {
  const store shop{sql_dialect::postgresql};
  const std::string when = GENERATE("", "DEFERRABLE INITIALLY DEFERRED");
  const bool is_swallowed = GENERATE(false, true);
  shop.db()->run_script("ALTER TABLE charges ADD UNIQUE (no) " + when +
                        "; INSERT INTO charges VALUES ('3')");
  orders topic;
  topic.publish(8);
  const auto work = [&](const message& m, any_step& step) {
    if (is_swallowed)
      (void)refusal_of([&] { charge(m, step); });
    else
      charge(m, step);
  };
  CHECK(topic.drain(shop.db, work, quick(8)) == 7);
  CHECK(topic.group().dead == 1);
  CHECK(shop.has_each_once(8));
  CHECK(shop.number("SELECT count(*) FROM waybill_inbox WHERE first = 2") == 0);
}

TEST_CASE("after a seek to the beginning no handler runs, though all records are merged") {
  const store shop{each_dialect()};
  const char* long_form = std::getenv("WAYBILL_INBOX_MESSAGES");
  const auto count = long_form ? static_cast<unsigned>(std::stoul(long_form)) : 3'000;
  orders topic;
  topic.publish(count);
  once_counts counts;
  auto options = quick(500);
  options.consume.threads = 2;
  options.counts = &counts;
  CHECK(topic.drain(shop.db, charge, options) == count);
  CHECK(merge_inbox(*shop.db(), -1min) == 1);
  topic.seek_to_start();
  CHECK(topic.drain(shop.db, must_not_run, options) == count);
  CHECK(counts.done == count);
  CHECK(counts.repeats == count);
  CHECK(shop.has_each_once(count));
}

TEST_CASE("a consumer's database is put back, and the group sent back: what is missing is done") {
  const auto dialect = each_dialect();
  store shop{dialect};
  orders topic;
  topic.publish(5);
  topic.drain(shop.db);
  database backup = sqlite{shop.place / "backup.db"};
  if (dialect == sql_dialect::sqlite)
    shop.db()->run("VACUUM INTO $1", {shop.place / "backup.db"});
  else
    backup = postgresql{shared_server().connection(shared_server().make_database(shop.name))};
  topic.publish(4);
  topic.drain(shop.db);
  shop.db = backup;
  REQUIRE(shop.charges() == 5);
  topic.seek_to_start();
  CHECK(topic.drain(shop.db, charge, quick(9)) == 9);
  CHECK(shop.has_each_once(9));
}

TEST_CASE("offsets that are given out again are other messages") {
  const store shop{each_dialect()};
  node own;
  orders topic{own};
  const auto work_on = [&](unsigned count) {
    topic.publish(count);
    CHECK(topic.drain(shop.db) == count);
  };
  own.stop();
  copy_folder(own.data_directory(), shop.place / "backup");
  own.start();
  work_on(3);
  own.stop(); // the log loses its end, as under a forced leader
  copy_folder(shop.place / "backup", own.data_directory());
  own.start();
  work_on(3);
  topic.connect().delete_topic(topic.name);
  topic.create();
  work_on(3);
  CHECK(shop.number("SELECT max(first) FROM waybill_inbox") == 2);
  CHECK(shop.has_each_once(9));
}

TEST_CASE("a redriven dead letter is acknowledged if its work was done, and else done once") {
  const store shop{each_dialect()};
  const bool goes_elsewhere = GENERATE(false, true);
  orders topic, other;
  topic.publish(2);
  std::map<std::string, std::string> ids;
  topic.drain_by([&](client& depot) {
    return depot.consume(topic.name, "billing", [&](const message& m) {
      const auto db = shop.db();
      ids[m.body()] = record_of("billing", m).id();
      if (m.body() == "1")
        run_once(*db, record_of("billing", m),
                 [&] { db->run("INSERT INTO charges VALUES ('1')", {}); });
      throw never_again{"gave up"};
    });
  });
  const std::vector<message_offset> both{{0}, {1}};
  if (goes_elsewhere)
    topic.connect().transfer_dead_letters(topic.name, "billing", 0, both, other.name);
  else
    topic.connect().redrive_dead_letters(topic.name, "billing", 0, both);
  std::map<std::string, std::string> worked_on;
  headers copied;
  const auto work = [&](const message& m, any_step& step) {
    worked_on[m.body()] = step.id();
    copied = m.headers();
    charge(m, step);
  };
  auto& target = goes_elsewhere ? other : topic;
  CHECK(target.drain(shop.db, work) == 2);
  CHECK(worked_on == std::map<std::string, std::string>{{"2", ids["2"]}});
  CHECK(shop.has_each_once(2));

  INFO("an output with the copied headers of its redriven input is a message of its own");
  REQUIRE_FALSE(copied.empty());
  target.published = 2;
  target.publish(1, copied);
  CHECK(target.drain(shop.db) == 1);
  CHECK(shop.has_each_once(3));
}

TEST_CASE("a message and its own redrive that come together are worked on once") {
  const store shop{each_dialect()};
  orders topic;
  topic.publish(1);
  topic.drain(shop.db, must_not_run);
  const message_offset first{0};
  topic.connect().redrive_dead_letters(topic.name, "billing", 0, {&first, 1});
  topic.publish(1);
  topic.seek_to_start();
  once_counts counts;
  auto options = quick(8);
  options.counts = &counts;
  CHECK(topic.drain(shop.db, charge, options) == 3);
  CHECK(counts.repeats == 1);
  CHECK(counts.failed == 0);
  CHECK(shop.has_each_once(2));
}

TEST_CASE("holes in the inbox and an outbox without a relay reach the log and the alarm desk") {
  const store shop{sql_dialect::sqlite};
  shop.db()->run_script(
      "INSERT INTO waybill_inbox (grp, log, first, done) VALUES ('g', 'l', 1, 1), "
      "('g', 'l', 3, 1); UPDATE waybill_relay SET leased_until = 0");
  orders topic;
  topic.publish(1);
  std::mutex mutex;
  std::string lines;
  const once_options options{.merge_after = 20ms, .ranges_max = 1, .log = [&](const auto& line) {
                               const std::lock_guard lock{mutex};
                               lines += line + '\n';
                             }};
  auto depot = topic.connect();
  const auto stands = [&](const std::string& name) {
    return std::ranges::count(depot.alarms().raised, name, &alarm_info::name) == 1;
  };
  std::jthread consuming{[&] {
    const auto work = [](const message&, any_step& step) { step.send("payments", {}); };
    consume_once(depot, topic.name, "billing", shop.db, work, options);
  }};
  CHECK(comes_true([&] { return stands("inbox-holes") && stands("outbox-without-relay"); }));
  forget_done(*shop.db(), "g");
  CHECK(comes_true([&] { return !stands("inbox-holes"); }));
  depot.stop();
  consuming.join();
  CHECK_THAT(lines, Catch::Contains("inbox-holes: ") &&
                        Catch::Contains("inbox-holes has cleared") &&
                        Catch::Contains("outbox-without-relay: "));
}

TEST_CASE("the inbox works through pgbouncer in transaction mode") {
  const store shop{sql_dialect::postgresql};
  const pooler pool{shared_server()};
  const database pooled = postgresql{pool.connection(shop.name)};
  { // two connections in the pool, so that a session's transactions change between them
    const auto one = pooled(), two = pooled();
    in_transaction(*one, [&] { two->run("SELECT 1", {}); });
  }
  orders topic;
  topic.publish(20);
  const auto work = [](const message& m, any_step& step) {
    charge(m, step);
    step.send("payments", {.body = m.body()});
  };
  CHECK(topic.drain(pooled, work) == 20);
  topic.seek_to_start();
  CHECK(topic.drain(pooled, must_not_run) == 20);
  CHECK(shop.has_each_once(20));
  CHECK(shop.number("SELECT count(*) FROM waybill_outbox") == 20);
}

TEST_CASE("consume_once refuses options that cannot work") {
  const store shop{sql_dialect::sqlite};
  const orders topic;
  for (const auto& bad : {quick(0), quick(1'001), once_options{.tries = 0}})
    CHECK(refusal_of([&] { topic.drain(shop.db, charge, bad); }).code == ec::bad_argument);
}
