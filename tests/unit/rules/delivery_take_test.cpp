// A group that is used as a queue: takes, the flag of a first delivery, counts, and a closing.
#include "delivery_bench.hpp"

namespace waybill::bench {

namespace {

std::vector<delivery_order> take_one(depot& d, consumer_id who) {
  d.rules.set_taking(who, taking::one);
  auto orders = d.turn();
  d.rules.set_taking(who, taking::no);
  return orders;
}

std::vector<bool> first_flags(const std::vector<delivery_order>& orders) {
  std::vector<bool> flags;
  for (const auto& each : orders)
    flags.push_back(each.is_first);
  return flags;
}

group_policy policy_in_order(bool is_ordered) {
  auto policy = plain_policy();
  policy.ordered = is_ordered;
  return policy;
}

} // namespace

TEST_CASE("a take gets one message, whatever the credit and the size", "[delivery][take]") {
  depot d;
  d.create("g", policy_in_order(GENERATE(false, true)));
  d.join(ann, "g", 0, 0);
  d.rules.set_taking(ann, taking::one);
  CHECK(d.turn().empty());
  CHECK_FALSE(d.rules.may_get_soon(ann));
  d.rules.set_taking(ann, taking::no);
  d.publish(3);
  CHECK(d.turn().empty());
  CHECK(offsets_of(take_one(d, ann)) == ranges{range(0, 1)});
  CHECK(offsets_of(take_one(d, ann)) == ranges{range(1, 2)});
  CHECK(d.turn().empty());
  const auto count = *d.rules.count_of("g");
  CHECK(count.ready == 1);
  CHECK(count.unsettled == 3);
  CHECK(count.receiving == 0);
}

TEST_CASE("a take waits until a retry that is due is recorded, and not for one that is not due",
          "[delivery][take]") {
  depot d;
  d.create("g", policy_in_order(GENERATE(false, true)));
  d.publish_keys({7});
  d.join(ann, "g", 0, 0);
  REQUIRE(take_one(d, ann).size() == 1);
  CHECK(d.nack(ann, 0).lost.empty());
  d.commit();
  d.rules.set_taking(ann, taking::one);
  CHECK(d.deliver().empty());
  CHECK_FALSE(d.rules.may_get_soon(ann));
  d.pass(1s);
  CHECK(d.deliver().empty()); // nothing is proposed yet
  CHECK(d.rules.may_get_soon(ann));
  CHECK(d.turn() == std::vector<delivery_order>{{ann, at(0), 2}});
}

TEST_CASE("a take waits for a message that must be read first", "[delivery][take]") {
  depot d;
  d.create("g");
  d.publish(1);
  d.join(ann, "g", 0, 0);
  d.commit();
  d.rules.set_taking(ann, taking::one);
  const auto on_disk = [](message_offset, wants_key) { return std::optional<message_facts>{}; };
  CHECK(d.rules.deliver(d.now, on_disk, 10).empty());
  CHECK(d.rules.may_get_soon(ann));
  CHECK(d.rules.wanted() == std::vector{at(0)});
  CHECK(d.deliver().size() == 1);
}

TEST_CASE("takes keep the order of a key, and no key waits for a consumer's next take",
          "[delivery][take]") {
  depot d;
  d.create("g", policy_in_order(true));
  d.publish_keys({7, 7, 8});
  d.join(ann, "g", 0, 0);
  d.join(bob, "g", 0, 0);
  CHECK(offsets_of(take_one(d, ann)) == ranges{range(0, 1)});
  CHECK(offsets_of(take_one(d, bob)) == ranges{range(2, 3)});
  CHECK(take_one(d, bob).empty());
  CHECK(d.ack(ann, {range(0, 1)}).lost.empty());
  d.commit();
  CHECK(offsets_of(take_one(d, bob)) == ranges{range(1, 2)});
}

TEST_CASE("a take does not wait for the retry of another consumer's key", "[delivery][take]") {
  depot d;
  d.create("g", policy_in_order(true));
  d.publish_keys({7, 8});
  d.join(ann, "g", 1);
  REQUIRE(offsets_of(d.turn()) == ranges{range(0, 1)});
  CHECK(d.nack(ann, 0).lost.empty());
  REQUIRE(offsets_of(d.turn()) == ranges{range(1, 2)});
  d.pass(1s);
  d.join(bob, "g", 0, 0);
  d.rules.set_taking(bob, taking::one);
  CHECK(d.turn().empty());
  CHECK_FALSE(d.rules.may_get_soon(bob));
}

TEST_CASE("a take is served although an earlier lease runs out meanwhile", "[delivery][take]") {
  depot d;
  d.create("g");
  d.publish(2);
  d.join(ann, "g", 0, 0);
  d.hung.insert(ann); // it says nothing but the take
  REQUIRE(take_one(d, ann).size() == 1);
  d.rules.set_taking(ann, taking::one);
  d.pass(30s);
  CHECK(offsets_of(d.turn()) == ranges{range(1, 2)});
}

TEST_CASE("a delivery is flagged as first only if no consumer can have had the message",
          "[delivery][first]") {
  depot d;
  d.create("g");
  d.create("other"); // keeps what g has settled
  d.commit();
  d.publish(1);
  d.join(ann);
  REQUIRE(first_flags(d.turn()) == std::vector{true});
  SECTION("given back") { CHECK(d.rules.give_back(ann, ranges{range(0, 1)}).lost.empty()); }
  SECTION("held by a consumer that closes") {
    d.rules.leave(ann, leaving::closed, d.now);
    d.join(bob);
  }
  SECTION("failed") {
    CHECK(d.nack(ann, 0).lost.empty());
    d.commit();
    d.pass(1s);
  }
  SECTION("opened again by a seek") {
    CHECK(d.ack(ann, {range(0, 1)}).lost.empty());
    d.commit();
    d.seek("g", 0);
  }
  SECTION("out with an earlier leader") {
    d.change_leader();
    d.commit();
    d.join(bob);
  }
  d.publish(1);
  CHECK(first_flags(d.turn()) == std::vector{false, true});
}

TEST_CASE("a partition is empty when every group has settled all, dead letters included",
          "[delivery][close]") {
  depot d;
  CHECK(d.rules.is_empty());
  d.publish(1);
  CHECK_FALSE(d.rules.is_empty()); // it waits for the first group
  d.create("g");
  d.create("h");
  d.join(ann, "g");
  d.join(bob, "h");
  REQUIRE(d.turn().size() == 2);
  CHECK(d.ack(ann, {range(0, 1)}).lost.empty());
  d.commit();
  CHECK_FALSE(d.rules.is_empty());
  CHECK(d.rules.nack(bob, at(0), {}, "no", d.now, 0.5, after_failure::bury).lost.empty());
  CHECK_FALSE(d.rules.is_empty());
  d.commit();
  CHECK(d.rules.is_empty());
}

TEST_CASE("a closing counts once it is committed, and then under every leader",
          "[delivery][close]") {
  depot d;
  d.create("g");
  const group_record closing{group_action::close, {}, {}, {}};
  d.rules.appended(closing);
  CHECK(d.rules.is_closing());
  CHECK_FALSE(d.rules.is_closed());
  d.change_leader();
  CHECK_FALSE(d.rules.is_closing());
  d.rules.apply(closing, d.now);
  d.change_leader();
  CHECK(d.rules.is_closed());
  CHECK(d.rules.count_of("g")->is_closed);
  CHECK(d.rules.group_names() == std::vector<std::string>{"g"});
}

} // namespace waybill::bench
