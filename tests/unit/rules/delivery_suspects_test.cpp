// Suspects, and consumers that settle nothing before they have several messages.
#include "delivery_bench.hpp"

using namespace waybill;
using namespace waybill::bench;

namespace {

/// Two consumers have vanished with the first `count` messages, and Ann has joined.
void make_suspects(depot& d, const group_policy& policy, std::uint64_t count) {
  d.create("g", policy);
  d.publish(count);
  for (int death = 0; death < 2; ++death) {
    d.join(bob);
    REQUIRE(offsets_of(d.turn()) == ranges{range(0, count)});
    d.rules.leave(bob, leaving::vanished, d.now);
    d.commit();
    d.pass(1min);
  }
  d.join(ann);
}

} // namespace

TEST_CASE("a consumer that acknowledges in tens gets all suspects within seconds", "[delivery]") {
  auto policy = plain_policy();
  policy.attempts_max = GENERATE(3u, 16u);
  policy.ordered = GENERATE(false, true);
  depot d;
  make_suspects(d, policy, 100);
  const auto began = d.now.steady;
  ranges unacked;
  for (int round = 0; round < 100 && d.view().counts.acked != 100; ++round) {
    const auto orders = d.turn();
    for (const auto& each : orders) {
      unacked.push_back(just(each.offset));
      if (unacked.size() == 10)
        d.ack(ann, std::exchange(unacked, {}));
    }
    if (const auto due = d.rules.next_tick(); orders.empty() && due)
      d.pass(*due - d.now.steady);
  }
  CHECK(d.view().counts.acked == 100);
  CHECK(d.now.steady - began <= 10s);
}

TEST_CASE("a consumer that is busy with other messages gets no second suspect", "[delivery]") {
  auto policy = plain_policy();
  policy.lease = 1h;
  depot d;
  make_suspects(d, policy, 5);
  REQUIRE(offsets_of(d.turn()) == ranges{range(0, 1)});
  for (int second = 1; second < 30; ++second) {
    d.rules.worked(ann, d.now.wall);
    d.pass(1s);
    REQUIRE(d.turn().empty());
  }
  d.rules.worked(ann, d.now.wall);
  d.pass(1s); // by now it has put the first one aside
  CHECK(offsets_of(d.turn()) == ranges{range(1, 2)});
}

TEST_CASE("no suspect loses its last attempt beside another", "[delivery]") {
  depot d;
  make_suspects(d, plain_policy(), 2);
  REQUIRE(offsets_of(d.turn()) == ranges{range(0, 1)});
  d.pass(2s);
  REQUIRE(offsets_of(d.turn()) == ranges{range(1, 2)});
  d.rules.leave(ann, leaving::vanished, d.now);
  d.join(bob);
  CHECK(d.turn() == std::vector<delivery_order>{{bob, at(0), 3}});
  d.pass(20s);
  CHECK(d.turn().empty());
  d.ack(bob, {range(0, 1)});
  CHECK(d.turn() == std::vector<delivery_order>{{bob, at(1), 3}});
  d.rules.leave(bob, leaving::vanished, d.now);
  d.commit();
  CHECK(d.view().counts.acked == 1);
  CHECK(d.snapshot().groups.at(0).dead_letters.contains(at(1)));
  CHECK(balances(d.view()));
}
