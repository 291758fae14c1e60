// The plain connections to SQLite and PostgreSQL.
#include "tests/ends/bench/plain.hpp"

#include "net/ends/postgresql.hpp"
#include "net/ends/sqlite.hpp"
#include "net/ends/tables.hpp"

namespace waybill::ends_bench {

namespace {

constexpr const char* outbox_statement =
    "INSERT INTO waybill_outbox (topic, key, body) VALUES ($1, $2, $3)";
constexpr const char* inbox_statement =
    "INSERT INTO waybill_inbox (grp, log, first) VALUES ('bench', '1234567890123456789/0/1', $1)";

class plain_sqlite final : public plain_connection {
public:
  explicit plain_sqlite(const std::string& file) {
    sqlite3* opened = nullptr;
    const int outcome = sqlite3_open(file.c_str(), &opened);
    db_.reset(opened);
    expect(outcome, SQLITE_OK);
    sqlite3_busy_timeout(db_.get(), 60'000);
    execute("PRAGMA synchronous = FULL");
    begin_ = prepare("BEGIN IMMEDIATE");
    commit_ = prepare("COMMIT");
    order_ = prepare(order_statement);
    outbox_ = prepare(outbox_statement);
    inbox_ = prepare(inbox_statement);
  }
  void begin() override { run(begin_); }
  void commit() override { run(commit_); }
  void insert_order(std::int64_t number) override {
    sqlite3_bind_int64(order_.get(), 1, number);
    run(order_);
  }
  void insert_outbox_row(const std::string& topic, const outgoing_message& m) override {
    sqlite3_bind_text(outbox_.get(), 1, topic.c_str(), -1, SQLITE_STATIC);
    sqlite3_bind_blob64(outbox_.get(), 2, m.key.data(), m.key.size(), SQLITE_STATIC);
    sqlite3_bind_blob64(outbox_.get(), 3, m.body.data(), m.body.size(), SQLITE_STATIC);
    run(outbox_);
  }
  void insert_inbox_row(std::int64_t place) override {
    sqlite3_bind_int64(inbox_.get(), 1, place);
    run(inbox_);
  }
  void put(const std::string& topic, const outgoing_message& m) override {
    waybill::put(db_.get(), topic, m);
  }
  void clear() override {
    execute("DELETE FROM orders; DELETE FROM waybill_outbox; DELETE FROM waybill_inbox");
  }

private:
  using statement = std::shared_ptr<sqlite3_stmt>;

  void expect(int outcome, int wanted) const {
    if (outcome != wanted)
      throw std::runtime_error{std::string{"SQLite: "} + sqlite3_errmsg(db_.get())};
  }
  void execute(const char* text) const {
    expect(sqlite3_exec(db_.get(), text, nullptr, nullptr, nullptr), SQLITE_OK);
  }
  [[nodiscard]] statement prepare(const char* text) const {
    sqlite3_stmt* made = nullptr;
    expect(sqlite3_prepare_v2(db_.get(), text, -1, &made, nullptr), SQLITE_OK);
    return {made, sqlite3_finalize};
  }
  void run(const statement& prepared) const {
    expect(sqlite3_step(prepared.get()), SQLITE_DONE);
    sqlite3_reset(prepared.get());
  }

  std::unique_ptr<sqlite3, int (*)(sqlite3*)> db_{nullptr, sqlite3_close};
  statement begin_, commit_, order_, outbox_, inbox_;
};

class plain_postgresql final : public plain_connection {
public:
  explicit plain_postgresql(const std::string& connection) : db_{connection} {
    db_.prepare("bench_order", order_statement);
    db_.prepare("bench_outbox", outbox_statement);
    db_.prepare("bench_inbox", inbox_statement);
  }
  void begin() override { tx_.emplace(db_); }
  void commit() override {
    tx_->commit();
    tx_.reset();
  }
  void insert_order(std::int64_t number) override { tx_->exec_prepared("bench_order", number); }
  void insert_outbox_row(const std::string& topic, const outgoing_message& m) override {
    tx_->exec_prepared("bench_outbox", topic, pqxx::binarystring{m.key},
                       pqxx::binarystring{m.body});
  }
  void insert_inbox_row(std::int64_t place) override { tx_->exec_prepared("bench_inbox", place); }
  void put(const std::string& topic, const outgoing_message& m) override {
    waybill::put(*tx_, topic, m);
  }
  void clear() override {
    pqxx::nontransaction{db_}.exec("TRUNCATE orders, waybill_outbox, waybill_inbox");
  }

private:
  pqxx::connection db_;
  std::optional<pqxx::work> tx_;
};

database with_tables(database db) {
  const auto opened = db();
  make_tables(*opened);
  opened->run_script("CREATE TABLE orders (order_no BIGINT PRIMARY KEY, cents BIGINT NOT NULL)");
  return db;
}

} // namespace

subject sqlite_subject(const std::string& file) {
  return {"sqlite", with_tables(sqlite{file}), std::make_unique<plain_sqlite>(file)};
}

subject postgresql_subject(const std::string& connection) {
  return {"postgresql", with_tables(postgresql{connection}),
          std::make_unique<plain_postgresql>(connection)};
}

} // namespace waybill::ends_bench
