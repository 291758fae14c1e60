// Two nodes' hubs over loopback: who is greeted, who is refused, and who counts as silent.
#include "actors/links/link.hpp"
#include "tests/unit/actors/hosted_hub.hpp"
#include "tests/unit/actors/slow_line.hpp"

#include <catch2/catch.hpp>

#include <atomic>
#include <thread>

#include <fcntl.h>
#include <sys/resource.h>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;

namespace {

/// Of large ones, which a test that fails would write out for minutes.
bool is_same(const std::string& answer, const std::string& large) {
  if (answer.size() != large.size())
    UNSCOPED_INFO("instead there came: " << answer.substr(0, 100));
  return answer == large;
}

/// This process may open no further file while it lives, but for one.
class last_file {
public:
  last_file() {
    REQUIRE(getrlimit(RLIMIT_NOFILE, &before_) == 0);
    const int next = fcntl(0, F_DUPFD, 0); // the least that is free
    REQUIRE(next >= 0);
    close(next);
    auto now = before_;
    now.rlim_cur = static_cast<rlim_t>(next) + 1;
    REQUIRE(setrlimit(RLIMIT_NOFILE, &now) == 0);
  }
  ~last_file() { setrlimit(RLIMIT_NOFILE, &before_); }

private:
  rlimit before_{};
};

} // namespace

TEST_CASE("a node reaches the door of the one that it looks for") {
  hosted_hub one{"depot-1"}, two{"depot-2"};
  const auto door = one.call(two.address(), "depot-2");
  REQUIRE(door);
  CHECK(ask(one, *door, "hello", link_patience) == "hello");
  const std::string large(20u << 20, 'x');
  CHECK(is_same(ask(one, *door, large, link_patience), large));
}

TEST_CASE("another node, another version and garbage are refused, with words for people") {
  hosted_hub one{"depot-1"}, two{"depot-2"}, newer{"depot-3", {.protocol = 7}};
  const auto other = one.call(two.address(), "depot-4");
  REQUIRE_FALSE(other);
  CHECK(other.error().code == ec::version_unsupported);
  CHECK(other.error().detail.find("tried to connect to node depot-4") != std::string::npos);
  CHECK(two.is_told("tried to connect to node depot-4"));
  const auto version = one.call(newer.address(), "depot-3");
  REQUIRE_FALSE(version);
  CHECK(version.error().detail.find("version 7") != std::string::npos);
  const auto itself = one.call(one.address(), "depot-1");
  REQUIRE_FALSE(itself);

  auto stranger = dial(two.address(), 5s);
  REQUIRE(stranger.line);
  const std::string garbage{
      "\x01\0\0\0\x7f\xff\xff\xff\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0", 32};
  const std::string_view part{garbage};
  REQUIRE(stranger.line->write({&part, 1}) == garbage.size());
  CHECK(ends(*stranger.line));
  CHECK(one.call(two.address(), "depot-2"));
}

TEST_CASE("a newer node links at an older version until its cluster has left that version") {
  std::atomic<std::uint32_t> lowest{6};
  hosted_hub older{"depot-1"};
  hosted_hub newer{"depot-2", {.protocol = 7, .lowest_protocol = [&] { return lowest.load(); }}};
  const auto called = older.call(newer.address(), "depot-2");
  REQUIRE(called);
  CHECK(ask(older, *called, "hello", link_patience) == "hello");
  CHECK(newer.hub->greet(dial(older.address(), link_patience).line, "depot-1",
                         newer.system.message_types<echo_actor>(), 6));
  lowest = 7;
  CHECK_FALSE(older.call(newer.address(), "depot-2"));
}

TEST_CASE("who says nothing is closed after its time, and further connections at once") {
  hosted_hub one{"depot-1", {.bounds = {.connections_max = 3, .greeting_timeout = 200ms}}};
  std::vector<dialled> all;
  for (int i = 0; i < 4; ++i)
    all.push_back(dial(one.address(), 5s));
  for (auto& each : all)
    CHECK(ends(*each.line));
  CHECK(one.is_told("links.connections-max"));
  CHECK(one.is_told("the handshake timed out"));
  hosted_hub two{"depot-2"};
  CHECK(two.call(one.address(), "depot-1"));
}

TEST_CASE("a message that takes longer than a node's patience arrives, and small ones beside it") {
  hosted_hub one{"depot-1", {.patience = 500ms}}, two{"depot-2", {.patience = 500ms}};
  slow_line line{two.address(), 2'000};
  const auto door = one.call(line.address(), "depot-2");
  REQUIRE(door);
  const std::string large(3u << 20, 'x');
  std::string answer;
  std::thread other{[&] { answer = ask(one, *door, large, 60s); }};
  for (int i = 0; i < 5; ++i)
    CHECK(ask(one, *door, "small", 30s) == "small");
  other.join();
  CHECK(is_same(answer, large));
}

TEST_CASE("a node of which no byte comes is let go, and who waits for its answer is told") {
  hosted_hub one{"depot-1", {.patience = 500ms}}, two{"depot-2", {.patience = 500ms}};
  slow_line line{two.address(), 100'000};
  const auto door = one.call(line.address(), "depot-2");
  REQUIRE(door);
  REQUIRE(ask(one, *door, "hello", link_patience) == "hello");
  line.hold();
  CHECK(ask(one, *door, "lost", 60s) == "timed_out");
  caf::scoped_actor watcher{one.system};
  watcher->monitor(caf::actor_cast<echo_actor>(door->actor));
  watcher->receive([](const caf::down_msg&) {},
                   caf::after(link_patience) >>
                       [] { FAIL("nobody said that it cannot be reached"); });
}

TEST_CASE("a node that was asleep itself takes no other one for silent") {
  hosted_hub one{"depot-1", {.patience = 1s}}, two{"depot-2", {.patience = 2s}};
  const auto door = two.call(one.address(), "depot-1");
  REQUIRE(door);
  REQUIRE(ask(two, *door, "hello", link_patience) == "hello");
  const std::string garbage(32, 'x');
  const std::string_view part{garbage};
  const auto stranger = dial(one.address(), 5s).line;
  REQUIRE(stranger);
  {
    const std::lock_guard lock{one.guard}; // the hub's thread waits for it with its alarm
    REQUIRE(stranger->write({&part, 1}) == garbage.size());
    std::this_thread::sleep_for(1'200ms); // so long it sleeps
  }
  CHECK(one.is_told("not a frame from another node"));
  CHECK(ask(two, *door, "hello", link_patience) == "hello");
}

TEST_CASE("a slow node makes nobody's memory grow beyond what may wait: its link is cut") {
  hosted_hub one{"depot-1", {.bounds = {.waiting_bytes_max = 8u << 20}}}, two{"depot-2"};
  slow_line line{two.address(), 1'000};
  const auto door = one.call(line.address(), "depot-2");
  REQUIRE(door);
  for (int i = 0; i < 12; ++i)
    caf::anon_send(caf::actor_cast<echo_actor>(door->actor), atom::trace_v,
                   std::string(1u << 20, 'x'));
  CHECK(one.is_told("links.waiting-bytes-max"));
  CHECK(ask(one, *door, "lost", link_patience) == "timed_out");
}

TEST_CASE("a node that calls again takes the place of its earlier connection") {
  hosted_hub one{"depot-1"}, two{"depot-2"};
  const auto first = one.call(two.address(), "depot-2");
  const auto second = one.call(two.address(), "depot-2");
  REQUIRE((first && second));
  CHECK(ask(one, *second, "hello", link_patience) == "hello");
  CHECK(ask(one, *first, "lost", link_patience) == "timed_out");
}

TEST_CASE("an answer that is too large for who asked is refused to them as well") {
  hosted_hub one{"depot-1", {.bounds = {.message_bytes_max = 1u << 20}}}, two{"depot-2"};
  const auto door = one.call(two.address(), "depot-2");
  REQUIRE(door);
  CHECK(ask(one, *door, std::string(1u << 20, 'x'), link_patience) == "message_too_large");
  CHECK(two.is_told("links.message-bytes-max"));
  CHECK(ask(one, *door, "hello", link_patience) == "hello");
}

TEST_CASE("a node that may open no further file says so, and lets others in when it may again") {
  hosted_hub one{"depot-1"}, two{"depot-2"};
  dialled waits;
  {
    const last_file taken_by_who_dials;
    waits = dial(one.address(), 5s);
    CHECK(one.is_told("Too many open files"));
  }
  REQUIRE(waits.line);
  const auto door =
      two.hub->greet(std::move(waits.line), "depot-1", two.system.message_types<echo_actor>());
  REQUIRE(door);
  CHECK(ask(two, *door, "hello", link_patience) == "hello");
}

TEST_CASE("a bell that rings while its owner wakes up keeps nobody awake") {
  link_bell bell;
  const auto sleeps = [&bell] {
    bell.falls_asleep();
    pollfd waiting{bell.socket(), POLLIN, 0};
    poll(&waiting, 1, 0);
    bell.wakes_up(waiting.revents != 0);
    return waiting.revents == 0;
  };
  std::atomic<int> round{0}, rung{0};
  constexpr int rounds = 20'000;
  std::thread other{[&] {
    for (int i = 1; i <= rounds; ++i) {
      while (round < i)
        std::this_thread::yield();
      bell.ring();
      rung = i;
    }
  }};
  int disturbed = 0;
  for (int i = 1; i <= rounds; ++i) {
    round = i;
    sleeps();
    while (rung < i)
      std::this_thread::yield();
    sleeps(); // it may have been written to late
    disturbed += sleeps() ? 0 : 1;
  }
  other.join();
  CHECK(disturbed == 0);
}

TEST_CASE("a lent thread writes in place of the hub, and wakes it only for what is left") {
  const auto bell = std::make_shared<link_bell>();
  link_outlet outlet{bell};
  const bool is_all_written = GENERATE(true, false);
  int writes = 0;
  bell->let_others_write([&] {
    ++writes;
    return is_all_written;
  });
  bell->falls_asleep();
  {
    const lent_thread here{0};
    outlet.push(1, {});
    outlet.push(1, {});
    CHECK(writes == 0);
  }
  CHECK(writes == 1);
  pollfd waiting{bell->socket(), POLLIN, 0};
  CHECK(poll(&waiting, 1, 0) == (is_all_written ? 0 : 1));
}

TEST_CASE("what lent threads send arrives, small or large, while the hub is at work too") {
  hosted_hub one{"depot-1"}, two{"depot-2"};
  const auto door = one.call(two.address(), "depot-2");
  REQUIRE(door);
  std::atomic<int> whole{0};
  const auto send = [&](std::size_t size) {
    caf::scoped_actor asker{one.system};
    const std::string text(size, 'x');
    for (int i = 0; i < 100; ++i) {
      std::optional<lent_thread> here{0};
      auto asked = asker->request(caf::actor_cast<echo_actor>(door->actor), link_patience,
                                  atom::trace_v, text);
      here.reset();
      asked.receive([&](const std::string& back) { whole += back == text; }, [](caf::error&) {});
    }
  };
  std::thread small{send, 10}, middle{send, 40'000};
  send(300'000);
  small.join();
  middle.join();
  CHECK(whole == 300);
}

TEST_CASE("a host that only this machine can reach is known by the addresses that it has here") {
  CHECK(leads_to_loopback("127.0.1.1"));
  CHECK(leads_to_loopback("::1"));
  CHECK_FALSE(leads_to_loopback("192.0.2.7"));
}
