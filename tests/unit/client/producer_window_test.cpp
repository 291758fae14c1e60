// How many batches a producer has in flight, and what happens to the messages behind them.
#include "tests/unit/client/client_fixture.hpp"

#include <catch2/catch.hpp>

#include <deque>

using namespace waybill;
using namespace waybill::testing;

namespace {

/// What cannot go at once gathers.
producer_options one_at_a_time(const retry_policy& retry = {}) {
  producer_options o;
  o.linger = 0ms;
  o.batches_in_flight_max = 1;
  o.retry = retry;
  return o;
}

} // namespace

TEST_CASE("what gathers behind a batch that is given up is given up in its time as well",
          "[producer][trouble]") {
  fake_depot depot{{.topics = {{"orders", 1}}}};
  client c{depot.address(), quick()};
  auto p = c.producer("orders", one_at_a_time({.delivery_timeout = 1s}));
  p.send("there");
  depot.stop();
  auto first = p.send_async({.body = "alone"});
  std::this_thread::sleep_for(20ms); // it is sealed, and nothing goes
  std::vector<std::future<receipt>> behind(3);
  for (auto& each : behind)
    each = p.send_async({.body = "gathers"});
  for (auto& each : behind) {
    REQUIRE(each.wait_for(10s) == std::future_status::ready);
    CHECK_THROWS_AS(each.get(), unconfirmed_error);
  }
  REQUIRE(first.wait_for(0s) == std::future_status::ready);
  CHECK_THROWS_AS(first.get(), unconfirmed_error);
}

TEST_CASE("what gathers while no batch can be sent has its own time all the same",
          "[producer][trouble]") {
  fake_depot depot{{.topics = {{"orders", 1}}}};
  client c{depot.address(), quick()};
  auto p = c.producer("orders", one_at_a_time({.delivery_timeout = 400ms}));
  p.send("there");
  depot.stop();
  using clock = std::chrono::steady_clock;
  struct outcome {
    clock::time_point sent;
    std::promise<clock::duration> lasted{};
  };
  std::deque<outcome> all;
  for (int i = 0; i < 20; ++i) {
    auto& o = all.emplace_back(outcome{clock::now()});
    p.send_async({.body = "x"}, [&o](const result<receipt>& r, const outgoing_message&) {
      o.lasted.set_value(r ? clock::duration{} : clock::now() - o.sent);
    });
    std::this_thread::sleep_for(15ms);
  }
  for (auto& each : all)
    CHECK(each.lasted.get_future().get() > 300ms);
}

TEST_CASE("what comes while a batch is under way goes together", "[producer]") {
  fake_depot depot{{.topics = {{"orders", 1}}}};
  client c{depot.address(), quick()};
  auto p = c.producer("orders", one_at_a_time());
  depot.at_publish({{.what = kind::silent}}); // the first waits for its second try
  std::vector<std::future<receipt>> all;
  all.push_back(p.send_async({.body = "0"}));
  std::this_thread::sleep_for(20ms);
  for (int i = 1; i < 5; ++i)
    all.push_back(p.send_async({.body = std::to_string(i)}));
  depot.drop_connections();
  for (auto& each : all)
    each.get();
  CHECK(depot.log("orders", 0) == std::vector<std::string>{"0", "1", "2", "3", "4"});
  CHECK(depot.publishes().size() == 3); // the first twice, and the rest at once
}

TEST_CASE("what comes bit by bit while a batch is under way makes few batches", "[producer]") {
  fake_depot depot{{.topics = {{"orders", 1}}}};
  client c{depot.address(), quick()};
  auto p = c.producer("orders", one_at_a_time());
  depot.at_publish({{.what = kind::silent}});
  const auto begin = std::chrono::steady_clock::now();
  std::vector<std::future<receipt>> all;
  for (int i = 0; i < 40; ++i) {
    all.push_back(p.send_async({.body = std::to_string(i)}));
    std::this_thread::sleep_for(2ms);
  }
  const auto lasted = std::chrono::steady_clock::now() - begin;
  depot.drop_connections();
  for (auto& each : all)
    each.get();
  CHECK(depot.log("orders", 0).size() == 40);
  // Each gathers for a hundredth of its delivery time-out, but for the first and the last; the
  // first is sent twice.
  CHECK(depot.publishes().size() <= 3 + static_cast<std::size_t>(lasted / 300ms));
}

TEST_CASE("no more batches are under way than the node remembers", "[producer][trouble]") {
  fake_depot depot{{.topics = {{"orders", 1}}, .remembered = 2}};
  std::atomic<int> sends{0};
  depot.decide_publish([&sends](const publish_call&) {
    return reaction{.what = ++sends % 5 == 4 ? kind::drop_after : kind::proper};
  });
  client c{depot.address(), quick()};
  auto options = patient();
  options.batch_messages_max = 1;
  auto p = c.producer("orders", options);
  outcomes seen;
  for (int i = 0; i < 20; ++i)
    p.send_async({.body = std::to_string(i)}, seen.note());
  p.flush();
  CHECK(seen.confirmed() == 20);
  CHECK(depot.log("orders", 0) == numbered("", 20));
}

TEST_CASE("no more calls are under way than the node allows", "[producer][trouble]") {
  fake_depot depot{{.topics = {{"orders", 8}}, .in_flight_max = 2}};
  std::atomic<int> held{0};
  depot.decide_publish([&held](const publish_call&) {
    ++held;
    return reaction{.what = kind::held};
  });
  client c{depot.address(), quick()};
  auto options = patient();
  options.batch_messages_max = 1;
  auto p = c.producer("orders", options);
  for (int i = 0; i < 16; ++i)
    p.send_async(outgoing_message{.body = std::to_string(i)}, nullptr);
  for (int released = 2; released <= 16; released += 2) {
    REQUIRE(depot.eventually([&] { return held == released; }));
    depot.release_held();
  }
  p.flush();
  CHECK(depot.log("orders").size() == 16);
}
