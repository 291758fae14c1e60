// The pace of the relay's rules, in virtual time, on a database that is slow.
#include "net/ends/relay_rules.hpp"

#include <catch2/catch.hpp>

namespace waybill::relaying {
namespace {

constexpr instant row_at = std::chrono::seconds{10};

/// An outbox with one row from `row_at` on, and a broker that notes when it is first needed.
class slow_database final : public tables_port, public broker_port {
public:
  struct durations {
    milliseconds commit, read;
  };
  explicit slow_database(durations takes) : takes_{takes} {}

  relay_row read_relay() override {
    now += takes_.read;
    return {.lease = lease_};
  }
  std::optional<claim> write(const changes& what) override {
    now += takes_.commit;
    lease_ = {what.term, lease_.leased_until + milliseconds{1}};
    return lease_;
  }
  std::vector<note> read_notes() override { return {}; }
  row_id highest_id(row_id known) override { return now >= row_at ? 1 : known; }
  head_page read_heads(id_range range, std::size_t /*most*/) override {
    return {{{.id = 1, .topic = "orders"}}, range.last};
  }
  std::vector<std::string> open_writers() override { return {}; }
  tally_page count(row_id /*after*/) override { return {}; }

  void open(ticket /*opening*/, const std::string& /*topic*/,
            const std::string& /*name*/) override {
    is_opened = true;
  }
  void send(const sent_batch& /*batch*/, const std::vector<row_id>& /*ids*/) override {}
  void close(ticket /*opening*/) override {}

  instant now{1};
  bool is_opened = false;

private:
  durations takes_;
  claim lease_;
};

} // namespace

TEST_CASE("keeping its lease on a slow database leaves a relay time for the rows") {
  const milliseconds lease{GENERATE(30, 100, 300, 5'000)};
  const milliseconds commit{GENERATE(1, 5, 20, 100, 500)};
  const milliseconds read{GENERATE(0, 20, 40, 300)};
  CAPTURE(lease.count(), commit.count(), read.count());
  slow_database db{{.commit = commit, .read = read}};
  relay_rules rules{{.holder = "relay", .lease = lease}, db, db};
  while (!db.is_opened && db.now < row_at + std::chrono::seconds{5}) {
    const auto next = rules.step(db.now);
    db.now = std::max(next, db.now + instant{10});
  }
  CHECK(db.is_opened);
}

} // namespace waybill::relaying
