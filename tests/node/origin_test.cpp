// What an outbox and an inbox rest on, at a whole node: a message's place, a producer's `since`, a
// producer that ends at its first failure, and the alarms that clients tell.
#include "tests/node/hosted_node.hpp"

#include "actors/context.hpp"
#include "actors/rules/alarms/told_alarms.hpp"

#include <catch2/catch.hpp>

#include <filesystem>

using namespace waybill;
using namespace waybill::test;
using namespace std::chrono_literals;

namespace {

struct origin_house {
  explicit origin_house(std::vector<std::string> flags = {})
      : node{{.directory = folder.path() + "/node", .flags = std::move(flags)}} {
    node.start();
    depot.emplace(node.server(), quiet());
    depot->create_topic("orders", 1);
  }

  /// Takes the topic's next message, and acknowledges it or makes it a dead letter.
  enum class fate : std::uint8_t { acked, buried };
  message settle_next(const std::string& topic, fate how) {
    auto clerk = depot->subscribe(topic, "billing", {.on_request = true});
    const auto m = clerk.take();
    REQUIRE(m);
    if (how == fate::acked) {
      clerk.ack_and_wait(*m);
      return *m;
    }
    clerk.bury(*m, "no");
    REQUIRE(comes_true(patience,
                       [&] { return depot->list_groups(topic).at(0).partitions.at(0).dead == 1; }));
    return *m;
  }
  message send_and_take() {
    depot->producer("orders").send("x");
    return settle_next("orders", fate::acked);
  }
  [[nodiscard]] std::optional<alarm_info> alarm(const std::string& name) {
    for (const auto& each : depot->alarms().raised)
      if (each.name == name)
        return each;
    return std::nullopt;
  }

  temporary_directory folder;
  hosted_node node;
  std::optional<client> depot;
};
using fate = origin_house::fate;

std::pair<std::string, std::uint64_t> place_of(const message& m) {
  return {m.log(), m.place().value};
}

std::future<ec> send_as(producer& from, std::uint64_t number, outgoing_message m) {
  const auto told = std::make_shared<std::promise<ec>>();
  from.send_numbered(0, batch_number{number}, {std::move(m)}, [told](const auto& outcome) {
    told->set_value(outcome ? ec::none : outcome.error().code);
  });
  return told->get_future();
}

} // namespace

TEST_CASE("a message keeps its place over redrives, a restart and a transfer") {
  origin_house house;
  house.depot->create_topic("second", 1);
  house.send_and_take();
  house.depot->producer("orders").send("x");
  const auto first = house.settle_next("orders", fate::buried);
  CHECK_FALSE(first.is_redriven());
  CHECK(first.place() == first.offset());
  CHECK(
      first.log().starts_with(std::to_string(house.depot->producer("orders").topic_id()) + "/0/"));
  house.node.end();
  house.node.start();
  house.depot->redrive_dead_letters("orders", "billing", 0, std::vector{first.offset()});
  const auto again = house.settle_next("orders", fate::buried);
  CHECK(again.is_redriven());
  CHECK(again.offset() != first.offset());
  CHECK(place_of(again) == place_of(first));
  house.depot->transfer_dead_letters("orders", "billing", 0, std::vector{again.offset()}, "second");
  const auto moved = house.settle_next("second", fate::acked);
  CHECK(place_of(moved) == place_of(first));
  CHECK(moved.header("waybill-original-id") == first.id());
  CHECK(moved.header("waybill-redrives") == "2");
}

TEST_CASE("the headers of a redrive count only where a node has written them") {
  origin_house house;
  const auto sent =
      house.depot->producer("orders").send({.headers = {{"waybill-original-id", "other/0/7"},
                                                        {"waybill-original-log", "1/0/1@7"},
                                                        {"waybill-redrives", "5"},
                                                        {"waybill-redriven-from", "other/0/9"}}});
  const auto first = house.settle_next("orders", fate::buried);
  CHECK(first.place() == sent.offset);
  CHECK(first.log() != "1/0/1");
  CHECK(house.depot->trace("orders", 0, sent.offset).came_from.empty());
  house.depot->redrive_dead_letters("orders", "billing", 0, std::vector{first.offset()});
  const auto again = house.settle_next("orders", fate::acked);
  CHECK(place_of(again) == place_of(first));
  CHECK(again.header("waybill-original-id") == first.id());
  CHECK(again.header("waybill-redrives") == "1");
}

TEST_CASE("an offset that is given again has another log") {
  origin_house house;
  message before;
  SECTION("in a topic that is made again") {
    before = house.send_and_take();
    house.depot->delete_topic("orders");
    house.depot->create_topic("orders", 1);
  }
  SECTION("after a restore, which also gives the epoch again") {
    const std::filesystem::path top{house.folder.path()};
    house.node.end();
    std::filesystem::copy(top / "node", top / "backup", std::filesystem::copy_options::recursive);
    house.node.start();
    before = house.send_and_take();
    house.node.end();
    std::filesystem::remove_all(top / "node");
    std::filesystem::rename(top / "backup", top / "node");
    house.node.start();
  }
  const auto after = house.send_and_take();
  CHECK(after.offset() == before.offset());
  CHECK(after.log() != before.log());
}

TEST_CASE("a message keeps its log when it comes again after a restart") {
  origin_house house;
  house.depot->producer("orders").send("x");
  const auto first = house.depot->subscribe("orders", "billing", {.on_request = true}).take();
  REQUIRE(first);
  house.node.end();
  house.node.start();
  CHECK(place_of(house.settle_next("orders", fate::acked)) == place_of(*first));
}

TEST_CASE("since stays while a partition knows a name, and changes when it has forgotten it") {
  origin_house house;
  const auto since = [&](const char* name) {
    return house.depot->producer("orders", {.name = name}).known_since().at(0);
  };
  const auto first = since("till");
  CHECK(first != 0);
  house.node.end();
  house.node.start();
  CHECK(since("till") == first);
  auto till = house.depot->producer("orders", {.name = "till", .ends_at_failure = true});
  house.depot->release_producer("orders", "till");
  CHECK(send_as(till, 1, {.body = "x"}).get() == ec::too_old_to_know);
  CHECK(since("till") != first);
}

TEST_CASE("no batch overtakes a failed one of a producer that ends at a failure") {
  origin_house house;
  outgoing_message bad;
  ec why = ec::none;
  SECTION("the library refuses it") {
    bad.body.assign((16u << 20) + 1, 'x');
    why = ec::message_too_large;
  }
  SECTION("the node refuses it") {
    house.depot->set_topic("orders", {.age = 1h});
    bad.delay = 2h;
    why = ec::bad_argument;
  }
  auto till = house.depot->producer("orders", {.name = "till", .ends_at_failure = true});
  CHECK(send_as(till, 1, {.body = "x"}).get() == ec::none);
  auto failed = send_as(till, 2, bad);
  auto later = send_as(till, 3, {.body = "y"});
  CHECK(failed.get() == why);
  CHECK(later.get() == ec::stopping);
  CHECK(house.depot->producer("orders", {.name = "till"}).last_batches().at(0).number.value == 1);
  CHECK_FALSE(house.alarm("producer-gave-up"));
}

TEST_CASE("acks that linger leave when no further message is at hand, and at the end") {
  origin_house house;
  auto till = house.depot->producer("orders");
  for (int i = 0; i < 30; ++i)
    till.send("x");
  // With a credit of 4 the node sends on only after acks.
  const consume_options lingering{.credit_messages = 4, .messages_max = 30, .ack_linger = 1h};
  CHECK(house.depot->consume(
            "orders", "billing", [](const message&) {}, lingering) == 30);
  CHECK(house.depot->list_groups("orders").at(0).partitions.at(0).acked == 30);
}

TEST_CASE("a stop ends the wait for a producer whose node is away") {
  origin_house house;
  house.node.end();
  std::stop_source stop;
  auto opening = std::async(std::launch::async, [&] {
    house.depot->producer("orders", {.stop_opening = stop.get_token()});
  });
  stop.request_stop();
  CHECK_THROWS_WITH(opening.get(), Catch::Contains("stopped waiting"));
}

TEST_CASE("a producer that has given up tells a node as soon as one is there") {
  origin_house house;
  auto till = house.depot->producer("orders", {.retry = {.delivery_timeout = 100ms}});
  house.node.end();
  CHECK_THROWS_AS(till.send("x"), unconfirmed_error);
  till.close(0ms);
  house.node.start();
  REQUIRE(comes_true(patience, [&] { return house.alarm("producer-gave-up").has_value(); }));
  CHECK_THAT(house.alarm("producer-gave-up")->detail, Catch::Contains("1 message(s) to orders"));
}

TEST_CASE("a client's alarm stands until it is taken back or not repeated") {
  origin_house house;
  house.depot->tell_alarms("shop.db", {{"disk-full", "forged"}, {"outbox-late", "a\nb"}}, 1h);
  REQUIRE(comes_true(patience, [&] { return house.alarm("outbox-late").has_value(); }));
  CHECK(house.alarm("outbox-late")->detail == "a?b");
  CHECK_FALSE(house.alarm("disk-full"));
  SECTION("taken back") { house.depot->tell_alarms("shop.db", {{"outbox-late", "", false}}, 1h); }
  SECTION("not repeated") { house.depot->tell_alarms("shop.db", {{"outbox-late", "c"}}, 20ms); }
  CHECK(comes_true(patience, [&] { return !house.alarm("outbox-late"); }));
}

TEST_CASE("one user's alarms are bounded, and end none of another's") {
  told_alarm_list list;
  for (int i = 0; i < 100; ++i)
    REQUIRE(list.take({"shop", std::to_string(i), {{"outbox-late", "so"}}, 1s}, 0s));
  CHECK(list.take({"shop", "more", {{"outbox-late", "so"}}, 1s}, 0s).error().code ==
        ec::limit_reached);
  CHECK(list.take({"shop", "0", {{"outbox-late", "so"}}, 5s}, 0s));
  CHECK(list.take({"bank", "0", {{"outbox-late", "", false}}, 1s}, 0s)->at(0).subject == "bank 0");
  CHECK(list.over(1s).size() == 99);
  CHECK(list.next() == 5s);
}
