// `consume_once` through kills, power cuts, locks and lost connections.
#include "tests/ends/forgetful_disk.hpp"
#include "tests/ends/inbox_support.hpp"

#include <csignal>
#include <future>

using namespace waybill;
using namespace waybill::ends_test;
using namespace std::literals;

namespace {

enum class moment : std::uint8_t { delivered, recorded, worked, committed };
using moment_hook = std::function<void(moment)>;

/// Tells of each step of the transactions that begin with a record.
class watched_session final : public session {
public:
  watched_session(std::unique_ptr<session> real, moment_hook hook)
      : real_{std::move(real)}, hook_{std::move(hook)} {}
  void begin() override {
    has_record_ = false;
    real_->begin();
  }
  sql_rows begin_with(const std::string& text, const std::vector<sql_value>& values) override {
    has_record_ = true;
    tell(moment::delivered);
    auto rows = real_->begin_with(text, values);
    tell(moment::recorded);
    return rows;
  }
  void commit() override {
    tell(moment::worked);
    real_->commit();
    tell(moment::committed);
  }
  sql_rows run(const std::string& text, const std::vector<sql_value>& values) override {
    return real_->run(text, values);
  }
  void run_script(const std::string& text) override { real_->run_script(text); }
  void rollback() noexcept override { real_->rollback(); }
  [[nodiscard]] sql_dialect dialect() const noexcept override { return real_->dialect(); }
  [[nodiscard]] std::string name() const override { return real_->name(); }
  [[nodiscard]] std::string home() override { return real_->home(); }

private:
  void tell(moment now) {
    if (has_record_)
      hook_(now);
  }
  std::unique_ptr<session> real_;
  moment_hook hook_;
  bool has_record_ = false;
};

database watched(const database& real, const moment_hook& hook) {
  return [=] { return std::make_unique<watched_session>(real(), hook); };
}

void charge_and_send(const message& m, any_step& step) {
  charge(m, step);
  step.send("payments", {.body = m.body()});
}

/// Does a message's work as a program in another language would, which does not sync.
void work_without_sync(const orders& topic, session& own) {
  auto depot = topic.connect();
  auto from = depot.subscribe(topic.name, "billing");
  const auto m = from.next(30s).value();
  own.run_script("BEGIN");
  own.run("INSERT INTO waybill_inbox (grp, log, first) VALUES ('billing', $1, $2)",
          {m.log(), static_cast<std::int64_t>(m.place().value)});
  own.run("INSERT INTO charges VALUES ($1)", {m.body()});
  own.run_script("COMMIT");
  from.give_back(m);
}

/// Drains the topic, where the first transaction must be tried again and no attempt fail.
void is_tried_again(const orders& topic, const database& db, const once_handler& work) {
  once_counts counts;
  auto options = quick();
  options.counts = &counts;
  std::uint32_t attempt = 0;
  const auto counted = [&](const message& m, any_step& step) {
    attempt = m.attempt();
    work(m, step);
  };
  CHECK(topic.drain(db, counted, options) == 1);
  CHECK(counts.tried_again == 1);
  CHECK(attempt == 1);
}

} // namespace

TEST_CASE("a consumer is killed at each step: the work is done once, and acknowledged") {
  const store shop{each_dialect()};
  // Four moments of each of two messages; the second one's come after the first one's ack was sent.
  // The last kill comes when both acks are committed.
  for (int last = 1; last <= 9; ++last) {
    CAPTURE(last);
    orders topic;
    topic.published = 2 * last;
    topic.publish(2);
    REQUIRE(is_killed_in([&] {
      int steps = 0;
      const auto step_or_die = [&](moment) {
        if (++steps == last)
          ::raise(SIGKILL);
      };
      topic.drain(watched(shop.db, step_or_die), charge_and_send);
      step_or_die({});
    }));
    topic.drain(shop.db, charge_and_send);
    CHECK(topic.group().acked == 2);
    CHECK(shop.has_each_once(2 * last));
    CHECK(shop.number("SELECT count(*) FROM waybill_outbox") == 2 * last);
  }
}

TEST_CASE("the power fails at each sync of SQLite: no ack is without its work") {
  forgetful_disk disk;
  const store shop{sql_dialect::sqlite};
  const sqlite careless{shop.name, [](sqlite3* db) {
                          sqlite3_exec(db, "PRAGMA synchronous = NORMAL", nullptr, nullptr,
                                       nullptr);
                        }};
  orders topic;
  unsigned failed_calls = 0;
  for (std::uint64_t syncs = 0; syncs <= 5; ++syncs) {
    CAPTURE(syncs);
    topic.publish(3);
    {
      const auto keeps_the_wal = shop.db(); // the last connection to close would sync
      check_tables(*keeps_the_wal);
      disk.switch_off_after(syncs);
      const auto why = refusal_of([&] { topic.drain(careless); });
      CHECK((why.code == ec::none || why.code == ec::storage_failed));
      failed_calls += why.code == ec::storage_failed ? 1 : 0;
      disk.switch_off();
    }
    disk.restart(shop.name);
    CHECK(static_cast<std::int64_t>(topic.group().acked) <= shop.charges());
    topic.drain(careless);
    CHECK(shop.has_each_once(topic.published));
  }
  CHECK(failed_calls >= 3);
}

TEST_CASE("PostgreSQL with synchronous_commit off crashes: no ack is without its work") {
  const store shop{sql_dialect::postgresql};
  orders topic;
  topic.publish(3);
  CHECK(topic.drain(shop.db) == 3);
  shared_server().crash();
  shared_server().start();
  CHECK(shop.has_each_once(3));
}

TEST_CASE("a repeat is acknowledged only when another writer's record is on the disk") {
  const auto dialect = each_dialect();
  forgetful_disk disk;
  const store shop{dialect};
  orders topic;
  topic.publish(1);
  {
    const auto own = shop.db();
    if (dialect == sql_dialect::sqlite)
      own->run_script("PRAGMA synchronous = NORMAL");
    work_without_sync(topic, *own);
    CHECK(topic.drain(shop.db) == 1);
    disk.switch_off();
  }
  if (dialect == sql_dialect::sqlite) {
    disk.restart(shop.name);
  } else {
    shared_server().crash();
    shared_server().start();
  }
  CHECK(shop.has_each_once(1));
}

TEST_CASE("a commit of unknown outcome is found by its record, or done again") {
  const store shop{each_dialect()};
  const auto cut_at = GENERATE(moment::worked, moment::committed);
  orders topic;
  topic.publish(1);
  bool is_cut = false;
  const auto cut_once = [&](moment now) {
    if (now == cut_at && !std::exchange(is_cut, true))
      throw sql_error{sql_error::kind::again, failure{ec::unreachable, "the line was cut"}};
  };
  is_tried_again(topic, watched(shop.db, cut_once), charge);
  CHECK(shop.has_each_once(1));
}

TEST_CASE("PostgreSQL ends the connection during COMMIT, or during the work") {
  const store shop{sql_dialect::postgresql};
  const std::string when = GENERATE("DEFERRED", "IMMEDIATE");
  shop.db()->run_script(
      "CREATE SEQUENCE tries; CREATE FUNCTION cut() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
      "IF "
      "nextval('tries') = 1 THEN PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(30); END "
      "IF; RETURN NULL; END $$; CREATE CONSTRAINT TRIGGER cut AFTER INSERT ON charges DEFERRABLE "
      "INITIALLY " +
      when + " FOR EACH ROW EXECUTE FUNCTION cut()");
  orders topic;
  topic.publish(1);
  // The work tries on after the error: that must not reach the server outside the transaction.
  is_tried_again(topic, shop.db, [](const message&, any_step& step) {
    auto& tx = postgresql::handle_of(step.sql());
    try {
      tx.exec("INSERT INTO charges VALUES ('1')");
    } catch (const pqxx::failure&) {
      tx.exec("INSERT INTO charges VALUES ('1')");
    }
  });
  CHECK(shop.has_each_once(1));
}

TEST_CASE("a handler's own call to libpqxx has a deadline, also after a call of the session") {
  const store shop{sql_dialect::postgresql};
  const postgresql db{shared_server().connection(shop.name), {.work_timeout = 1s}};
  orders topic;
  topic.publish(1);
  bool is_first = true;
  is_tried_again(topic, db, [&](const message& m, any_step& step) {
    auto& tx = postgresql::handle_of(step.sql());
    charge(m, step);
    if (std::exchange(is_first, false))
      tx.exec("SELECT pg_sleep(1000)");
  });
  CHECK(shop.has_each_once(1));
}

TEST_CASE("a full SQLite file costs no attempt, though the handler throws its own exception") {
  const store shop{sql_dialect::sqlite};
  orders topic;
  topic.publish(1);
  bool has_room = false;
  auto options = quick();
  options.log = [&](const std::string& line) {
    has_room |= line.ends_with("messages are waiting for it");
  };
  std::uint32_t attempt = 0;
  const auto work = [&](const message& m, any_step& step) {
    attempt = m.attempt();
    step.sql().run_script(has_room ? "PRAGMA max_page_count = 1000" : "PRAGMA max_page_count = 1");
    if (sqlite3_exec(sqlite::handle_of(step.sql()), "INSERT INTO charges VALUES (zeroblob(99999))",
                     nullptr, nullptr, nullptr) != SQLITE_OK)
      throw std::runtime_error{"the charge failed"};
  };
  CHECK(topic.drain(shop.db, work, options) == 1);
  CHECK(attempt == 1);
  CHECK(shop.charges() == 1);
}

TEST_CASE("a deadlock is tried again") {
  const store shop{sql_dialect::postgresql};
  const auto rival = shop.db();
  rival->run_script("BEGIN; SET deadlock_timeout = '1h'; SELECT pg_advisory_xact_lock(2)");
  std::future<void> rival_done;
  orders topic;
  topic.publish(1);
  is_tried_again(topic, shop.db, [&](const message& m, any_step& step) {
    auto& tx = postgresql::handle_of(step.sql());
    tx.exec("SET LOCAL deadlock_timeout = '10ms'; SELECT pg_advisory_xact_lock(1)");
    if (!rival_done.valid()) {
      rival_done = std::async(std::launch::async, [&] {
        rival->run_script("SELECT pg_advisory_xact_lock(1); COMMIT");
      });
      (void)comes_true(
          [&] { return shop.number("SELECT count(*) FROM pg_locks WHERE NOT granted"); });
    }
    tx.exec("SELECT pg_advisory_xact_lock(2)");
    charge(m, step);
  });
  CHECK(shop.has_each_once(1));
}

TEST_CASE("a locked SQLite file is tried three times, and then the message comes again") {
  const store shop{sql_dialect::sqlite};
  const sqlite impatient{shop.name, [](sqlite3* db) { sqlite3_busy_timeout(db, 1); }};
  const auto rival = shop.db();
  rival->begin();
  const int refused = GENERATE(2, 3);
  int tries = 0;
  const auto unlock = [&](moment now) {
    if (now == moment::delivered && ++tries > refused)
      rival->rollback();
  };
  orders topic;
  topic.publish(1);
  std::uint32_t attempt = 0;
  const auto work = [&](const message& m, any_step& step) {
    attempt = m.attempt();
    charge(m, step);
  };
  topic.drain(watched(impatient, unlock), work);
  CHECK(attempt == (refused == 3 ? 2 : 1));
  CHECK(shop.has_each_once(1));
}

TEST_CASE("while the database is away, messages wait and lose no attempt") {
  const store shop{sql_dialect::postgresql};
  orders topic;
  topic.publish(1);
  int tries = 0;
  const auto away_for_long = [&](moment now) {
    if (now == moment::delivered && ++tries == 1)
      shared_server().crash();
  };
  int waits = 0;
  auto options = quick();
  options.log = [&](const std::string& line) {
    if (line.ends_with("messages are waiting for it") &&
        ++waits == 7) // more than the group's attempts
      shared_server().start();
  };
  std::uint32_t attempt = 0;
  const auto work = [&](const message& m, any_step& step) {
    attempt = m.attempt();
    charge(m, step);
  };
  CHECK(topic.drain(watched(shop.db, away_for_long), work, options) == 1);
  CHECK(attempt == 1);
  CHECK(shop.has_each_once(1));
}

TEST_CASE("a database that takes no records ends the call, and costs the message no attempt") {
  const store shop{each_dialect()};
  shop.db()->run_script("DROP TABLE waybill_inbox");
  orders topic;
  topic.publish(1);
  CHECK_THROWS_WITH(topic.drain(shop.db), Catch::Contains("waybill_inbox"));
  auto depot = topic.connect();
  CHECK(depot.subscribe(topic.name, "billing").next(30s).value().attempt() == 1);
}
