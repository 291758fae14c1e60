// Queues in memory: their turns and times, and the frames that reach them from other nodes.
#include "net/amqp/rules/memory_frames.hpp"
#include "storage/model/records_codec.hpp"

#include <catch2/catch.hpp>

namespace waybill::amqp {

namespace {

using queue_time = memory_queue_state::time;
constexpr memory_queue_state::consumer_number early_consumer{1}, late_consumer{2};

memory_message small_message() { return {shared_bytes{batch_of_messages({{{}, {}, "x"}}, {})}, 1}; }

/// The consumers' numbers, as digits.
std::string receivers_of(memory_queue_state& queue, int messages) {
  for (; messages > 0; --messages)
    REQUIRE(queue.add(small_message(), queue_time{0}));
  std::string numbers;
  for (const auto& each : queue.take_deliveries())
    numbers += std::to_string(each.to.value);
  return numbers;
}

} // namespace

TEST_CASE("a queue in memory drops its oldest message, whatever the priorities") {
  memory_queue_state queue;
  queue.set_options({.max_length = 2, .priorities = 9}, queue_time{0});
  for (const int priority : {1, 9, 0}) {
    auto message = small_message();
    message.priority = static_cast<std::uint8_t>(priority);
    REQUIRE(queue.add(message, queue_time{0}));
  }
  REQUIRE(queue.join(early_consumer, {}, queue_time{0}));
  CHECK(queue.take(early_consumer, queue_time{0}) == message_offset{1});
  CHECK(queue.take(early_consumer, queue_time{0}) == message_offset{2});
}

TEST_CASE("consumers of a queue in memory are served by priority, in turns, or one alone") {
  memory_queue_state queue;
  const auto [priority, single_active, expected] = GENERATE(
      table<int, bool, std::string>({{0, false, "1212"}, {1, false, "2211"}, {1, true, "11"}}));
  queue.set_options({.single_active = single_active}, queue_time{0});
  REQUIRE(queue.join(early_consumer, {{2, 1'000}}, queue_time{0}));
  REQUIRE(queue.join(late_consumer, {{2, 1'000}, priority}, queue_time{0}));
  CHECK(receivers_of(queue, 5) == expected);
  queue.leave(early_consumer, queue_time{0});
  CHECK(receivers_of(queue, 0) == (single_active ? "22" : ""));
  CHECK(queue.ready() == 3);
}

TEST_CASE("a delayed message in memory lives from the time at which it is due") {
  memory_queue_state queue;
  queue.set_options({.message_ttl = queue_time{10}}, queue_time{0});
  auto message = small_message();
  message.delay = queue_time{100};
  REQUIRE(queue.add(message, queue_time{0}));
  for (const auto& [now, ready] : {std::pair{99, 0u}, {100, 1u}, {109, 1u}, {110, 0u}}) {
    queue.pass_time(queue_time{now});
    CHECK(queue.ready() == ready);
  }
  CHECK(queue.take_drops().expired == 1);
  CHECK(queue.bytes() == 0);
}

TEST_CASE("a frame carries a message for many queues once, and no part of it is an item") {
  const auto message = small_message();
  const auto one = encode_memory_frame({1, 7, {{"a", message}}});
  const auto two = encode_memory_frame({1, 7, {{"a", message}, {"b", message}}});
  CHECK(two.find(message.batch.view()) == two.rfind(message.batch.view()));
  const auto read = decode_memory_frame(two);
  REQUIRE(read);
  REQUIRE(read->items.size() == 2);
  CHECK(read->items[1].topic == "b");
  CHECK(read->items[1].message.batch.view() == message.batch.view());
  for (auto size = encode_memory_frame({1, 7}).size() + 1; size < one.size(); ++size)
    CHECK_FALSE(decode_memory_frame(one.substr(0, size)));
}

} // namespace waybill::amqp
