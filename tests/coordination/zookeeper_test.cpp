// The coordinator of a cluster while its ZooKeeper servers, and the way to them, fail.
#include "tests/coordination/relay.hpp"
#include "tests/coordination/scene.hpp"
#include "tests/system/free_port.hpp"

#include <catch2/catch.hpp>

#include <iostream>

using namespace waybill;
using namespace waybill::test;

namespace {

using loses = zookeeper_relay::loses;
using request = zookeeper_relay::request;

zookeeper_options at(const std::string& address, const std::string& root,
                     milliseconds session_timeout = 2s) {
  return {address, session_timeout, root, {}, {}};
}

bool is_up(const hearing& h) { return h.sessions.back() == coordinator_session::up; }
bool is_down(const hearing& h) { return h.sessions.back() == coordinator_session::down; }

} // namespace

TEST_CASE("a write whose answer is lost is written once, and its writer learns of it",
          "[zookeeper]") {
  const auto* const server = shared_server();
  if (!server)
    return;
  zookeeper_relay relay{server->port()};
  scene s{at(relay.address(), new_root())};
  REQUIRE(s.put("partitions/1/0", 0, "one").version == 1);
  const auto what = GENERATE(loses::request, loses::answer);
  unsigned lost = 0;
  relay.lose(what, request::set);
  CHECK(s.put("partitions/1/0", 1, "two") == versioned_record{2, "two"});
  CHECK(relay.lost() == ++lost);
  CHECK(s.get("partitions/1/0") == versioned_record{2, "two"});
  relay.lose(what, request::create);
  CHECK(s.put("partitions/1/1", 0, "new") == versioned_record{1, "new"});
  CHECK(relay.lost() == ++lost);
  relay.lose(what, request::remove);
  CHECK(s.put("partitions/1/0", 2, "") == versioned_record{});
  CHECK(relay.lost() == ++lost);
  CHECK(s.list("partitions/").size() == 1);
  relay.lose(what, request::create);
  s.announce("nodes/n1", "here");
  CHECK(relay.lost() == ++lost);
  CHECK(s.get("nodes/n1") == versioned_record{1, "here"});
}

TEST_CASE("a write whose answer is lost does not pass for that of somebody else", "[zookeeper]") {
  const auto* const server = shared_server();
  if (!server)
    return;
  const auto root = new_root();
  zookeeper_relay relay{server->port()};
  scene slow{at(relay.address(), root)}, quick{at(server->address(), root)};
  REQUIRE(slow.put("partitions/1/0", 0, "one").version == 1);
  relay.hold();
  caf::scoped_actor asker{slow.system};
  auto asked = asker->request(slow.coordinator, patience, atom::put_v,
                              std::string{"partitions/1/0"}, std::uint64_t{1}, std::string{"slow"});
  CHECK(quick.put("partitions/1/0", 1, "quick") == versioned_record{2, "quick"});
  relay.cut();
  relay.go_on();
  asked.receive(
      [](const versioned_record& r) {
        CHECK(r == versioned_record{2, "quick"});
      },
      [](const caf::error& why) { FAIL(to_failure(why).detail); });
}

TEST_CASE("writes that go together are each written once, or refused each by itself",
          "[zookeeper]") {
  const auto* const server = shared_server();
  if (!server)
    return;
  zookeeper_relay relay{server->port()};
  scene s{at(relay.address(), new_root(), 20s)};
  constexpr int count = 10;
  const auto key = [](int number) { return "partitions/1/" + std::to_string(number); };
  for (int each = 0; each < count; ++each)
    REQUIRE(s.put(key(each), 0, "one").version == 1);
  const int overtaken = GENERATE(-1, 5);
  if (overtaken >= 0)
    REQUIRE(s.put(key(overtaken), 1, "another's").version == 2);
  const auto lost = GENERATE(values<std::optional<loses>>({{}, loses::request, loses::answer}));
  if (lost)
    relay.lose(*lost, request::several);

  relay.hold(); // all but the first writes gather
  caf::scoped_actor asker{s.system};
  const auto put = [&](int number) {
    return asker->request(s.coordinator, patience, atom::put_v, key(number), std::uint64_t{1},
                          key(number));
  };
  std::vector<decltype(put(0))> asked;
  for (int each = 0; each < count; ++each)
    asked.push_back(put(each));
  // This refusal needs no server, and comes when the coordinator has taken all writes before it.
  REQUIRE(s.failing_put("large", 0, std::string(1u << 20, 'x')).code == ec::bad_argument);
  relay.go_on();
  int number = 0;
  for (auto& each : asked) {
    const versioned_record expected{2, number == overtaken ? "another's" : key(number)};
    each.receive([&](const versioned_record& r) { CHECK(r == expected); },
                 [](const caf::error& why) { FAIL(to_failure(why).detail); });
    CHECK(s.get(key(number++)) == expected);
  }
  CHECK(relay.lost() == (lost ? 1 : 0));
}

TEST_CASE("a follower misses nothing while it is cut off, nor when its session expires meanwhile",
          "[zookeeper]") {
  const auto* const server = shared_server();
  if (!server)
    return;
  const bool expires = GENERATE(false, true);
  const auto root = new_root();
  zookeeper_relay relay{server->port()};
  scene far{at(relay.address(), root, expires ? 1s : 20s)}, near{at(server->address(), root)};
  far.announce("nodes/far", "here");
  for (const auto* const each : {"topics/stays", "topics/changes", "topics/goes", "topics/again"})
    REQUIRE(near.put(each, 0, "first").version == 1);
  const auto heard = far.follow("topics/");
  const auto seen = near.follow("nodes/");
  CHECK(heard->known.size() == 4);

  relay.hold();
  if (expires)
    CHECK(seen->until([](const hearing& h) { return h.known.empty(); }));
  REQUIRE(near.put("topics/changes", 1, "second").version == 2);
  REQUIRE(near.put("topics/goes", 1, "") == versioned_record{});
  REQUIRE(near.put("topics/again", 1, "") == versioned_record{});
  REQUIRE(near.put("topics/again", 0, "another").version == 1);
  REQUIRE(near.put("topics/comes", 0, "first").version == 1);
  relay.cut();
  relay.go_on();
  CHECK(heard->until([](const hearing& h) {
    return is_up(h) && h.known == hearing::records{{"topics/again", {1, "another"}},
                                                   {"topics/changes", {2, "second"}},
                                                   {"topics/comes", {1, "first"}},
                                                   {"topics/stays", {1, "first"}}};
  }));
  CHECK(std::ranges::count(heard->sessions, coordinator_session::down) >= 1);
  // What was announced stands again, and goes with who announced it.
  CHECK(seen->until([](const hearing& h) { return h.known.contains("nodes/far"); }));
  REQUIRE(near.put("topics/stays", 1, "last").version == 2);
  CHECK(heard->until([](const hearing& h) { return h.known.at("topics/stays").version == 2; }));
  caf::anon_send_exit(far.coordinator, caf::exit_reason::user_shutdown);
  CHECK(seen->until([](const hearing& h) { return h.known.empty(); }));
}

TEST_CASE("a node that was started again takes the place of the process before it", "[zookeeper]") {
  const auto* const server = shared_server();
  if (!server)
    return;
  const auto root = new_root();
  zookeeper_relay relay{server->port()};
  scene later{at(server->address(), root)};
  const auto seen = later.follow("nodes/");
  {
    scene before{at(relay.address(), root, 30s)};
    before.announce("nodes/n1", "before");
    before.announce("nodes/mark", "goes with the session");
    relay.hold(); // as if it were killed: the server does not hear of its end
  }
  CHECK(later.get("nodes/n1").value == "before");
  later.announce("nodes/n1", "later");
  CHECK(later.get("nodes/n1").value == "later");
  CHECK(later.get("nodes/mark").version == 1);
  relay.go_on(); // now it does
  CHECK(seen->until([](const hearing& h) { return !h.known.contains("nodes/mark"); }));
  CHECK(later.get("nodes/n1").value == "later");
}

TEST_CASE("what is asked while the server is away is done when it is back", "[zookeeper]") {
  if (!shared_server())
    return;
  zookeeper_server server;
  scene s{at(server.address(), new_root(), 1s)};
  CHECK_THAT(s.alarm(true), Catch::Contains(server.address()) && Catch::Contains("has answered"));
  server.start();
  (void)s.alarm(false);
  REQUIRE(s.put("topics/a", 0, "one").version == 1);
  s.announce("nodes/n1", "here");
  const auto heard = s.follow("topics/");

  const bool is_killed = GENERATE(true, false);
  if (is_killed)
    server.kill();
  else
    server.pause();
  CHECK(heard->until(is_down));
  caf::scoped_actor asker{s.system};
  auto asked = asker->request(s.coordinator, patience, atom::put_v, std::string{"topics/a"},
                              std::uint64_t{1}, std::string{"two"});
  if (is_killed)
    server.start();
  else
    server.resume();
  asked.receive(
      [](const versioned_record& r) {
        CHECK(r == versioned_record{2, "two"});
      },
      [](const caf::error& why) { FAIL(to_failure(why).detail); });
  CHECK(heard->until(
      [](const hearing& h) { return is_up(h) && h.known.at("topics/a").version == 2; }));
  (void)s.alarm(false);
  const auto again = s.follow("nodes/");
  CHECK(again->until([](const hearing& h) { return h.known.contains("nodes/n1"); }));
}

TEST_CASE("without a quorum nobody knows what becomes of a request, and with it all goes on",
          "[zookeeper]") {
  if (!shared_server())
    return;
  const auto servers = zookeeper_server::ensemble(3);
  std::string addresses;
  for (const auto& each : servers) {
    each->launch();
    addresses += (addresses.empty() ? "" : ",") + each->address();
  }
  for (const auto& each : servers)
    each->wait_until_it_serves();
  scene s{at(addresses, new_root()), 3s};
  REQUIRE(s.put("topics/a", 0, "one").version == 1);
  const auto heard = s.follow("topics/");
  servers[0]->kill();
  CHECK(s.get("topics/a").version == 1);
  servers[1]->kill();
  CHECK(heard->until(is_down));
  CHECK(s.failing_put("topics/a", 1, "two").code == ec::timed_out);
  servers[1]->start();
  CHECK(heard->until(is_up));
  CHECK(s.put("topics/a", 1, "two") == versioned_record{2, "two"});
}

TEST_CASE("records belong to a user and a secret", "[zookeeper]") {
  const auto* const server = shared_server();
  if (!server)
    return;
  const auto root = new_root();
  const auto as = [&](const std::string& user, const std::string& secret) {
    return zookeeper_options{server->address(), 2s, root, user, secret};
  };
  scene owner{as("broker", "right")};
  REQUIRE(owner.put("topics/a", 0, "one").version == 1);
  scene friendly{as("broker", "right")};
  CHECK(friendly.get("topics/a").value == "one");
  const auto stranger =
      GENERATE(values<std::pair<std::string, std::string>>({{"broker", "wrong"}, {"", ""}}));
  scene other{as(stranger.first, stranger.second)};
  const auto why = other.failing_put("topics/a", 1, "two");
  CHECK(why.code == ec::not_allowed);
  CHECK_THAT(why.detail, Catch::Contains("coordinator.secret"));
  CHECK(other.failing_put("topics/b", 0, "one").code == ec::not_allowed);
  CHECK_THAT(other.alarm(true), Catch::Contains("coordinator.secret"));
  CHECK(owner.get("topics/a") == versioned_record{1, "one"});
}

TEST_CASE("who follows what another user's nodes hide hears of it when they are gone",
          "[zookeeper]") {
  const auto* const server = shared_server();
  if (!server)
    return;
  const auto root = new_root();
  scene open{at(server->address(), root)};
  scene owner{{server->address(), 2s, root, "broker", "right"}};
  // The owner closes what it finds at its start. That is over before its second answer.
  for (int i = 0; i < 2; ++i)
    REQUIRE(owner.get("topics/a") == versioned_record{});
  REQUIRE(open.put("topics/a", 0, "one").version == 1);
  REQUIRE(owner.put("partitions/9/0", 0, "hidden").version == 1);
  const auto heard = open.begin_to_follow("partitions/9/");
  CHECK_THAT(open.alarm(true), Catch::Contains("coordinator.secret"));
  CHECK(open.get("topics/a").version == 1);
  REQUIRE(owner.put("partitions/9/0", 1, "") == versioned_record{});
  CHECK(heard->until([](const hearing& h) { return h.messages == 1 && h.known.empty(); }));
  (void)open.alarm(false);
}

TEST_CASE("what was asked of a coordinator that ends is answered", "[zookeeper]") {
  scene s{at("127.0.0.1:" + std::to_string(system_test::free_port()), new_root())};
  caf::scoped_actor asker{s.system};
  auto asked = asker->request(s.coordinator, patience, atom::get_v, std::string{"topics/a"});
  caf::anon_send_exit(s.coordinator, caf::exit_reason::user_shutdown);
  asked.receive([](const versioned_record&) { FAIL("there is no server"); },
                [](const caf::error& why) { CHECK(to_failure(why).code == ec::stopping); });
}

static void change_many(const std::string& name, void (zookeeper_relay::*before_the_second)()) {
  const auto* const server = shared_server();
  if (!server)
    return;
  constexpr std::size_t count = 5'000;
  const auto root = new_root();
  zookeeper_relay relay{server->port()};
  scene s{at(server->address(), root)}, far{at(relay.address(), root)};
  const auto heard = far.follow("partitions/");
  for (const std::uint64_t version : {0, 1}) {
    if (version == 1)
      (relay.*before_the_second)();
    const auto begin = std::chrono::steady_clock::now();
    const auto since = [&] {
      const auto passed = std::chrono::steady_clock::now() - begin;
      return std::to_string(std::chrono::duration_cast<milliseconds>(passed).count()) + " ms";
    };
    for (std::size_t each = 0; each < count; ++each)
      caf::anon_send(s.coordinator, atom::put_v, "partitions/1/" + name + std::to_string(each),
                     version, "version " + std::to_string(version + 1));
    CHECK(s.list("partitions/1/").size() == count);
    std::cout << count << " records " << (version == 0 ? "made" : "changed") << " and listed in "
              << since();
    CHECK(heard->until([&](const hearing& h) {
      return h.known.size() == count && std::ranges::all_of(h.known, [&](const auto& r) {
               return r.second.version == version + 1;
             });
    }));
    std::cout << ", told to a follower after " << since() << "\n";
  }
}

TEST_CASE("thousands of records change at once", "[zookeeper]") {
  change_many("", &zookeeper_relay::go_on);
}

TEST_CASE("also who follows more than ZooKeeper takes watches for at once hears all after a cut",
          "[zookeeper]") {
  change_many(std::string(200, 'x'), &zookeeper_relay::cut);
}
