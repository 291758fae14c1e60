// What a node tells over HTTP about itself, from its beginning to its end.
#include "apps/node/http_front.hpp"

#include "actors/figures/figures_board.hpp"
#include "tests/node/hosted_node.hpp"
#include "tests/support/http_peer.hpp"

#include <catch2/catch.hpp>

#include "net/client/client.hpp"

#include <atomic>
#include <deque>
#include <future>
#include <thread>
#include <vector>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;

namespace {

const std::string anywhere = "--http.listen=127.0.0.1:0";

} // namespace

TEST_CASE("a node that opens its store lives, and is not ready") {
  fault_env env;
  hosted_node node{{.env = &env, .flags = {anywhere}}};
  node.start();
  CHECK(ask_http(node.http_port(), "GET /health/live").status == 200);
  CHECK(ask_http(node.http_port(), "GET /health/ready").status == 200);
  node.end();

  const auto slow = std::make_shared<gate>();
  env.add(
      {.on = operation::read, .what = effect::call, .times = 1, .hook = [slow](const std::string&) {
         slow->pass();
       }});
  std::thread starting{[&] { node.start(); }};
  slow->await_arrival();
  const auto port = node.http_port();
  const auto live = ask_http(port, "GET /health/live");
  CHECK(live.status == 200);
  CHECK(live.body == "The node is opening its store.\n");
  CHECK(ask_http(port, "GET /health/ready").status == 503);
  CHECK(ask_http(port, "GET /health/can-stop").status == 503);
  CHECK(ask_http(port, "GET /metrics").status == 200);
  slow->open();
  starting.join();
  CHECK(ask_http(port, "GET /health/ready").body == "The node is ready.\n");
}

TEST_CASE("a node that has the only replica is missed, and says by which partitions") {
  fault_env env;
  hosted_node node{{.env = &env, .flags = {anywhere}}};
  node.start();
  const auto alone = ask_http(node.http_port(), "GET /health/can-stop");
  CHECK(alone.status == 200); // nothing is there that could wait
  client depot{node.server(), quiet()};
  depot.create_topic("orders", 2);
  const auto missed = ask_http(node.http_port(), "GET /health/can-stop");
  CHECK(missed.status == 503);
  CHECK(missed.body.find("\norders/0 (it has no other replica)\n") != std::string::npos);
  CHECK(missed.body.find("\norders/1 ") != std::string::npos);
}

TEST_CASE("the way of a message shows in the metrics") {
  fault_env env;
  hosted_node node{{.env = &env, .flags = {anywhere}}};
  node.start();
  client depot{node.server(), quiet()};
  depot.create_topic("orders", 1);
  auto orders = depot.producer("orders");
  for (int i = 0; i < 3; ++i)
    orders.send({.body = "two boxes"});
  int came = 0;
  consume_options once;
  once.messages_max = 3;
  depot.consume(
      "orders", "billing", [&](const message&) { ++came; }, once);
  CHECK(came == 3);
  const auto tells = [&](const std::string& line) {
    INFO(line);
    CHECK(comes_true(patience, [&] {
      return ask_http(node.http_port(), "GET /metrics").body.find("\n" + line + "\n") !=
             std::string::npos;
    }));
  };
  const std::string group = R"({topic="orders",group="billing")";
  tells(R"(waybill_messages_confirmed_total{topic="orders"} 3)");
  tells("waybill_messages_delivered_total" + group + R"(,attempt="first"} 3)");
  tells("waybill_messages_acknowledged_total" + group + "} 3");
  tells("waybill_group_messages" + group + R"(,state="ready"} 0)");
  tells("waybill_settle_duration_seconds_count 3");
  tells("waybill_confirm_duration_seconds_count 3");
}

TEST_CASE("a port that was asked for must be free, and the usual one need not") {
  fault_env env, other;
  hosted_node first{{.env = &env, .flags = {anywhere}}};
  first.start();
  const auto taken = "127.0.0.1:" + std::to_string(first.http_port());
  hosted_node second{{.env = &other, .flags = {"--http.listen=" + taken}}};
  const auto refused = second.try_start();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().detail.find(taken + " (http.listen)") != std::string::npos);
}

TEST_CASE("probes may be served to other machines, and their port must be free") {
  node_config config;
  const std::vector<std::string> flags{"--http.probe-listen=*:7414"};
  CHECK(config.read(flags));

  fault_env env, other;
  hosted_node first{{.env = &env, .flags = {"--http.listen=", "--http.probe-listen=127.0.0.1:0"}}};
  first.start();
  CHECK(ask_http(first.http_port(), "GET /health/ready").status == 200);
  const auto taken = "127.0.0.1:" + std::to_string(first.http_port());
  hosted_node second{{.env = &other, .flags = {anywhere, "--http.probe-listen=" + taken}}};
  const auto refused = second.try_start();
  REQUIRE_FALSE(refused);
  CHECK(refused.error().detail.find(taken + " (http.probe-listen)") != std::string::npos);
}

TEST_CASE("what serves HTTP may hang, and holds up no stop") {
  node_config config;
  const std::vector<std::string> flags{"--node.data-dir=/data/node", anywhere,
                                       "--http.connections-max=5"};
  REQUIRE(config.read(flags));
  const auto stuck = std::make_shared<gate>();
  std::uint16_t port = 0;
  auto started = http_front::start(config, std::make_shared<figures_board>(),
                                   [&port, stuck](log_level, const std::string& line) {
                                     if (line.find("are refused") != std::string::npos)
                                       stuck->pass(); // on the thread that serves
                                     else
                                       port = static_cast<std::uint16_t>(
                                           std::stoul(line.substr(line.rfind(':') + 1)));
                                   });
  REQUIRE(started);
  const auto front = *std::move(started);
  std::deque<http_peer> peers;
  while (peers.size() < 6)
    peers.emplace_back(port);
  stuck->await_arrival();
  std::atomic<bool> is_asked{false};
  std::promise<void> looks;
  front->serves(
      [&](milliseconds) {
        if (!is_asked.exchange(true))
          looks.set_value();
        return result<void>{};
      },
      milliseconds{1});
  looks.get_future().wait();
  const auto began = std::chrono::steady_clock::now();
  front->stops();
  CHECK(std::chrono::steady_clock::now() - began < 15s);
  stuck->open();
}
