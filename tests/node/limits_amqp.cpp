// What AMQP clients may take, driven to its end.
#include "tests/node/amqp_peer.hpp"
#include "tests/node/limits_support.hpp"
#include "tests/node/raw_peer.hpp"

namespace waybill::test {

namespace {

std::uint16_t amqp_port_of(small_house& house) { return house.node().running().amqp_port(); }

void expect_close(const amqp_peer::heard& told, amqp::method_id which, unsigned code,
                  const std::string& words) {
  REQUIRE(told.what == which);
  CHECK(told.code() == code);
  CHECK_THAT(told.arguments, Catch::Contains(words));
}

void amqp_channels() {
  small_house house{{.flags = {amqp_anywhere, flag("amqp.channels-max", 2)}}};
  amqp_peer peer{amqp_port_of(house)};
  peer.open().say(amqp::id::channel_open, 2).u8(0);
  CHECK(peer.next().what == amqp::id::channel_open_ok);
  peer.say(amqp::id::channel_open, 3).u8(0);
  expect_close(peer.next(), amqp::id::connection_close, 530, "amqp.channels-max");
  house.finish();
}

void amqp_frames() {
  small_house house{{.flags = {amqp_anywhere, flag("amqp.frame-max", 4'096)}}};
  amqp_peer peer{amqp_port_of(house)};
  peer.open().declare_queue("jobs");
  peer.select_confirms();
  peer.publish("jobs", std::string(10'000, 'x'));
  CHECK(peer.next().what == amqp::id::basic_ack);
  peer.frame_max += amqp::frame_overhead; // as a client that forgets the frame's own bytes
  peer.publish("jobs", std::string(10'000, 'x'));
  CHECK(peer.next().what == amqp::id::basic_ack);
  ++peer.frame_max;
  peer.publish("jobs", std::string(10'000, 'x'));
  expect_close(peer.next(), amqp::id::connection_close, 501, "4105 bytes");
  house.finish();
}

void amqp_heartbeat() {
  small_house house{{.flags = {amqp_anywhere, "--amqp.heartbeat=1s"}}};
  amqp_peer silent{amqp_port_of(house)}, without{amqp_port_of(house)};
  without.open();
  CHECK(silent.open(1s).offered_heartbeat == 1);
  CHECK(silent.is_dropped());
  CHECK(house.node().has_said("it has missed two heartbeats"));
  CHECK(without.declare_queue("jobs").what == amqp::id::queue_declare_ok);
  house.finish();
}

void amqp_exchanges() {
  small_house house{{.flags = {amqp_anywhere, flag("amqp.exchanges-max", 2)}}};
  amqp_peer peer{amqp_port_of(house)};
  peer.open();
  for (const auto* const name : {"a", "b", "a"})
    CHECK(peer.declare_exchange(name).what == amqp::id::exchange_declare_ok);
  house.expect_near("amqp.exchanges-max");
  expect_close(peer.declare_exchange("c"), amqp::id::channel_close, 406, "amqp.exchanges-max");
  house.finish();
}

void amqp_bindings() {
  small_house house{{.flags = {amqp_anywhere, flag("amqp.bindings-max", 2)}}};
  amqp_peer peer{amqp_port_of(house)}, other{amqp_port_of(house)};
  peer.open().declare_queue("jobs");
  for (const auto* const key : {"a", "b", "a"})
    CHECK(peer.bind("jobs", key).what == amqp::id::queue_bind_ok);
  house.expect_near("amqp.bindings-max");
  expect_close(peer.bind("jobs", "c"), amqp::id::channel_close, 406, "amqp.bindings-max");
  other.open().say(amqp::id::queue_delete).u16(0).short_text("jobs").u8(0);
  CHECK(other.next().what == amqp::id::queue_delete_ok);
  house.expect_over("amqp.bindings-max");
  house.finish();
}

void amqp_exclusive_bytes() {
  small_house house{{.flags = {amqp_anywhere, flag("amqp.exclusive-bytes-max", 64 * kib)}}};
  amqp_peer peer{amqp_port_of(house)};
  constexpr std::uint8_t exclusive = 4;
  peer.open().say(amqp::id::queue_declare).u16(0).short_text("own").u8(exclusive).long_text({});
  CHECK(peer.next().what == amqp::id::queue_declare_ok);
  peer.select_confirms();
  for (const auto answer : {amqp::id::basic_ack, amqp::id::basic_ack, amqp::id::basic_nack}) {
    peer.publish("own", std::string(16 * kib, 'x'));
    CHECK(peer.next().what == answer);
  }
  house.expect_near("amqp.exclusive-bytes-max");
  peer.say(amqp::id::queue_purge).u16(0).short_text("own").u8(0);
  CHECK(peer.next().what == amqp::id::queue_purge_ok);
  house.expect_over("amqp.exclusive-bytes-max");
  house.finish();
}

void amqp_confirm_timeout() {
  small_house house{{.flags = {amqp_anywhere, "--amqp.confirm-timeout=3s"}}};
  amqp_peer peer{amqp_port_of(house)};
  peer.open().declare_queue("jobs");
  peer.select_confirms();
  house.hold_disk();
  peer.publish("jobs", "late");
  CHECK(peer.next().what == amqp::id::basic_nack);
  house.let_disk_go();
  CHECK(house.node().has_said("amqp.confirm-timeout"));
  peer.publish("jobs", "in time");
  CHECK(peer.next().what == amqp::id::basic_ack);
  house.finish();
}

void amqp_consumer_timeout() {
  small_house house{{.flags = {amqp_anywhere, "--amqp.consumer-timeout=300ms"}}};
  amqp_peer peer{amqp_port_of(house)};
  peer.open().declare_queue("jobs");
  peer.publish("jobs", "kept");
  peer.consume("jobs");
  CHECK(peer.next().what == amqp::id::basic_deliver);
  expect_close(peer.next(), amqp::id::channel_close, 406, "amqp.consumer-timeout");
  const auto again = house.admin().subscribe("jobs", "queue").next(patience);
  REQUIRE(again);
  CHECK(again->attempt() == 2);
  house.finish();
}

void amqp_fail_for() {
  small_house house{{.flags = {amqp_anywhere, "--amqp.fail-for=1s"}}};
  amqp_peer peer{amqp_port_of(house)};
  peer.open().declare_queue("jobs");
  peer.select_confirms();
  peer.publish("jobs", "poison");
  REQUIRE(peer.next().what == amqp::id::basic_ack);
  rpc_peer native{house.port()};
  peer_consumer from{native, "jobs", "queue"};
  for (std::size_t attempt = 1; attempt <= 21; ++attempt) {
    from.await(attempt);
    CHECK(from.nack(0) == ec::none);
  }
  CHECK(house.group("jobs", "queue").partitions[0].dead == 1);
  house.finish();
}

/// While the disk is held, a native and an AMQP publisher each send twice the bound.
void memory_bound() {
  small_house house{
      {.flags = {amqp_anywhere, flag("net.message-bytes-max", 16 * kib),
                 flag("net.batch-bytes-max", 32 * kib), flag("memory.bytes-max", 512 * kib)},
       .others_may_wait = true}};
  constexpr std::size_t count = 100, bytes = 10'000;
  house.admin().create_topic("orders", 1);
  amqp_peer blocked{amqp_port_of(house)};
  blocked.open().declare_queue("jobs");
  rpc_peer peer{house.port()};
  peer_producer to{peer, "orders", "heavy"};
  const auto batch = raw_batch(1, bytes);
  house.hold_disk();
  std::vector<kj::Promise<publish_answer>> answers;
  for (std::size_t i = 0; i < count; ++i) {
    answers.push_back(to.begin(batch));
    blocked.publish("jobs", std::string(bytes, 'x'));
  }
  peer.send_out();
  blocked.send({}, 100ms);
  house.expect_alarm("ALARM memory-full");
  house.let_disk_go();
  std::size_t taken = 0;
  publish_answer refused;
  while (taken < count && (refused = answers[taken].wait(peer.scope())).code == ec::none)
    ++taken;
  CHECK(refused.code == ec::overloaded);
  CHECK_THAT(refused.detail, Catch::Contains("memory.bytes-max"));
  CHECK(blocked.declare_queue("jobs").what == amqp::id::queue_declare_ok);
  CHECK(house.admin().describe_topic("jobs").partitions[0].held_messages == count);
  CHECK(to.publish_numbered(taken + 1, taken, batch).code == ec::none);
  house.expect_alarm("memory-full has cleared");
  house.finish();
}

} // namespace

void add_amqp_drivers(limit_drivers& to) {
  to["amqp.channels-max"] = amqp_channels;
  to["amqp.frame-max"] = amqp_frames;
  to["memory.bytes-max"] = memory_bound;
  to["amqp.heartbeat"] = amqp_heartbeat;
  to["amqp.exchanges-max"] = amqp_exchanges;
  to["amqp.bindings-max"] = amqp_bindings;
  to["amqp.exclusive-bytes-max"] = amqp_exclusive_bytes;
  to["amqp.confirm-timeout"] = amqp_confirm_timeout;
  to["amqp.consumer-timeout"] = amqp_consumer_timeout;
  to["amqp.fail-for"] = amqp_fail_for;
}

} // namespace waybill::test
