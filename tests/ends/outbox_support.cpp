// What the tests of the outbox share.
#include "tests/ends/outbox_support.hpp"

#include "net/ends/postgresql.hpp"
#include "net/ends/sqlite.hpp"
#include "net/ends/tables.hpp"

#include <algorithm>
#include <filesystem>

namespace waybill::outbox_test {

namespace {

/// Tells the steps by the relay's statements.
class watched_session final : public session {
public:
  watched_session(std::unique_ptr<session> real, std::function<void(const std::string&)> at,
                  std::atomic<std::int64_t>* asked)
      : real_{std::move(real)}, at_{std::move(at)}, asked_{asked} {}

  sql_rows run(const std::string& text, const std::vector<sql_value>& values) override {
    if (std::exchange(has_loaded_, false))
      at_("sent");
    if (text.starts_with("DELETE FROM waybill_outbox WHERE")) {
      at_("confirmed");
      at_commit_.emplace_back("deleting", "deleted");
    }
    if (text.starts_with("INSERT INTO waybill_outbox_batch") && !sql_bytes(values[3]).empty())
      at_commit_.emplace_back("noting", "noted");
    if (text.starts_with("UPDATE waybill_outbox SET held"))
      at_commit_.emplace_back("holding", "held");
    if (text.starts_with("SELECT log, number"))
      at_("leased");
    auto rows = real_->run(text, values);
    if (text.starts_with("SELECT id, substr(topic")) {
      if (asked_)
        *asked_ += sql_number(values[1]) - sql_number(values[0]);
      if (!rows.empty())
        at_("read");
    }
    has_loaded_ = text.starts_with("SELECT id, topic, uid");
    if (has_loaded_)
      at_("loaded");
    return rows;
  }

  void commit() override {
    const auto steps = std::exchange(at_commit_, {});
    for (const auto& [before, after] : steps)
      at_(before);
    real_->commit();
    for (const auto& [before, after] : steps)
      at_(after);
  }

  void begin() override { real_->begin(); }
  void run_script(const std::string& statements) override { real_->run_script(statements); }
  void rollback() noexcept override { real_->rollback(); }
  [[nodiscard]] sql_dialect dialect() const noexcept override { return real_->dialect(); }
  [[nodiscard]] std::string name() const override { return real_->name(); }
  [[nodiscard]] std::string home() override { return real_->home(); }

private:
  std::unique_ptr<session> real_;
  std::function<void(const std::string&)> at_;
  std::atomic<std::int64_t>* asked_;
  std::vector<std::pair<std::string, std::string>> at_commit_;
  bool has_loaded_ = false;
};

int shops = 0;

} // namespace

ends_test::node& the_node() {
  static ends_test::node one;
  return one;
}

ends_test::postgresql_server& the_server() {
  // No test cuts the machine's power, so what the server has written is safe without a sync.
  static ends_test::postgresql_server one{
      {"synchronous_commit=off", "wal_writer_delay=10s", "bgwriter_delay=10s", "fsync=off"}};
  return one;
}

client connect() {
  return client{the_node().address(), {.log = [](const std::string&) {}}};
}

texts numbers(int count) {
  texts all;
  for (int i = 0; i < count; ++i)
    all.push_back(std::to_string(i));
  return all;
}

shop::shop(const std::string& kind, std::uint32_t partitions)
    : topic{"orders-" + std::to_string(++shops)}, is_file_{kind == "sqlite"} {
  name = is_file_ ? folder_ / "shop.db" : the_server().make_database();
  db = is_file_ ? database{sqlite{name}} : database{postgresql{the_server().connection(name)}};
  const auto first = db();
  first->run_script("CREATE TABLE orders (text TEXT)");
  make_tables(*first);
  if (partitions > 0)
    connect().create_topic(topic, partitions);
}

outbox_options shop::options() {
  return {.look_every = 5ms,
          .alarm =
              [this](const outbox_alarm& each) {
                const std::lock_guard lock{mutex_};
                alarms_.push_back((each.raised ? '+' : '-') + each.name);
              },
          .log = [](const std::string&) {}};
}

texts shop::alarms() const {
  const std::lock_guard lock{mutex_};
  return alarms_;
}

bool shop::hears(const std::string& word) const {
  return comes_true([&] { return std::ranges::count(alarms(), word) > 0; });
}

void shop::order(session& in, const std::string& text,
                 const std::function<void()>& before_commit) const {
  // Not the session's own commit, which always syncs.
  in.run_script(is_file_ ? "BEGIN IMMEDIATE" : "BEGIN");
  in.run("INSERT INTO orders VALUES ($1)", {text});
  put(in, topic, {.key = "key", .body = text});
  if (before_commit)
    before_commit();
  in.run_script("COMMIT");
}

texts shop::orders() const {
  texts all;
  for (const auto& row : db()->run("SELECT text FROM orders", {}))
    all.push_back(sql_bytes(row[0]));
  return all;
}

std::vector<browsed_message> shop::messages() const {
  std::vector<browsed_message> all;
  connect().browse(topic, {}, [&](const browsed_message& m) {
    all.push_back(m);
    return true;
  });
  return all;
}

texts shop::arrived() const {
  texts all;
  for (auto& each : messages())
    all.push_back(std::move(each.body));
  return all;
}

void shop::end_lease() const { db()->run("UPDATE waybill_relay SET holder = ''", {}); }

outbox_state shop::drain() {
  auto depot = connect();
  return outbox{depot, db, options()}.flush(patience);
}

database shop::copy() {
  if (!is_file_)
    return postgresql{the_server().connection(copy_ = the_server().make_database(name))};
  std::filesystem::copy_file(name, copy_ = folder_ / "copy.db");
  return sqlite{copy_};
}

void shop::put_copy_back() {
  if (is_file_)
    return std::filesystem::rename(copy_, name);
  const auto server = postgresql{the_server().connection("postgres")}();
  server->run_script("DROP DATABASE " + name);
  server->run_script("ALTER DATABASE " + copy_ + " RENAME TO " + name);
}

database watched(database db, std::function<void(const std::string&)> at,
                 std::atomic<std::int64_t>* asked) {
  return [=] { return std::make_unique<watched_session>(db(), at, asked); };
}

database gate::before(database db) {
  return watched(std::move(db), [this](const std::string& step) {
    if (step == step_ && !is_reached_.exchange(true))
      opened_.get_future().wait_for(patience);
  });
}

} // namespace waybill::outbox_test
