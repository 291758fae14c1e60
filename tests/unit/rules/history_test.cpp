// What a leader writes down of its messages' lives: small, bounded, and never about itself.
#include "actors/rules/books/history.hpp"

#include <catch2/catch.hpp>

using namespace std::chrono_literals;

namespace waybill {
namespace {

constexpr wall_time start{1'700'000'000'000ms};
moment after_start(milliseconds ms) { return {5s + ms, start + ms}; }

entry made(std::uint64_t index, std::uint32_t messages) {
  entry e;
  e.index = log_index{index};
  e.message_count = messages;
  return e;
}

delivery_order order(std::uint64_t consumer, std::uint64_t offset, std::uint32_t attempt = 1) {
  return {consumer_id{consumer}, message_offset{offset}, attempt};
}

offset_range range(std::uint64_t first, std::uint64_t end) {
  return {message_offset{first}, message_offset{end}};
}

} // namespace

TEST_CASE("a history tells since when entries were on whose disk, and committed", "[history]") {
  history seen{"1", log_index{10}};
  seen.begins("2", log_index{10});
  CHECK_FALSE(seen.due());
  seen.appended(made(11, 0));
  seen.appended(made(12, 3));
  seen.appended(made(13, 1));
  seen.stored_here(log_index{12}, after_start(1ms));
  seen.stored_here(log_index{13}, after_start(1ms));
  seen.stored("2", log_index{12}, after_start(2ms));
  seen.committed(log_index{12}, after_start(2ms));
  seen.stored("2", log_index{13}, after_start(4ms));
  seen.committed(log_index{13}, after_start(4ms));
  REQUIRE(seen.due() == 5s + 1ms + history::patience);
  const auto told = seen.take();
  const std::vector<log_steps> wanted{
      {"1", log_index{10}, {{log_index{13}, start + 1ms}}},
      {"2", log_index{10}, {{log_index{12}, start + 2ms}, {log_index{13}, start + 4ms}}},
      {"", log_index{10}, {{log_index{12}, start + 2ms}, {log_index{13}, start + 4ms}}}};
  CHECK(told.reached == wanted);
  CHECK(told.left_out == 0);
}

TEST_CASE("a replica that begins anew further back is not told of twice", "[history]") {
  history seen{"1", log_index{}};
  for (std::uint64_t index = 1; index <= 3; ++index)
    seen.appended(made(index, 1));
  seen.begins("2", log_index{});
  seen.stored("2", log_index{2}, after_start(1ms));
  seen.begins("2", log_index{});
  seen.stored("2", log_index{1}, after_start(2ms));
  seen.stored("2", log_index{3}, after_start(3ms));
  CHECK(seen.take().reached ==
        std::vector<log_steps>{
            {"2", log_index{}, {{log_index{2}, start + 1ms}, {log_index{3}, start + 3ms}}}});
}

TEST_CASE("of entries without messages no history tells, so that none tells of itself",
          "[history]") {
  history seen{"1", log_index{10}};
  for (std::uint64_t index = 11; index < 100; ++index) {
    seen.appended(made(index, 0));
    seen.stored_here(log_index{index}, after_start(1ms));
    seen.committed(log_index{index}, after_start(1ms));
  }
  CHECK_FALSE(seen.due());
  seen.appended(made(100, 1));
  seen.stored_here(log_index{100}, after_start(2ms));
  REQUIRE(seen.due());
  CHECK(seen.take().reached ==
        std::vector<log_steps>{{"1", log_index{99}, {{log_index{100}, start + 2ms}}}});
}

TEST_CASE("neighbours that go to one consumer together are one range", "[history]") {
  history seen{"1", log_index{}};
  seen.joined(consumer_id{7}, "billing", "ann");
  seen.joined(consumer_id{8}, "billing", "bob");
  const std::vector<delivery_order> first{order(7, 0), order(7, 1), order(8, 2), order(8, 3)};
  const std::vector<delivery_order> second{order(8, 4), order(8, 5, 2)};
  seen.delivered(first, after_start(0ms));
  seen.delivered(second, after_start(0ms));
  const std::vector<offset_range> back{range(3, 5)};
  seen.given_back(consumer_id{8}, back, after_start(9ms));
  const auto told = seen.take();
  using way = handed_range::way;
  CHECK(told.consumers == std::vector<history_consumer>{{"billing", "ann"}, {"billing", "bob"}});
  CHECK(told.handed ==
        std::vector<handed_range>{{way::delivered, range(0, 2), 0, 1, start},
                                  {way::delivered, range(2, 5), 1, 1, start},
                                  {way::delivered, range(5, 6), 1, 2, start},
                                  {way::given_back, range(3, 5), 1, 0, start + 9ms}});
}

TEST_CASE("only one record of a history is on its way, and what is not written is known",
          "[history]") {
  history seen{"1", log_index{}};
  seen.joined(consumer_id{7}, "billing", "ann");
  const std::vector<delivery_order> one{order(7, 0)}, another{order(7, 9)};
  seen.delivered(one, after_start(0ms));
  const auto first = seen.take();
  seen.delivered(another, after_start(5ms));
  CHECK_FALSE(seen.due());
  REQUIRE(seen.unwritten().size() == 2);
  CHECK(seen.unwritten()[0] == first);
  CHECK(seen.unwritten()[1].consumers == first.consumers); // each is read by itself
  seen.written();
  CHECK(seen.due() == 5s + 5ms + history::patience);
  CHECK(seen.unwritten().size() == 1);
}

TEST_CASE("a history that fills is written early, and counts what it has no room for",
          "[history]") {
  history seen{"1", log_index{}};
  seen.joined(consumer_id{7}, "billing", "ann");
  const auto deliver = [&](std::uint64_t n) {
    const std::vector<delivery_order> one{order(7, 2 * n)};
    seen.delivered(one, after_start(milliseconds{n}));
  };
  std::uint64_t n = 0;
  for (; n < history::much; ++n) {
    deliver(n);
    CHECK(seen.due() == 5s + (n + 1 < history::much ? history::patience : history::soon));
  }
  for (; n < history::most / 2; ++n)
    deliver(n);
  CHECK(seen.due() == 5s);
  for (; n < history::most + 3; ++n)
    deliver(n);
  const auto told = seen.take();
  CHECK(told.handed.size() == history::most);
  CHECK(told.left_out == 3);
  CHECK(told.left_out_since == start + milliseconds{history::most});
  seen.written();
  deliver(n);
  CHECK(seen.take().left_out == 0);
}

TEST_CASE("times in a history never fall, and leave no record that cannot be written",
          "[history]") {
  history seen{"1", log_index{}};
  seen.joined(consumer_id{7}, "billing", "ann");
  const std::vector<delivery_order> first{order(7, 0)}, second{order(7, 2)}, third{order(7, 4)};
  seen.delivered(first, after_start(0ms));
  seen.delivered(second, {6s, start - 1h}); // the clock was set back
  seen.delivered(third, {7s, start + 1'000h});
  const auto told = seen.take();
  REQUIRE(told.handed.size() == 2);
  CHECK(told.handed[1].at == start);
  CHECK(told.left_out == 1);
  CHECK(told.left_out_since - start <= 24h);
}

} // namespace waybill
