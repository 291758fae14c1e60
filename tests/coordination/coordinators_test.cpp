// What both coordinators promise, ZooKeeper's and the embedded one.
#include "tests/coordination/scene.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::test;

namespace {

/// Nothing when there is no ZooKeeper to be had.
std::unique_ptr<scene> either_coordinator() {
  if (GENERATE(false, true))
    return std::make_unique<scene>();
  const auto* const server = shared_server();
  return server
             ? std::make_unique<scene>(zookeeper_options{server->address(), 4s, new_root(), {}, {}})
             : nullptr;
}

} // namespace

TEST_CASE("a record is written only over the version that it has", "[coordinator]") {
  const auto s = either_coordinator();
  if (!s)
    return;
  const std::string key = "topics/orders";
  CHECK(s->get(key) == versioned_record{});
  CHECK(s->put(key, 3, "too early") == versioned_record{});
  CHECK(s->put(key, 0, "one") == versioned_record{1, "one"});
  CHECK(s->put(key, 0, "another") == versioned_record{1, "one"});
  CHECK(s->put(key, 1, "two") == versioned_record{2, "two"});
  CHECK(s->put(key, 1, "late") == versioned_record{2, "two"});
  CHECK(s->get(key) == versioned_record{2, "two"});
  SECTION("also when it is to be removed") {
    CHECK(s->put(key, 1, "") == versioned_record{2, "two"});
    CHECK(s->put(key, 2, "") == versioned_record{});
    CHECK(s->get(key) == versioned_record{});
    CHECK(s->put(key, 0, "") == versioned_record{});
    CHECK(s->put(key, 0, "again") == versioned_record{1, "again"});
  }
}

TEST_CASE("of many who write over the same version one succeeds", "[coordinator]") {
  const auto s = either_coordinator();
  if (!s)
    return;
  constexpr int writers = 50;
  REQUIRE(s->put("partitions/7/0", 0, "nobody").version == 1);
  for (int each = 0; each < writers; ++each)
    caf::anon_send(s->coordinator, atom::put_v, std::string{"partitions/7/0"}, std::uint64_t{1},
                   "writer " + std::to_string(each));
  const auto after = s->put("partitions/7/0", 1, "the last");
  CHECK(after.version == 2);
  CHECK(after.value != "the last");
  CHECK(s->get("partitions/7/0") == after);
}

TEST_CASE("a list has all records below its prefix and no others", "[coordinator]") {
  const auto s = either_coordinator();
  if (!s)
    return;
  CHECK(s->list("topics/").empty());
  for (const auto* const each : {"topics/a", "topics/b", "partitions/1/0", "partitions/1/1",
                                 "partitions/12/0", "topicsome/c"})
    REQUIRE(s->put(each, 0, each).version == 1);
  const auto keys = [&](const std::string& prefix) {
    std::vector<std::string> found;
    for (const auto& [key, record] : s->list(prefix)) {
      CHECK(record == versioned_record{1, key});
      found.push_back(key);
    }
    return found;
  };
  CHECK(keys("topics/") == std::vector<std::string>{"topics/a", "topics/b"});
  CHECK(keys("partitions/1/") == std::vector<std::string>{"partitions/1/0", "partitions/1/1"});
  CHECK(keys("partitions/") ==
        std::vector<std::string>{"partitions/1/0", "partitions/1/1", "partitions/12/0"});
}

TEST_CASE("who follows a prefix hears first of all there is, and then of every change",
          "[coordinator]") {
  const auto s = either_coordinator();
  if (!s)
    return;
  const auto early = s->follow("partitions/5/");
  CHECK(early->known.empty());
  REQUIRE(s->put("partitions/5/0", 0, "one").version == 1);
  REQUIRE(s->put("partitions/5/1", 0, "one").version == 1);
  REQUIRE(s->put("partitions/55/0", 0, "of another topic").version == 1);
  CHECK(early->until([](const hearing& h) { return h.known.size() == 2; }));
  const auto late = s->follow("partitions/5/");
  CHECK(late->known.size() == 2);
  REQUIRE(s->put("partitions/5/0", 1, "two").version == 2);
  REQUIRE(s->put("partitions/5/1", 1, "").version == 0);
  for (const auto& each : {early, late})
    CHECK(each->until([](const hearing& h) {
      return h.known == hearing::records{{"partitions/5/0", {2, "two"}}};
    }));
  SECTION("also when all of it had gone and comes again") {
    REQUIRE(s->put("partitions/5/0", 2, "").version == 0);
    CHECK(early->until([](const hearing& h) { return h.known.empty(); }));
    REQUIRE(s->put("partitions/5/3", 0, "new").version == 1);
    CHECK(early->until([](const hearing& h) { return h.known.contains("partitions/5/3"); }));
  }
  CHECK(early->sessions.back() == coordinator_session::up);
}

TEST_CASE("a flush is answered after the followers have been sent all that was written before",
          "[coordinator]") {
  const auto s = either_coordinator();
  if (!s)
    return;
  constexpr std::size_t written = 30;
  CHECK(s->known_at_flush("amqp/", [] {}).empty());
  const auto known = s->known_at_flush("amqp/", [&] {
    for (std::size_t each = 0; each < written; ++each)
      s->put("amqp/queues/" + std::to_string(each), 0, "a queue");
  });
  CHECK(known.size() == written);
  const auto left = s->known_at_flush("amqp/", [&] { s->put("amqp/queues/0", 1, ""); });
  CHECK(left.size() == written - 1);
}

TEST_CASE("a flush of an embedded coordinator waits for writes that are under way",
          "[coordinator]") {
  scene s;
  const auto known = s.known_at_flush("amqp/", [&] {
    for (int each = 0; each < 30; ++each)
      caf::anon_send(s.coordinator, atom::put_v, "amqp/queues/" + std::to_string(each),
                     std::uint64_t{0}, std::string{"a queue"});
  });
  CHECK(known.size() == 30);
}

TEST_CASE("a flush brings what another node has written", "[coordinator]") {
  const auto* const server = shared_server();
  if (!server)
    return;
  const zookeeper_options both{server->address(), 4s, new_root(), {}, {}};
  scene here{both}, there{both};
  for (std::size_t round = 1; round <= 10; ++round) {
    const auto key = "amqp/bindings/" + std::to_string(round) + "/orders";
    CHECK(here.known_at_flush("amqp/", [&] { there.put(key, 0, "bound"); }).size() == round);
  }
}

TEST_CASE("an announced record is there for everybody, and can be announced anew",
          "[coordinator]") {
  const auto s = either_coordinator();
  if (!s)
    return;
  const auto heard = s->follow("nodes/");
  s->announce("nodes/n1", "first");
  CHECK(s->get("nodes/n1").value == "first");
  s->announce("nodes/n1", "second");
  CHECK(s->get("nodes/n1").value == "second");
  CHECK(s->list("nodes/").size() == 1);
  CHECK(heard->until([](const hearing& h) {
    return h.known.contains("nodes/n1") && h.known.at("nodes/n1").value == "second";
  }));
}

TEST_CASE("what was announced to an embedded coordinator is not in the store", "[coordinator]") {
  scene s;
  s.announce("nodes/n1", "here");
  REQUIRE(s.put("topics/a", 0, "a topic").version == 1);
  const auto stored = s.node->data->records("coordinator/");
  REQUIRE(stored);
  REQUIRE(stored->size() == 1);
  CHECK(stored->front().first == "coordinator/topics/a");
}
