// The AMQP gateway on a disk that stalls, fills or loses its power, and beside clients that are
// rude.
#include "tests/amqp/fuzz/frame_trial.hpp"
#include "tests/node/amqp_peer.hpp"
#include "tests/node/limits_support.hpp"

#include <random>

using namespace waybill;
using namespace waybill::test;
using namespace std::string_view_literals;

namespace {

constexpr milliseconds a_while{300};

std::uint16_t port_for_amqp(small_house& house) { return house.node().running().amqp_port(); }

/// @returns the highest number that is confirmed, with all before it, when the answers end
std::uint64_t read_confirms(amqp_peer& peer, std::uint64_t wanted) {
  std::uint64_t confirmed = 0;
  while (confirmed < wanted) {
    const auto told = peer.next();
    if (told.what == amqp::id::basic_ack)
      confirmed = amqp::wire_reader{told.arguments}.u64();
    else if (told.what != amqp::id::connection_blocked &&
             told.what != amqp::id::connection_unblocked)
      break;
  }
  return confirmed;
}

} // namespace

TEST_CASE("no confirm, commit-ok or close-ok comes before the disk has the message") {
  small_house house{{.flags = {amqp_anywhere}}};
  amqp_peer confirming{port_for_amqp(house)}, committing{port_for_amqp(house)},
      closing{port_for_amqp(house)};
  confirming.open().declare_queue("jobs");
  confirming.select_confirms();
  confirming.publish("jobs", "the producer is open");
  REQUIRE(confirming.next().what == amqp::id::basic_ack);
  committing.open().say(amqp::id::tx_select).bytes({});
  REQUIRE(committing.next().what == amqp::id::tx_select_ok);
  closing.open();
  house.hold_disk();
  for (auto* const each : {&confirming, &committing, &closing})
    each->publish("jobs", "an order");
  committing.say(amqp::id::tx_commit).bytes({});
  closing.say(amqp::id::connection_close, 0).u16(200).short_text({}).u32(0);
  for (auto* const each : {&confirming, &committing, &closing})
    CHECK(each->next(a_while).what == amqp::method_id{});
  house.let_disk_go();
  CHECK(confirming.next().what == amqp::id::basic_ack);
  CHECK(committing.next().what == amqp::id::tx_commit_ok);
  CHECK(closing.next().what == amqp::id::connection_close_ok);
  CHECK(house.group("jobs", "queue").partitions.front().ready == 4);
  house.finish();
}

TEST_CASE("a declared queue and its confirmed messages outlive a power cut at any moment") {
  std::mt19937_64 random{drawn_seed()};
  fault_env env;
  hosted_node node{{.env = &env, .flags = {amqp_anywhere, "--amqp.confirm-timeout=1s"}}};
  std::set<std::string> confirmed;
  for (std::uint64_t cut = 0; cut < 8; ++cut) {
    node.start();
    amqp_peer peer{node.running().amqp_port()};
    peer.open().select_confirms();
    env.cut_power_after(cut * 6 + random() % 6,
                        {.seed = random(), .mode = static_cast<tail>(random() % 3)});
    const auto queue = "jobs-" + std::to_string(cut);
    for (bool goes_on = peer.declare_queue(queue).what == amqp::id::queue_declare_ok; goes_on;) {
      const auto body = queue + " " + std::to_string(confirmed.size());
      peer.publish(queue, body);
      goes_on = peer.next().what == amqp::id::basic_ack && confirmed.insert(body).second;
    }
    node.cut_power(random());
  }
  node.start();
  REQUIRE_FALSE(confirmed.empty());
  amqp_peer peer{node.running().amqp_port()};
  client depot{node.server(), quiet()};
  peer.open();
  for (std::uint64_t cut = 0; cut < 8; ++cut) {
    const auto queue = "jobs-" + std::to_string(cut);
    REQUIRE(peer.declare_queue(queue).what == amqp::id::queue_declare_ok);
    auto from = depot.subscribe(queue, "queue", {.on_request = true});
    while (const auto taken = from.take())
      confirmed.erase(taken->body());
  }
  CHECK(confirmed == std::set<std::string>{});
}

TEST_CASE("a full disk blocks a publisher, which is told so and loses nothing") {
  const auto free = std::make_shared<std::atomic<std::uint64_t>>(1ull << 40);
  small_house house{{.flags = {amqp_anywhere},
                     .disk_free = [free] { return free->load(); },
                     .others_may_wait = true}};
  amqp_peer peer{port_for_amqp(house)};
  peer.open().declare_queue("jobs");
  peer.select_confirms();
  *free = 900u << 20;
  house.expect_alarm("ALARM disk-full");
  peer.publish("jobs", "an order");
  CHECK(peer.next().what == amqp::id::connection_blocked);
  *free = 1ull << 40;
  CHECK(read_confirms(peer, 1) == 1);
  house.finish();
}

TEST_CASE("garbage, half frames and oversized frames end their own connection alone") {
  small_house house{{.flags = {amqp_anywhere, "--net.login-timeout=2s"}}};
  amqp_peer halfway{port_for_amqp(house)}, stalled{port_for_amqp(house)};
  halfway.send("AMQP"sv);
  stalled.open().send("\1\0\1\0\0\0\x20\0\x32"sv);
  const std::pair<std::string_view, unsigned> wrongs[]{
      {"\3\0\1\xFF\xFF\xFF\xFF"sv, 501},           // 4 GiB
      {"\x08\0\0\0\0\0\0\0"sv, 501},               // no end
      {"GET / HTTP/1.1\r\n\r\n"sv, 501},           // no type
      {"\1\0\1\0\0\0\5\0\x32\0\x0A\0\xCE"sv, 502}, // half of a declare
      {"\x08\0\1\0\0\0\0\xCE"sv, 505},             // a heartbeat on a channel
      {"\3\0\1\0\0\0\1x\xCE"sv, 505},              // a body without a publish
      {"\1\0\7\0\0\0\4\0\x5A\0\x0A\xCE"sv, 504},   // a channel that is not open
      {"\1\0\1\0\0\0\4\0\x63\0\x63\xCE"sv, 540}};  // no method
  for (const auto& [bytes, code] : wrongs) {
    amqp_peer peer{port_for_amqp(house)};
    peer.open().send(bytes);
    const auto told = peer.next();
    REQUIRE(told.what == amqp::id::connection_close);
    CHECK(told.code() == code);
    peer.say(amqp::id::connection_close_ok, 0).bytes({});
    peer.send();
    CHECK(peer.is_dropped());
  }
  amqp_peer stranger{port_for_amqp(house)};
  stranger.send("GET / HTTP/1.1\r\n\r\n");
  CHECK(stranger.is_dropped());
  CHECK(halfway.is_dropped());
  house.finish();
}

TEST_CASE("methods in any order, with any bytes changed, leave the node serving") {
  std::mt19937_64 random{drawn_seed()};
  small_house house{{.flags = {amqp_anywhere}}};
  const auto seeds = frame_seeds();
  for (int round = 0; round < 150; ++round) {
    amqp_peer peer{port_for_amqp(house)};
    peer.open().declare_queue("jobs");
    peer.publish("jobs", "an order");
    peer.consume("jobs");
    for (int count = 0; count < 6; ++count) {
      auto bytes = seeds[random() % seeds.size()];
      if (random() % 3 == 0)
        bytes[random() % bytes.size()] = static_cast<char>(random() % 16);
      peer.send(bytes);
    }
    if (round % 2 == 0)
      peer.next(20ms);
  }
  CHECK(amqp_peer{port_for_amqp(house)}.open().declare_queue("other").what ==
        amqp::id::queue_declare_ok);
  house.finish();
}

TEST_CASE("a consumer that never reads holds a bounded part of its queue") {
  constexpr std::size_t count = 600, bytes = 100'000;
  small_house house{{.flags = {amqp_anywhere}}};
  amqp_peer deaf{port_for_amqp(house)};
  deaf.open().declare_queue("jobs");
  deaf.consume("jobs");
  house.send_at_once("jobs", count, bytes);
  auto other = house.admin().subscribe("jobs", "queue");
  for (std::size_t got = 0; got < count * 2 / 3; ++got) {
    const auto one = other.next(patience);
    REQUIRE(one);
    other.ack(*one);
  }
  other.close();
  house.finish();
}

TEST_CASE("a publisher is not read while its messages wait, and is read again afterwards") {
  small_house house{{.flags = {amqp_anywhere, flag("net.connection-bytes-max", 8u << 20)}}};
  amqp_peer peer{port_for_amqp(house)};
  peer.open().declare_queue("jobs");
  peer.select_confirms();
  house.hold_disk();
  std::uint64_t sent = 0;
  for (bool is_read = true; is_read && sent < 1'000; ++sent) {
    peer.publish("jobs", std::string(100'000, 'x'));
    is_read = peer.send({}, 1s);
  }
  CHECK(sent < 400);
  CHECK(peer.next().what == amqp::id::connection_blocked);
  house.let_disk_go();
  CHECK(peer.send());
  CHECK(read_confirms(peer, sent) == sent);
  house.finish();
}

TEST_CASE("a message counts against its connection for each of its queues") {
  small_house house{{.flags = {amqp_anywhere, flag("net.connection-bytes-max", 8u << 20)}}};
  amqp_peer peer{port_for_amqp(house)};
  peer.open();
  for (int i = 0; i < 20; ++i) {
    peer.declare_queue("copy-" + std::to_string(i));
    peer.bind("copy-" + std::to_string(i), "all");
  }
  peer.say(amqp::id::tx_select).bytes({});
  REQUIRE(peer.next().what == amqp::id::tx_select_ok);
  for (int i = 0; i < 2'000; ++i) // a megabyte, if each counted once
    peer.publish("all", "", "amq.direct");
  peer.say(amqp::id::tx_commit).bytes({});
  const auto told = peer.next();
  CHECK((told.what == amqp::id::channel_close && told.code() == 406));
  house.finish();
}

TEST_CASE("no close-ok comes if an unconfirmed publish is refused while the connection closes") {
  small_house house{{.flags = {amqp_anywhere}}};
  amqp_peer peer{port_for_amqp(house)};
  house.admin().create_topic("orders", 1);
  peer.open().select_confirms();
  peer.publish("orders", "the topic is known", "waybill.topics");
  REQUIRE(peer.next().what == amqp::id::basic_ack);
  house.admin().delete_topic("orders");
  amqp_peer closing{port_for_amqp(house)};
  closing.open().publish("orders", "an order", "waybill.topics");
  closing.say(amqp::id::connection_close, 0).u16(200).short_text({}).u32(0);
  const auto told = closing.next();
  CHECK(told.what != amqp::id::connection_close_ok);
  CHECK(told.code() == 404);
  house.finish();
}
