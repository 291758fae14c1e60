// A producer goes to the nodes that lead its partitions, and follows them.
#include "tests/unit/client/client_fixture.hpp"

#include <catch2/catch.hpp>

#include <random>
#include <set>

using namespace waybill;
using namespace waybill::testing;

namespace {

/// Where the last publish to a partition came in.
std::string last_node(const fake_depot& depot, std::uint32_t partition) {
  const auto all = depot.publishes();
  const auto last = std::find_if(all.rbegin(), all.rend(), [partition](const publish_call& each) {
    return each.partition == partition;
  });
  return last == all.rend() ? std::string{} : last->node;
}

/// Waits for a connection to a leader also on a machine that has much else to do.
client_options unhurried() {
  auto o = quick();
  o.connect_timeout = 60s;
  return o;
}

/// Sends to it until that comes in at this node.
bool arrives_at(producer& p, const fake_depot& depot, std::uint32_t partition,
                const std::string& node) {
  return depot.eventually([&] {
    p.send({.body = "x", .partition = partition});
    return last_node(depot, partition) == node;
  });
}

} // namespace

TEST_CASE("a producer sends each partition's messages to the node that leads it", "[routing]") {
  fake_depot one{{.topics = {{"orders", 3}}}};
  fake_depot two{one, "2"}, three{one, "3"};
  one.lead("orders", 0);
  two.lead("orders", 1);
  three.lead("orders", 2);
  client c{one.address(), quick()};
  auto p = c.producer("orders", patient());
  CHECK(arrives_at(p, one, 0, "1"));
  CHECK(arrives_at(p, one, 1, "2"));
  CHECK(arrives_at(p, one, 2, "3"));
  SECTION("several producers share the connections") {
    auto another = c.producer("orders", patient());
    CHECK(arrives_at(another, one, 1, "2"));
    CHECK(arrives_at(another, one, 2, "3"));
    CHECK(one.logins() == 3);
  }
  SECTION("it follows a leader that changes") {
    three.lead("orders", 1);
    CHECK(arrives_at(p, one, 1, "3"));
    one.lead("orders", 1);
    CHECK(arrives_at(p, one, 1, "1"));
  }
  SECTION("a leader's node that goes away is not missed") {
    two.stop();
    p.send({.body = "over another", .partition = 1});
    three.lead("orders", 1);
    CHECK(arrives_at(p, one, 1, "3"));
  }
}

TEST_CASE("a producer finds the new leader also where its nodes do not know it", "[routing]") {
  fake_depot one{{.topics = {{"orders", 1}}}};
  fake_depot two{one, "2"}, three{one, "3"};
  two.lead("orders", 0);
  client c{one.address(), unhurried()};
  auto p = c.producer("orders", patient());
  REQUIRE(arrives_at(p, one, 0, "2"));
  one.decide_publish([](const publish_call& each) {
    return each.node == "3" ? reaction{}
                            : reaction{.what = kind::refuse, .code = ec::partition_offline};
  });
  three.lead("orders", 0);
  p.send({.body = "x", .partition = 0});
  CHECK(last_node(one, 0) == "3");
}

TEST_CASE("without the client's own server a producer goes on over the others", "[routing]") {
  fake_depot one{{.topics = {{"orders", 2}}}};
  fake_depot two{one, "2"};
  two.lead("orders", 1);
  client c{one.address(), quick()};
  auto p = c.producer("orders", patient());
  REQUIRE(arrives_at(p, one, 1, "2"));
  one.stop();
  p.send({.body = "x", .partition = 0});
  CHECK(last_node(one, 0) == "2");
  one.start();
  p.send({.body = "y", .partition = 0});
}

TEST_CASE("an address that leads nowhere from here does no harm, and is told once", "[routing]") {
  fake_depot one{{.topics = {{"orders", 2}}}};
  fake_depot two{one, "2"};
  fake_depot dead{{}};
  fake_depot garbage{{}};
  fake_depot stranger{{.topics = {{"orders", 2}}, .topic_id = 2}};
  fake_depot its_second{stranger, "2"};
  const auto address = GENERATE(0, 1, 2, 3);
  dead.stop();
  garbage.send_garbage(true);
  // The last: a node of that name in another cluster, with a topic of that name.
  two.tell_address(std::vector{dead.address(), garbage.address(), stranger.address(),
                               its_second.address()}[static_cast<std::size_t>(address)]);
  two.lead("orders", 1);
  const auto said = new_notes();
  client c{one.address(), quick(said)};
  auto p = c.producer("orders", patient());
  REQUIRE(one.eventually([&] {
    p.send({.body = "x", .partition = 1});
    return said->count("cannot be reached directly") > 0;
  }));
  for (int i = 0; i < 50; ++i)
    p.send({.body = "x", .partition = 1});
  CHECK(said->count("cannot be reached directly") == 1);
  CHECK(last_node(one, 1) == "1");
  client another{one.address(), quick(said)};
  const auto from = another.subscribe("orders", "billing");
  CHECK(one.subscriptions() == 1);
  CHECK(said->count("cannot be reached directly") == 2); // once for each client
  CHECK(stranger.log("orders").empty());
  CHECK(one.log("orders", 1).size() == one.publishes().size());
}

TEST_CASE("a consumer subscribes at the node that leads all of the topic, and follows the leader",
          "[routing]") {
  fake_depot one{{.topics = {{"orders", 1}}}};
  fake_depot two{one, "2"}, three{one, "3"};
  two.lead("orders", 0);
  client c{one.address(), unhurried()};
  auto from = c.subscribe("orders", "billing");
  CHECK(two.subscriptions() == 1);
  const auto take = [&](const std::string& body) {
    one.put("orders", 0, {body});
    const auto m = from.next(10s);
    REQUIRE(m);
    CHECK(m->body() == body);
    from.ack_and_wait(*m);
  };
  take("a");
  SECTION("when its node goes away") {
    // A consumer that asks before there is a new leader rightly subscribes at its own server.
    three.lead("orders", 0);
    two.stop();
    take("b");
    CHECK(three.subscriptions() == 1);
  }
  SECTION("when its node goes away, and no other leads yet") {
    two.stop();
    REQUIRE(one.eventually([&] { return one.subscriptions() == 1; }));
    three.lead("orders", 0);
    take("b");
  }
  SECTION("when another node leads from now on") {
    three.lead("orders", 0);
    two.end_leases("orders", 0);
    REQUIRE(one.eventually([&] { return three.subscriptions() == 1; }));
    CHECK(two.subscriptions() == 0);
    take("b");
  }
  SECTION("when the client's own server goes away nothing changes") {
    one.stop();
    take("b");
    CHECK(two.subscriptions() == 1);
  }
}

TEST_CASE("a consumer of several leaders stays with the client's own server", "[routing]") {
  fake_depot one{{.topics = {{"orders", 2}}}};
  fake_depot two{one, "2"}, three{one, "3"};
  two.lead("orders", 0);
  three.lead("orders", 1);
  client c{one.address(), unhurried()};
  auto from = c.subscribe("orders", "billing");
  CHECK(one.subscriptions() == 1);
}

TEST_CASE("whoever leads, and whatever connections break, each message is there once and in order",
          "[routing]") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  fake_depot one{{.topics = {{"orders", 4}}}};
  fake_depot two{one, "2"}, three{one, "3"};
  const std::vector<fake_depot*> nodes{&one, &two, &three};
  std::mt19937 fate{seed + 1};
  one.decide_publish([&fate](const publish_call&) {
    static constexpr kind all[] = {kind::drop_before, kind::drop_after, kind::silent_after,
                                   kind::late, kind::refuse};
    static constexpr ec codes[] = {ec::not_leader, ec::stopping, ec::overloaded, ec::out_of_order};
    if (fate() % 30 != 0)
      return reaction{};
    return reaction{.what = all[fate() % std::size(all)], .code = codes[fate() % std::size(codes)]};
  });
  client c{one.address() + "," + two.address() + "," + three.address(), quick()};
  auto options = patient();
  options.batch_messages_max = 5;
  options.retry.attempt_timeout = 50ms;
  options.retry.retries = 1'000;
  auto p = c.producer("orders", options);
  outcomes seen;
  for (int i = 0; i < 3'000; ++i) {
    p.send_async({.key = std::to_string(i % 11), .body = std::to_string(i)}, seen.note());
    if (i % 50 == 0)
      nodes[random() % 3]->lead("orders", static_cast<std::uint32_t>(random() % 4));
    if (i % 400 == 399) {
      auto* node = nodes[random() % 3];
      node->stop();
      node->start();
    }
    if (i % 20 == 0)
      p.flush(); // spread over time, so that leaders are found in between
  }
  p.flush();
  CHECK(seen.confirmed() == 3'000);
  CHECK(sorted(one.log("orders")) == sorted(numbered("", 3'000)));
  std::set<std::string> used;
  for (const auto& each : one.publishes())
    used.insert(each.node);
  CHECK(used.size() == 3);
  for (std::uint32_t n = 0; n < 4; ++n) {
    std::map<int, int> last;
    for (const auto& body : one.log("orders", n)) {
      const auto i = std::stoi(body);
      CHECK(last[i % 11] <= i);
      last[i % 11] = i;
    }
  }
}
