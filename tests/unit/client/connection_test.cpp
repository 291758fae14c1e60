// Finding a server, logging in, and the administrative calls that must survive a lost answer.
#include "net/client/core.hpp"
#include "net/plain_words.hpp"
#include "tests/unit/client/client_fixture.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::testing;

TEST_CASE("a list of servers is tried in turn, past one that is dead and one that talks nonsense",
          "[connection]") {
  fake_depot dead{{}};
  dead.stop();
  fake_depot garbage{{}};
  garbage.send_garbage(true);
  fake_depot good{{.topics = {{"orders", 1}}}};
  const auto said = new_notes();
  client c{dead.address() + ", " + garbage.address() + "," + good.address(), quick(said)};
  CHECK(c.describe_topic("orders").partitions.size() == 1);
  CHECK(said->count("no connection") == 1);
  CHECK(said->count("connected to " + good.address()) == 1);
}

TEST_CASE("a node that hangs is left for another one, and not waited for by those who come",
          "[connection]") {
  fake_depot first{{.topics = {{"orders", 1}}}};
  fake_depot second{first, "2"};
  const auto said = new_notes();
  client c{first.address() + "," + second.address(), quick(said)};
  auto options = patient();
  options.retry.attempt_timeout = 60'000ms; // longer than the test may take
  auto p = c.producer("orders", options);
  p.send("before");
  const auto hanging = first.hang();
  p.send("while it hangs");
  CHECK(said->count("it has stopped responding") == 1);
  CHECK(second.logins() == 2);

  client late{first.address() + "," + second.address(), quick()};
  late.producer("orders").send("from somebody who comes now");
  CHECK(second.log("orders", 0) ==
        std::vector<std::string>{"before", "while it hangs", "from somebody who comes now"});
}

TEST_CASE("an idle connection is looked at, and stays", "[connection]") {
  fake_depot depot{{.topics = {{"orders", 1}}}};
  client c{depot.address(), quick()};
  auto p = c.producer("orders");
  p.send("before");
  CHECK(depot.eventually([&depot] { return depot.pings() > 0; }));
  p.send("after");
  CHECK(depot.logins() == 1);
}

TEST_CASE("a node that is cut off from its cluster is left for another one", "[connection]") {
  fake_depot first{{.topics = {{"orders", 1}}}};
  fake_depot second{first, "2"};
  first.decide_publish([](const publish_call& call) {
    return call.node == "1" ? reaction{.what = kind::refuse, .code = ec::unreachable} : reaction{};
  });
  client c{first.address() + "," + second.address(), quick()};
  auto p = c.producer("orders", patient());
  p.send("a");
  p.send("b");
  CHECK(second.log("orders", 0) == std::vector<std::string>{"a", "b"});
  CHECK(second.publishes().size() == 3); // and nobody goes back
}

TEST_CASE("a consumer leaves a node that hangs while it waits for messages", "[connection]") {
  fake_depot first{{.topics = {{"orders", 1}}}};
  fake_depot second{first, "2"};
  client c{first.address() + "," + second.address(), quick()};
  auto consumer = c.subscribe("orders", "g");
  const auto hanging = first.hang();
  second.put("orders", 0, {"news"});
  const auto got = consumer.next(60'000ms);
  REQUIRE(got);
  CHECK(got->body() == "news");
}

TEST_CASE("what is no list of servers is refused by name", "[connection]") {
  for (const auto* text :
       {"", "host:", ":1", "host:0", "host:70000", "a:1,,b:2", "a:1x", "two words"}) {
    INFO(text);
    try {
      client c{text};
      FAIL("it was taken");
    } catch (const client_error& e) {
      CHECK(e.code() == ec::bad_argument);
    }
  }
}

TEST_CASE("a server without a port is at the usual one", "[connection]") {
  const auto read = [](const std::string& text) {
    const auto servers = client_parts::parse_servers(text);
    REQUIRE(servers);
    std::string all;
    for (const auto& each : *servers)
      all += each.text() + " ";
    return all;
  };
  CHECK(read("depot, 10.0.0.1:1,localhost") == "depot:7411 10.0.0.1:1 localhost:7411 ");
  CHECK(read("::1,[::1],[::1]:1,2001:db8::5") ==
        "[::1]:7411 [::1]:7411 [::1]:1 [2001:db8::5]:7411 ");
  CHECK(read("::1:7412") == "[::1]:7412 "); // as it was always read
}

TEST_CASE("what failed is told without the names of system calls", "[connection]") {
  CHECK(plain_words("connect(): Connection refused") == "connection refused");
  CHECK(plain_words("::bind(sockfd, &addr.generic, addrlen): Address already in use; toString() = "
                    "127.0.0.1:7411") == "address already in use");
  CHECK(plain_words("DNS lookup failed.; params.host = depot; params.service = ; "
                    "gai_strerror(status) = Name or service not known") ==
        "name or service not known");
  CHECK(plain_words("Peer disconnected.") == "peer disconnected");
  CHECK(plain_words("operation timed out") == "no answer in time");
  CHECK(plain_words("").empty());
}

TEST_CASE("a login that is refused for good is not repeated", "[connection]") {
  const auto code = GENERATE(ec::not_allowed, ec::version_unsupported);
  fake_depot depot{{.topics = {{"orders", 1}}}};
  depot.at_login({{.what = kind::refuse, .code = code}});
  client c{depot.address(), quick()};
  try {
    c.producer("orders");
    FAIL("it was opened");
  } catch (const client_error& e) {
    CHECK(e.code() == code);
  }
}

TEST_CASE("a login that is refused for now is repeated", "[connection]") {
  fake_depot depot{{.topics = {{"orders", 1}}}};
  depot.at_login(std::vector<reaction>(3, {.what = kind::refuse, .code = ec::overloaded}));
  client c{depot.address(), quick()};
  CHECK(c.describe_topic("orders").name == "orders");
}

TEST_CASE("without a server a call ends in time, and says what was tried", "[connection]") {
  fake_depot depot{{}};
  depot.stop();
  auto options = quick();
  options.call_timeout = 100ms;
  client c{depot.address(), options};
  const auto check = [&depot](const auto& call) {
    try {
      call();
      FAIL("it was answered");
    } catch (const client_error& e) {
      CHECK(e.code() == ec::unreachable);
      CHECK(std::string{e.what()}.find(depot.address()) != std::string::npos);
    }
  };
  check([&c] { c.describe_topic("orders"); });
  check([&c] { c.producer("orders"); });
  check([&c] { c.subscribe("orders", "g"); });
}

TEST_CASE("a topic whose creation was not answered is ours; one that was there is not",
          "[connection]") {
  fake_depot depot{{.topics = {{"old", 2}}}};
  depot.at_open({{.what = kind::drop_after}}); // of the creation's answer
  client c{depot.address(), quick()};
  c.create_topic("new", 3);
  CHECK(c.describe_topic("new").partitions.size() == 3);
  try {
    c.create_topic("old", 2);
    FAIL("it was created");
  } catch (const client_error& e) {
    CHECK(e.code() == ec::topic_exists);
  }
}

TEST_CASE("a producer may outlive its client", "[connection]") {
  fake_depot depot{{.topics = {{"orders", 1}}}};
  auto p = [&depot] {
    client c{depot.address(), quick()};
    return c.producer("orders");
  }();
  p.send("x");
  CHECK(depot.log("orders", 0).size() == 1);
}
