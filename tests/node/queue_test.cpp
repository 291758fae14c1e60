// A topic that is used as a queue, at a whole node and through the library: takes, the flag of a
// first delivery, exclusive consumers, and closing.
#include "tests/node/hosted_node.hpp"

#include "actors/context.hpp"

#include <catch2/catch.hpp>

#include <set>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;

namespace {

template <class Call>
ec refusal_of(Call call) {
  try {
    call();
  } catch (const client_error& e) {
    return e.code();
  }
  return ec::none;
}

/// A node with the topic `orders` and its group `billing`, whose retries are due at once.
struct queue_house {
  explicit queue_house(std::uint32_t partitions = 1) {
    node.start();
    depot.emplace(node.server(), quiet());
    depot->create_topic("orders", partitions);
    policy_change policy;
    policy.delay = 0ms;
    depot->set_group("orders", "billing", policy);
  }

  void send(const std::string& body, const std::string& key = {}, std::uint32_t partition = 0) {
    depot->producer("orders").send({.key = key, .body = body, .partition = partition});
  }
  consumer taker() { return depot->subscribe("orders", "billing", {.on_request = true}); }
  void restart() {
    node.end();
    node.start();
  }
  void keep_order() {
    policy_change policy;
    policy.ordered = true;
    depot->set_group("orders", "billing", policy);
  }
  [[nodiscard]] group_partition_info standing() {
    return depot->list_groups("orders").at(0).partitions.at(0);
  }
  /// A nack is not waited for.
  void await_ready(std::uint64_t count) {
    REQUIRE(comes_true(patience, [&] { return standing().ready == count; }));
  }

  fault_env env;
  hosted_node node{{.env = &env}};
  std::optional<client> depot;
};

message must_take(consumer& from, const std::string& body) {
  auto m = from.take();
  REQUIRE(m.has_value());
  CHECK(m->body() == body);
  return *std::move(m);
}

} // namespace

TEST_CASE("a take gets one ready message or none, and nothing comes unasked") {
  queue_house house;
  auto clerk = house.taker();
  CHECK_FALSE(clerk.take().has_value());
  for (int i = 0; i < 40; ++i) // more than the first credit of the library
    house.send(std::to_string(i));
  for (int i = 0; i < 39; ++i)
    must_take(clerk, std::to_string(i));
  CHECK_FALSE(clerk.next(100ms).has_value());
  CHECK(house.standing().leased == 39);
  clerk.ack_and_wait(must_take(clerk, "39"));
  CHECK_FALSE(clerk.take().has_value());
}

TEST_CASE("a take gets a message again after its nack") {
  queue_house house;
  if (GENERATE(false, true))
    house.keep_order();
  house.send("one", "key");
  auto clerk = house.taker();
  clerk.nack(must_take(clerk, "one"), "not now");
  house.await_ready(1);
  if (GENERATE(false, true))
    house.restart();
  const auto again = must_take(clerk, "one");
  CHECK(again.attempt() == 2);
  CHECK_FALSE(again.is_first_delivery());
}

TEST_CASE("a consumer on request outlives a restart, and takes from the disk") {
  queue_house house;
  auto clerk = house.taker();
  house.send("one");
  house.send("two");
  house.restart();
  clerk.ack_and_wait(must_take(clerk, "one"));
  CHECK(house.standing().leased == 0);
  must_take(clerk, "two");
  CHECK_FALSE(clerk.take().has_value());
}

TEST_CASE("takes find the messages of every partition") {
  queue_house house{5};
  auto clerk = house.taker();
  std::multiset<std::uint32_t> sent{1, 4, 4}, taken;
  for (const auto partition : sent)
    house.send("one", {}, partition);
  while (const auto m = clerk.take())
    taken.insert(m->partition());
  CHECK(taken == sent);
}

TEST_CASE("takes of several threads get every message once") {
  queue_house house{2};
  auto clerk = house.taker();
  for (std::uint32_t i = 0; i < 30; ++i)
    house.send(std::to_string(i), {}, i % 2);
  const auto take_all = [&clerk] {
    std::multiset<std::string> bodies;
    while (const auto m = clerk.take())
      bodies.insert(m->body());
    return bodies;
  };
  auto other = std::async(std::launch::async, take_all);
  auto all = take_all();
  all.merge(other.get());
  CHECK(all.size() == 30);
  CHECK(std::set<std::string>{all.begin(), all.end()}.size() == 30);
}

TEST_CASE("takes in an ordered group get one message of a key at a time") {
  queue_house house;
  house.keep_order();
  house.send("a1", "a");
  house.send("a2", "a");
  house.send("b1", "b");
  auto one = house.taker(), other = house.taker();
  const auto first = must_take(one, "a1");
  must_take(other, "b1");
  CHECK_FALSE(other.take().has_value());
  one.ack_and_wait(first);
  must_take(other, "a2");
}

TEST_CASE(
    "a take without a node ends after the call time-out, and one at a closed consumer at once") {
  queue_house house;
  auto options = quiet();
  options.call_timeout = 1s;
  client hasty{house.node.server(), options};
  auto clerk = hasty.subscribe("orders", "billing", {.on_request = true});
  house.node.end();
  CHECK(retry_can_help(refusal_of([&] { clerk.take(); })));
  clerk.close();
  CHECK(refusal_of([&] { clerk.take(); }) == ec::stopping);
}

TEST_CASE("options that contradict each other are refused") {
  queue_house house;
  auto& depot = *house.depot;
  CHECK(refusal_of([&] {
          depot.subscribe("orders", "billing", {.on_request = true, .exclusive = true});
        }) == ec::bad_argument);
  CHECK(refusal_of([&] {
          depot.consume("orders", "billing", [](const message&) {}, {.on_request = true});
        }) == ec::bad_argument);
}

TEST_CASE("a message that was given back, or is older than its leader, is no first delivery") {
  queue_house house;
  auto clerk = house.taker();
  house.send("one");
  const auto first = must_take(clerk, "one");
  CHECK(first.is_first_delivery());
  clerk.give_back(first);
  const auto again = must_take(clerk, "one");
  CHECK(again.attempt() == 1);
  CHECK_FALSE(again.is_first_delivery());
  clerk.ack_and_wait(again);
  house.send("two");
  house.restart();
  house.send("three");
  CHECK_FALSE(must_take(clerk, "two").is_first_delivery());
  CHECK(must_take(clerk, "three").is_first_delivery());
}

TEST_CASE("of two consumers of which one is exclusive, the later one is refused") {
  queue_house house{GENERATE(1u, 3u)};
  const auto subscribe = [&](bool exclusive) {
    return house.depot->subscribe("orders", "billing",
                                  {.credit_messages = 1, .exclusive = exclusive});
  };
  const bool is_first_exclusive = GENERATE(false, true);
  auto first = subscribe(is_first_exclusive);
  CHECK_FALSE(first.next(400ms).has_value()); // its credit goes round meanwhile
  CHECK(refusal_of([&] { subscribe(true); }) == ec::not_allowed);
  CHECK(refusal_of([&] { subscribe(false); }) == (is_first_exclusive ? ec::not_allowed : ec::none));
  CHECK(refusal_of([&] { house.depot->subscribe("orders", "other", {.exclusive = true}); }) ==
        ec::none);
  first.close();
  CHECK(comes_true(patience, [&] { return refusal_of([&] { subscribe(true); }) == ec::none; }));
}

TEST_CASE("an exclusive consumer is exclusive again after a restart") {
  queue_house house;
  auto alone = house.depot->subscribe("orders", "billing", {.exclusive = true});
  house.restart();
  house.send("one");
  REQUIRE(alone.next(patience).has_value());
  CHECK(refusal_of([&] { house.depot->subscribe("orders", "billing"); }) == ec::not_allowed);
}

TEST_CASE("a partition is closed only when it is empty, and then takes nothing for good") {
  queue_house house;
  house.send("one");
  auto clerk = house.taker();
  CHECK_FALSE(house.depot->close_if_empty("orders", 0));
  const auto held = must_take(clerk, "one");
  CHECK_FALSE(house.depot->close_if_empty("orders", 0));
  clerk.bury(held, "never");
  REQUIRE(comes_true(patience, [&] { return house.depot->close_if_empty("orders", 0); }));
  clerk.close();
  SECTION("under the same leader") {}
  SECTION("after a stop, which writes a checkpoint") { house.restart(); }
  SECTION("after a power cut, by the log") {
    house.node.cut_power(1);
    house.node.start();
  }
  CHECK(house.depot->close_if_empty("orders", 0));
  CHECK(refusal_of([&] { house.send("two"); }) == ec::unknown_topic);
  CHECK(refusal_of([&] { house.taker(); }) == ec::unknown_topic);
  const std::vector letters{held.offset()};
  CHECK(refusal_of([&] { house.depot->redrive_dead_letters("orders", "billing", 0, letters); }) ==
        ec::unknown_topic);
  CHECK(refusal_of([&] { house.depot->seek_group("orders", "billing", 0, {}); }) ==
        ec::unknown_topic);
  CHECK(house.standing().dead == 1);
  CHECK(house.depot->audit("orders", 0).balances);
  house.depot->delete_topic("orders");
  house.depot->create_topic("orders", 1);
  CHECK(refusal_of([&] { house.send("anew"); }) == ec::none);
}

TEST_CASE("a partition is not empty while a message waits for its sync") {
  queue_house house;
  auto till = house.depot->producer("orders");
  const auto disk = std::make_shared<gate>();
  house.env.add({.where = {.kind = file_kind::log},
                 .on = operation::sync,
                 .what = effect::call,
                 .times = 1,
                 .hook = [disk](const std::string&) { disk->pass(); }});
  auto receipt = till.send_async({.body = "one"});
  disk->await_arrival();
  bool is_closed = true;
  CHECK_NOTHROW(is_closed = house.depot->close_if_empty("orders", 0));
  disk->open();
  CHECK_FALSE(is_closed);
  CHECK_NOTHROW(receipt.get());
}

TEST_CASE("a closing concerns one partition, which must exist") {
  queue_house house{2};
  CHECK(refusal_of([&] { (void)house.depot->close_if_empty("orders", 2); }) ==
        ec::unknown_partition);
  CHECK(refusal_of([&] { (void)house.depot->close_if_empty("none", 0); }) == ec::unknown_topic);
  CHECK(house.depot->close_if_empty("orders", 1));
  house.send("one", {}, 0);
  CHECK_FALSE(house.depot->close_if_empty("orders", 0));
}

TEST_CASE("a deletion by id spares a later topic of the same name") {
  queue_house house;
  const auto remove = [&](std::uint64_t id) {
    ec told = ec::none;
    caf::scoped_actor asker{house.node.system()};
    asker
        ->request(
            find_role<partition_supervisor_actor>(house.node.system(), role::partition_supervisor),
            patience, atom::remove_v, std::string{"orders"}, exact_topic{topic_id{id}})
        .receive([](done) {}, [&](const caf::error& why) { told = to_failure(why).code; });
    return told;
  };
  const auto earlier = house.depot->describe_topic("orders").id;
  CHECK(remove(earlier) == ec::none);
  CHECK(house.depot->list_topics().empty());
  house.depot->create_topic("orders", 1);
  CHECK(remove(earlier) == ec::unknown_topic);
  CHECK(house.depot->list_topics().size() == 1);
}

TEST_CASE("a node that no AMQP client has used has no queues") {
  queue_house house;
  CHECK(house.depot->describe_amqp().queues.empty());
}
