// Why a group is stuck: the first reason that fits, with whom, since when and what to type.
#include "actors/rules/delivery/diagnosis.hpp"
#include "delivery_bench.hpp"

namespace waybill::bench {

namespace {

constexpr wall_time noon{1'767'268'800'000ms};

/// A group with a consumer that flows, and nothing before it.
group_facts flowing() {
  group_facts f;
  f.topic = "orders";
  f.partition = 2;
  f.now = noon;
  f.state.group = "billing";
  f.state.policy = plain_policy();
  f.state.consumers = 1;
  f.consumers = {{.name = "crm-7", .settled = noon - 1s}};
  return f;
}

void waits(group_facts& f, std::uint64_t ready, milliseconds age = 1h) {
  f.state.ready = ready;
  f.state.oldest = noon - age;
  f.first = at(1'041);
}

consumer_view holder(const std::string& name, std::uint64_t held, milliseconds age) {
  return {
      .name = name, .held = held, .first = at(1'041), .since = noon - age, .until = noon + 2min};
}

bool says(const finding& f, const std::string& words) {
  INFO(f.says);
  return f.says.find(words) != std::string::npos;
}

} // namespace

TEST_CASE("nothing is stuck where all is settled, or on its way", "[diagnosis]") {
  auto f = flowing();
  CHECK(diagnose(f).why == finding::cause::nothing);
  CHECK(diagnose(f).command.empty());
  waits(f, 100, 2s);
  f.state.leased = 3;
  CHECK(diagnose(f).why == finding::cause::nothing);
  f.state.dead_held = 12;
  CHECK(diagnose(f).command == "waybill dlq list orders --group billing");
  f.topic = "-odd";
  CHECK(diagnose(f).command == "waybill dlq list --group=billing -- -odd");
}

TEST_CASE("without a leader, or replicas that commit, nothing else matters", "[diagnosis]") {
  const auto nobody = diagnose_leaderless("orders", 2, "node 3 is starting it");
  CHECK(nobody.why == finding::cause::no_leader);
  CHECK(says(nobody, "node 3 is starting it."));
  auto f = flowing();
  f.consumers.clear();
  f.state.consumers = 0;
  waits(f, 5);
  f.waits_for = "orders/2 has confirmed nothing: it waits for node 3";
  const auto found = diagnose(f);
  CHECK(found.why == finding::cause::waits_for_replicas);
  CHECK(says(found, "it waits for node 3."));
  CHECK(found.command == "waybill cluster status");
}

TEST_CASE("messages that nobody consumes want a consumer", "[diagnosis]") {
  auto f = flowing();
  f.consumers.clear();
  f.state.consumers = 0;
  CHECK(diagnose(f).why == finding::cause::nothing); // there are none
  waits(f, 5);
  const auto found = diagnose(f);
  CHECK(found.why == finding::cause::no_consumer);
  CHECK(found.messages == 5);
  CHECK(says(found, "5 messages wait, the oldest since 2026-01-01T11:00:00.000Z"));
  CHECK(says(found, "start its consumers"));
  CHECK(found.command == "waybill browse orders"); // which takes none of them
}

TEST_CASE("consumers that hold messages and settle none are told by name", "[diagnosis]") {
  auto f = flowing();
  waits(f, 90);
  f.consumers.push_back(holder("crm-8", 40, 5min));
  f.consumers.push_back(holder("crm-9", 1, 1s)); // it has just got it
  const auto found = diagnose(f);
  CHECK(found.why == finding::cause::consumers_hold);
  CHECK(found.messages == 40);
  CHECK(found.first == at(1'041));
  CHECK(found.since == noon - 5min);
  CHECK(says(found, "crm-8 has held 40 messages since 2026-01-01T11:55:00.000Z"));
  CHECK(says(found, "the first at 2026-01-01T12:02:00.000Z"));
  CHECK(found.command == "waybill trace orders/2/1041");
  SECTION("not those who have settled something since") {
    f.consumers[1].settled = noon - 1min;
    CHECK(diagnose(f).why == finding::cause::slow);
  }
  SECTION("but those who answer nothing, too") {
    f.consumers = {{.name = "crm-1", .is_silent = true}};
    CHECK(says(diagnose(f), "crm-1 has not responded since one of its leases expired."));
  }
  SECTION("ten of them at the most") {
    f.consumers.assign(12, holder("crm", 1, 5min));
    CHECK(diagnose(f).consumers.size() == 10);
    CHECK(diagnose(f).messages == 12);
    CHECK(says(diagnose(f), "The same applies to 2 others."));
  }
}

TEST_CASE("failures with one reason are found, whatever numbers it has in it", "[diagnosis]") {
  std::map<message_offset, attempts_state> attempts;
  for (std::uint64_t i = 0; i < 5; ++i) {
    auto& each = attempts[at(i)];
    each.failed = 3;
    each.why = failed_because::nack;
    each.reason = i == 0 ? "no such customer" : "timeout calling 10.0.0." + std::to_string(i * 7);
    each.not_before = noon + 1min;
  }
  attempts[at(9)].started = 1; // it is out, and has not failed
  auto f = flowing();
  f.failures = failures_by_reason(attempts);
  REQUIRE(f.failures.size() == 2);
  CHECK(f.failures[0].messages == 4);
  CHECK(f.failures[0].first == at(1));
  f.state.delayed = 5;
  const auto found = diagnose(f);
  CHECK(found.why == finding::cause::fails);
  CHECK(says(found, "4 messages failed with \"timeout calling 10.0.0.7\""));
  CHECK(says(found, "orders/2/1, has failed 3 times out of 3"));
  CHECK(found.command == "waybill trace orders/2/1");
  SECTION("and are not what holds up many others") {
    waits(f, 10'000);
    CHECK(diagnose(f).why == finding::cause::slow);
  }
}

TEST_CASE("what waits behind its key, or for its time, is told so", "[diagnosis]") {
  auto f = flowing();
  waits(f, 7);
  f.state.behind = 7;
  CHECK(diagnose(f).why == finding::cause::behind_key);
  CHECK(diagnose(f).command == "waybill trace orders/2/1041");
  f = flowing();
  f.state.delayed = 3;
  f.next_delayed = at(17);
  f.delayed_until = noon + 8h;
  CHECK(diagnose(f).why == finding::cause::waits_for_time);
  CHECK(says(diagnose(f), "orders/2/17, is due at 2026-01-01T20:00:00.000Z"));
}

TEST_CASE("a limit that holds the group back is named, and else its pace counts", "[diagnosis]") {
  auto f = flowing();
  waits(f, 6'000);
  f.pace = pace_watch::pace{20, 120};
  CHECK(diagnose(f).why == finding::cause::slow);
  CHECK(says(diagnose(f), "the backlog will be cleared at 2026-01-01T12:01:00.000Z"));
  f.pace = pace_watch::pace{120, 20};
  CHECK(says(diagnose(f), "more consumers are needed"));
  f.passed = {"delivery.settled-ranges-max"};
  CHECK(diagnose(f).why == finding::cause::held_back);
  CHECK(says(diagnose(f), "delivery.settled-ranges-max is exceeded"));
}

TEST_CASE("an open transaction is no delay, and a young one is no cause", "[diagnosis]") {
  auto f = flowing();
  waits(f, 100);
  f.state.undecided = 5;
  f.first_undecided = at(1'036);
  f.undecided_since = noon - 1min;
  SECTION("in an ordered group") {
    f.state.behind = 100;
    CHECK(diagnose(f).why == finding::cause::waits_for_transaction);
    f.state.delayed = 1; // a retry may be what blocks the key
    CHECK(diagnose(f).why == finding::cause::behind_key);
  }
  SECTION("in a Kafka group") {
    f.state.policy.kind = group_kind::offsets;
    f.state.consumers = 0;
    f.fetch_stops_at = f.first_undecided;
    CHECK(diagnose(f).why == finding::cause::waits_for_transaction);
    CHECK(diagnose(f).first == at(1'036));
    f.undecided_since = noon - 1s;
    CHECK(diagnose(f).why == finding::cause::no_consumer);
    f.state.consumers = 1;
    f.state.oldest = f.undecided_since;
    CHECK(diagnose(f).why == finding::cause::nothing);
    f.first = f.fetch_stops_at = at(7);
    CHECK(diagnose(f).why == finding::cause::waits_for_time);
  }
}

TEST_CASE("Kafka's members that commit nothing are not called slow", "[diagnosis]") {
  auto f = flowing();
  f.state.policy.kind = group_kind::offsets;
  waits(f, 100);
  f.pace = pace_watch::pace{20, 0};
  CHECK(diagnose(f).why == finding::cause::slow);
  CHECK_FALSE(says(diagnose(f), "more consumers"));
  f.without_settling = 1min;
  CHECK(diagnose(f).why == finding::cause::consumers_hold);
  CHECK(says(diagnose(f), "committed nothing since 2026-01-01T11:59:00.000Z"));
}

TEST_CASE("a pace is told from looks that lie apart, and not from old ones", "[diagnosis]") {
  pace_watch pace;
  CHECK_FALSE(pace.at(0, 0, 10s));
  pace.look(100, 50, 10s);
  CHECK_FALSE(pace.at(110, 50, 11s));
  const auto found = pace.at(200, 150, 20s);
  REQUIRE(found);
  CHECK(found->settled == Approx(10));
  CHECK(found->coming == Approx(20));
  pace.look(200, 150, 20s);
  pace.look(210, 150, 21s); // too soon after the last one
  CHECK(pace.at(220, 150, 22s)->settled == Approx(10));
  CHECK_FALSE(pace.at(220, 150, 10min));
}

TEST_CASE("the rules tell who has what in hand, since when and until when", "[diagnosis]") {
  depot d;
  d.create("g");
  d.publish(10);
  d.join(ann, "g", 4);
  d.turn();
  const auto began = d.now.wall;
  d.pass(5s);
  CHECK(d.ack(ann, {range(0, 1)}).lost.empty());
  d.rules.worked(ann, d.now.wall);
  d.turn();
  const auto all = d.rules.consumers_of("g", d.now);
  REQUIRE(all.size() == 1);
  CHECK(all[0].name == "consumer-1");
  CHECK(all[0].held == 4);
  CHECK(all[0].first == at(1));
  CHECK(all[0].since == began);
  CHECK(all[0].until == began + 30s);
  CHECK(all[0].settled == d.now.wall);
  CHECK(d.nack(ann, 1).lost.empty());
  d.commit();
  CHECK(d.rules.next_delayed("g", d.now) == std::pair{at(1), d.now.wall + 1s});
  CHECK(d.rules.passed_limits("g").empty());
  CHECK(d.rules.attempts_of("g")->size() == 1);
}

} // namespace waybill::bench
