// A consumer's database and topic, for the tests of the tables and the inbox.
#pragma once

#include "net/ends/inbox.hpp"
#include "net/ends/postgresql.hpp"
#include "net/ends/sqlite.hpp"
#include "net/ends/tables.hpp"
#include "tests/ends/support.hpp"

#include <catch2/catch.hpp>
#include <thread>

namespace waybill::ends_test {

inline node& shared_node() {
  static node one;
  return one;
}

/// By default it confirms commits that it has not written, and writes them as late as it can.
inline postgresql_server& shared_server() {
  static postgresql_server one{{"synchronous_commit=off", "wal_writer_delay=10s", "fsync=off"}};
  return one;
}

/// Runs the test once for each database.
inline sql_dialect each_dialect() { return GENERATE(sql_dialect::sqlite, sql_dialect::postgresql); }

inline void ignore_line(const std::string&) {}

/// The code and the sentence of what `call` throws.
inline failure refusal_of(const std::function<void()>& call) {
  try {
    call();
  } catch (const client_error& e) {
    return {e.code(), e.what()};
  }
  return {ec::none, "nothing was thrown"};
}

/// A new database without tables.
struct empty_store {
  explicit empty_store(sql_dialect dialect) {
    name = dialect == sql_dialect::sqlite ? place / "shop.db" : shared_server().make_database();
    db = dialect == sql_dialect::sqlite ? database{sqlite{name}}
                                        : database{postgresql{shared_server().connection(name)}};
  }
  [[nodiscard]] std::int64_t number(const std::string& statement) const {
    return number_in(db, statement);
  }
  folder place;
  std::string name;
  database db;
};

/// With Waybill's tables and `charges`, which has no unique key: a second charge would show.
struct store : empty_store {
  explicit store(sql_dialect dialect) : empty_store{dialect} {
    const auto one = db();
    one->run_script("CREATE TABLE charges (no TEXT)");
    make_tables(*one);
  }
  [[nodiscard]] std::int64_t charges() const { return number("SELECT count(*) FROM charges"); }
  [[nodiscard]] bool has_each_once(std::int64_t count) const {
    return charges() == count && number("SELECT count(DISTINCT no) FROM charges") == count;
  }
};

using once_handler = std::function<void(const message&, any_step&)>;

inline void charge(const message& m, any_step& step) {
  step.sql().run("INSERT INTO charges (no) VALUES ($1)", {m.body()});
}

inline once_options quick(std::uint32_t together = 1) {
  return {.together = together, .try_interval = milliseconds{5}, .log = ignore_line};
}

/// A new topic with the group `billing`. It keeps no client, so a test may fork.
struct orders {
  explicit orders(const node& at = shared_node()) : address{at.address()} {
    static unsigned made = 0;
    name = "orders-" + std::to_string(++made);
    create();
  }
  [[nodiscard]] client connect() const { return client{address, {.log = ignore_line}}; }

  void create() const {
    auto depot = connect();
    depot.create_topic(name, 1, {.keep = std::chrono::hours{1}});
    policy_change policy;
    policy.delay = milliseconds{1};
    policy.attempts_max = 5;
    depot.set_group(name, "billing", policy);
  }

  /// The bodies are the next numbers, from 1.
  void publish(unsigned count, const headers& with = {}) {
    auto depot = connect();
    auto to = depot.producer(name, {.linger = milliseconds{1'000}});
    for (unsigned i = 0; i < count; ++i)
      to.send_async({.headers = with, .body = std::to_string(++published)}, [](auto, auto) {});
    to.flush();
  }

  [[nodiscard]] group_partition_info group(client& depot) const {
    return depot.list_groups(name).at(0).partitions.at(0);
  }
  [[nodiscard]] group_partition_info group() const {
    auto depot = connect();
    return group(depot);
  }

  /// Calls `consume` with a client that stops when the group has settled everything.
  std::uint64_t drain_by(const std::function<std::uint64_t(client&)>& consume) const {
    auto depot = connect();
    const std::jthread watcher{[&](const std::stop_token& stop) {
      const auto is_over = [&] {
        const auto now = group(depot);
        return stop.stop_requested() || now.ready + now.leased + now.delayed == 0;
      };
      (void)comes_true(is_over, milliseconds{600'000});
      depot.stop();
    }};
    return consume(depot);
  }

  std::uint64_t drain(const database& db, const once_handler& work = charge,
                      const once_options& options = quick()) const {
    return drain_by(
        [&](client& depot) { return consume_once(depot, name, "billing", db, work, options); });
  }

  void seek_to_start() const { connect().seek_group(name, "billing", 0, {}); }

  std::string address, name;
  unsigned published = 0;
};

} // namespace waybill::ends_test
