// What runs out of time against a partition that waits for replicas says so.
#include "tests/unit/client/client_fixture.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::testing;

namespace {

const std::string reason = "orders/1 has confirmed nothing since noon: it waits for node 2";

/// Of two partitions the second one waits.
fake_options two_partitions() { return {.topics = {{"orders", 2}}}; }

} // namespace

TEST_CASE("a send that was not confirmed in time says whom its partition waits for", "[waiting]") {
  fake_depot depot{two_partitions()};
  depot.tell_waiting("orders", 1, reason);
  depot.decide_publish([](const publish_call&) { return reaction{.what = kind::silent}; });
  client c{depot.address(), quick()};
  producer_options options;
  options.retry = {.retries = 0, .attempt_timeout = 30ms};
  auto p = c.producer("orders", options);
  for (const std::uint32_t partition : {0u, 1u}) {
    auto sent = p.send_async({.body = "x", .partition = partition});
    try {
      sent.get();
      FAIL("it has a receipt");
    } catch (const unconfirmed_error& e) {
      CHECK(e.code() == ec::timed_out);
      CHECK((std::string{e.what()}.find(reason) != std::string::npos) == (partition == 1));
    }
  }
}

TEST_CASE("what is given up while its reason is asked for comes back from a producer that closes",
          "[waiting]") {
  fake_depot depot{two_partitions()};
  depot.decide_publish([](const publish_call&) { return reaction{.what = kind::silent}; });
  client c{depot.address(), quick()};
  producer_options options;
  options.retry = {.retries = 0, .attempt_timeout = 30ms};
  auto p = c.producer("orders", options);
  std::atomic<int> told{0};
  for (const std::uint32_t partition : {0u, 1u})
    p.send_async({.body = "x", .partition = partition},
                 [&told](const result<receipt>&, const outgoing_message&) { ++told; });
  REQUIRE(depot.eventually([&] { return depot.publishes().size() == 2; }));
  p.close(0ms);
  CHECK(told == 2);
}

TEST_CASE("a producer that could not be opened in time says whom a partition waits for",
          "[waiting]") {
  fake_depot depot{two_partitions()};
  depot.tell_waiting("orders", 1, reason);
  depot.at_open(std::vector<reaction>(100, {.what = kind::silent}));
  auto options = quick();
  options.call_timeout = 1s;
  client c{depot.address(), options};
  try {
    auto p = c.producer("orders");
    FAIL("it is open");
  } catch (const client_error& e) {
    CHECK(e.code() == ec::timed_out);
    CHECK(e.what() == reason);
  }
}

TEST_CASE("so does one that was refused until its time was over", "[waiting]") {
  fake_depot depot{two_partitions()};
  depot.tell_waiting("orders", 1, reason);
  depot.at_open(std::vector<reaction>(1'000, {.what = kind::refuse, .code = ec::not_leader}));
  auto options = quick();
  options.call_timeout = 1s;
  client c{depot.address(), options};
  try {
    auto p = c.producer("orders");
    FAIL("it is open");
  } catch (const client_error& e) {
    CHECK(e.code() == ec::timed_out);
    CHECK(e.what() == reason);
  }
}
