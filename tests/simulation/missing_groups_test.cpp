// A leader keeps settled messages while its partition may lack a group, whatever else happens.
#include "actors/rules/delivery/offset_reading.hpp"
#include "transaction_cluster.hpp"

#include <catch2/catch.hpp>

namespace waybill::simulation {
namespace {

using namespace std::chrono_literals;

constexpr milliseconds grace = 1s;
constexpr message_offset second_message{1};

/// What the leader learns of its node and of the topic's other partition.
struct surroundings {
  milliseconds unreachable_from = milliseconds::max();
  bool is_coordinator_up = true;
  parent_response sibling{.is_complete = true};
};

class sibling_leader final : growth_host, public transaction_leader {
public:
  sibling_leader(transaction_cluster& cluster, simulated_partition& of, const surroundings& around)
      : transaction_leader{cluster, of, this}, around_{around} {}

private:
  void ask_parent(std::uint32_t /*parent*/, const parent_request& /*request*/,
                  host_answer<parent_response> then) override {
    soon([this, then](const moment& now) { then(around_.sibling, now); });
  }
  [[nodiscard]] milliseconds unreachable_at(milliseconds now) const override {
    return now >= around_.unreachable_from ? now : milliseconds::min();
  }
  void born() override {}
  void raise_counts(const count_history& /*counts*/) override {}
  [[nodiscard]] bool is_up() const override { return around_.is_coordinator_up; }

  const surroundings& around_;
};

/// The first of two partitions, with three unsettled messages and all groups.
struct keeping_story {
  keeping_story() {
    cluster.bounds.partitions.retention_interval = 1h;
    input.layout.counts = {2};
    cluster.make_leader = [this](simulated_partition& of) {
      return std::make_shared<sibling_leader>(cluster, of, around);
    };
    cluster.start(batch_with(3));
    cluster.pass(2 * grace);
    REQUIRE_FALSE(is_keeping());
  }

  [[nodiscard]] const groups_state& groups() const { return input.follower.groups(); }
  [[nodiscard]] bool is_keeping() const { return groups().kept_from().has_value(); }
  void begin_outage() {
    around.unreachable_from = cluster.now().steady;
    input.leader->served().set_layout(input.layout, cluster.now()); // any event gives it a turn
  }
  void end_outage() { around.unreachable_from = milliseconds::max(); }
  void settle_all() {
    input.leader->start_reader();
    cluster.pass_until([this] { return first_unread(groups()) == input.follower.next_offset(); },
                       "the messages are not settled");
  }

  history_outcome outcome;
  surroundings around;
  transaction_cluster cluster{{.broadcast_grace = grace}, {1, world::telling::nothing}, outcome};
  simulated_partition& input = cluster.at(input_partition);
};

} // namespace

TEST_CASE("deleting records does not release the later ones that are kept for a missing group") {
  keeping_story s;
  s.begin_outage();
  if (GENERATE(false, true)) // or the entry that begins keeping is not committed yet
    s.cluster.pass(grace);
  s.input.leader->served()
      .fetches(s.cluster.now())
      .discard(second_message, {}, [](const auto& done) { REQUIRE(done); });
  s.settle_all();
  CHECK(log_start_of(s.groups()) == second_message);
}

TEST_CASE("a purge without groups does not end the keeping that has just begun") {
  keeping_story s;
  auto& served = s.input.leader->served();
  served.groups(s.cluster.now()).discard(lease_group, {}, [](const auto& done) { REQUIRE(done); });
  s.cluster.pass(grace);
  s.begin_outage();
  served.groups(s.cluster.now())
      .purge({.group = {}, .before = s.input.follower.next_offset()},
             [](const auto& done) { REQUIRE(done); });
  s.cluster.pass(grace);
  REQUIRE(log_start_of(s.groups()) == s.input.follower.next_offset());
  CHECK(s.is_keeping());
}

TEST_CASE("keeping begins again while the entry that ends it is not committed") {
  keeping_story s;
  s.begin_outage();
  s.cluster.pass(grace);
  s.end_outage();
  const auto retention_entries = [&s] {
    return std::ranges::count(s.input.log, entry_kind::retention, &entry::kind);
  };
  s.cluster.pass_until([&] { return retention_entries() == 2; }, "keeping does not end");
  REQUIRE(s.is_keeping());
  s.begin_outage();
  REQUIRE(retention_entries() == 3); // so it precedes any settlement
  s.settle_all();
  CHECK(log_start_of(s.groups()) == message_offset{});
}

TEST_CASE("a minimum retention takes over the history that keeping for a group has left out") {
  keeping_story s;
  s.cluster.bounds.partitions.retention_interval = 100ms;
  const auto set = [&s](const retention_settings& settings) {
    s.input.leader->served().retention(s.cluster.now()).set(settings);
    s.cluster.pass(grace / 2);
  };
  set({.history = 1h});
  s.input.leader->served()
      .groups(s.cluster.now())
      .seek(lease_group, {.where = seek_target::kind::offset, .offset = second_message},
            [](const auto& done) { REQUIRE(done); });
  s.input.leader->start_reader();
  s.cluster.pass(grace);
  s.begin_outage();
  s.cluster.pass(grace);
  REQUIRE(s.groups().owed_or_promised() == std::vector<offset_range>{{{}, second_message}});
  set({.keep = 1h, .history = 1h});
  s.end_outage();
  s.cluster.pass(60 * grace);
  CHECK(s.groups().owed_or_promised() ==
        std::vector<offset_range>{{{}, s.input.follower.next_offset()}});
}

TEST_CASE("the wait for a Kafka group does not run out while its coordinator lacks its records") {
  keeping_story s;
  group_policy of_kafka;
  of_kafka.kind = group_kind::offsets;
  s.around.sibling.groups = {{"late", of_kafka}};
  auto& retention = s.input.leader->served().retention(s.cluster.now());
  if (GENERATE(false, true))
    s.around.is_coordinator_up = false;
  else
    retention.set({.is_in_doubt = true});
  s.begin_outage();
  s.end_outage();
  s.settle_all();
  s.cluster.pass(60 * grace);
  CHECK(log_start_of(s.groups()) == message_offset{});

  s.around.is_coordinator_up = true;
  s.input.leader->served().retention(s.cluster.now()).set({});
  s.cluster.pass(60 * grace);
  CHECK_FALSE(s.is_keeping());
}

} // namespace waybill::simulation
