// Consumers that say nothing after a lease of theirs ran out: they get nothing until they do, and
// others get what they would have had. And which of them people are told of.
#include "actors/rules/alarms/silence_watch.hpp"
#include "delivery_bench.hpp"

namespace waybill::bench {
namespace {

constexpr std::uint64_t red = 11, blue = 22;

/// Ann and Bob, with room for two messages each, and both hold two.
depot two_consumers(bool ordered = false) {
  depot d;
  auto policy = plain_policy();
  policy.ordered = ordered;
  d.create("g", policy);
  d.join(ann, "g", 2);
  d.join(bob, "g", 2);
  return d;
}

} // namespace

TEST_CASE("who let a lease run out and says nothing gets nothing more", "[delivery][silence]") {
  auto d = two_consumers();
  d.publish(4);
  REQUIRE(offsets_of(d.turn(), ann).size() == 1);
  d.hung = {ann};
  CHECK(d.ack(bob, {range(0, 4)}).lost.size() == 1); // those that Ann has
  d.pass(30s);
  CHECK(d.rules.fill_of("g")->silent == std::vector{silent_consumer{"consumer-1", d.now.steady}});
  d.publish(10);
  for (int i = 0; i < 6; ++i) {
    for (const auto& each : d.turn()) {
      CHECK(each.consumer == bob);
      CHECK(d.ack(bob, {just(each.offset)}).lost.empty());
    }
    d.pass(1s);
  }
  d.commit();
  CHECK(d.view().counts.acked.count == 14);
}

TEST_CASE("whatever a silent consumer says, it gets messages again", "[delivery][silence]") {
  depot d;
  d.create("g");
  d.join(ann);
  d.publish(1);
  REQUIRE(d.turn().size() == 1);
  d.hung = {ann};
  d.pass(30s);
  d.publish(1);
  REQUIRE(d.turn().empty());
  SECTION("an ack that comes too late") { CHECK(d.ack(ann, {range(0, 1)}).lost.size() == 1); }
  SECTION("a failure that comes too late") { CHECK(d.nack(ann, 0).lost.size() == 1); }
  SECTION("that it works on") {
    CHECK(d.rules.extend(ann, ranges{range(0, 1)}, 0ms, d.now).lost.size() == 1);
  }
  SECTION("that it gives back what it has not") {
    CHECK(d.rules.give_back(ann, ranges{range(0, 1)}).lost.size() == 1);
  }
  SECTION("nothing of any message") { CHECK(d.rules.extend(ann, {}, 0ms, d.now).lost.empty()); }
  SECTION("that it joins") { d.join(ann); }
  CHECK(offsets_of(d.turn()) == ranges{range(1, 2)});
  CHECK(d.rules.fill_of("g")->silent.empty());
}

TEST_CASE("the keys of a silent consumer go to others", "[delivery][silence][order]") {
  auto d = two_consumers(true);
  d.publish_keys({red, blue, red, blue});
  const auto first = d.turn();
  REQUIRE(first.size() == 2);
  REQUIRE(first[0].consumer != first[1].consumer);
  const auto hung = first[0].consumer;
  const auto alive = first[1].consumer;
  d.hung = {hung};
  std::vector<message_offset> got;
  d.pass(30s);
  for (int i = 0; i < 6; ++i) {
    d.pass(1s);
    for (const auto& each : d.turn()) {
      CHECK(each.consumer == alive);
      CHECK(d.ack(alive, {just(each.offset)}).lost.empty());
      got.push_back(each.offset);
    }
  }
  std::ranges::sort(got);
  CHECK(got == std::vector{at(0), at(1), at(2), at(3)});
}

TEST_CASE("an attempt that began for a consumer that falls silent goes to another",
          "[delivery][silence]") {
  auto d = two_consumers();
  d.publish(2);
  REQUIRE(d.turn().size() == 2); // one each
  REQUIRE(d.nack(bob, 1).lost.empty());
  d.rules.set_credit(bob, 0, 1);
  d.commit();
  d.pass(1s);
  d.commit(); // message 1 is Ann's now, and has not gone out
  d.hung = {ann};
  d.pass(30s);
  d.rules.set_credit(bob, 2, 1 << 20);
  const auto again = d.turn();
  REQUIRE(again.size() == 1);
  CHECK(again[0] == delivery_order{bob, at(1), 2});
}

TEST_CASE("it is told which leases ran out, once", "[delivery][silence]") {
  depot d;
  d.create("g");
  d.join(ann);
  d.publish(3);
  REQUIRE(d.turn().size() == 3);
  REQUIRE(d.ack(ann, {range(1, 2)}).lost.empty());
  d.now.steady += 30s;
  d.rules.tick(d.now, 0.5);
  CHECK(d.rules.take_lapsed() ==
        std::vector{lapsed_leases{ann, range(0, 1)}, lapsed_leases{ann, range(2, 3)}});
  CHECK(d.rules.take_lapsed().empty());
}

TEST_CASE("people are told of a consumer that stays silent, and when it is not any more",
          "[silence]") {
  silence_watch watch;
  const std::vector<silent_consumer> ann_since_10{{"ann", 10s}};
  CHECK_FALSE(watch.look(ann_since_10, 11s));
  CHECK(watch.next() == milliseconds{15s});
  CHECK(watch.told().empty());
  CHECK(watch.look(ann_since_10, 15s));
  CHECK(watch.told() == ann_since_10);
  CHECK_FALSE(watch.look(ann_since_10, 16s));
  CHECK(watch.next() == milliseconds{17s}); // whether it still is
  CHECK(watch.look({}, 17s));
  CHECK(watch.told().empty());
  CHECK(watch.next() == std::nullopt);
}

} // namespace waybill::bench
