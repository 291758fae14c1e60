// What goes to a follower when, and what its answers mean.
#include "actors/rules/replication/follower_stream.hpp"

#include <catch2/catch.hpp>

namespace waybill::test {
namespace {

using namespace std::chrono_literals;

log_position at(std::uint64_t index) { return {log_index{index}, epoch{5}, hash128{index, index}}; }

/// Both logs have entry 3, and the leader's goes on.
follower_stream matched(follower_stream::options o = {}) {
  follower_stream stream{o};
  stream.begin(at(3), 100ms);
  return stream;
}

TEST_CASE("nothing is sent until it is known where the logs match", "[stream]") {
  follower_stream stream{{}};
  CHECK_FALSE(stream.next(at(10)));
  stream.begin(at(3), 0ms);
  CHECK(stream.next(at(10)) == at(3));
  CHECK_FALSE(stream.next(at(3)));
  stream.lose();
  CHECK_FALSE(stream.is_begun());
  CHECK_FALSE(stream.next(at(10)));
}

TEST_CASE("messages follow each other without waiting for answers, up to a bound", "[stream]") {
  SECTION("of messages") {
    auto stream = matched({.bytes_max = 1'000, .messages_max = 2});
    stream.sent(at(5), log_index{1}, 1, 100ms);
    CHECK(stream.next(at(10)) == at(5));
    stream.sent(at(6), log_index{1}, 1, 100ms);
    CHECK_FALSE(stream.next(at(10)));
    CHECK(stream.answered(at(5), 101ms));
    CHECK(stream.next(at(10)) == at(6));
  }
  SECTION("of bytes, whatever the size of one") {
    auto stream = matched({.bytes_max = 1'000, .messages_max = 9});
    stream.sent(at(4), log_index{1}, 5'000, 100ms);
    CHECK(stream.bytes() == 5'000);
    CHECK_FALSE(stream.next(at(10)));
    CHECK(stream.answered(at(4), 101ms));
    CHECK(stream.bytes() == 0);
    stream.sent(at(5), log_index{1}, 999, 102ms);
    CHECK(stream.next(at(10)) == at(5));
  }
}

TEST_CASE("an answer to one message answers all before it", "[stream]") {
  auto stream = matched();
  stream.sent(at(4), log_index{1}, 10, 100ms);
  stream.sent(at(5), log_index{1}, 10, 100ms);
  stream.sent(at(6), log_index{1}, 10, 100ms);
  CHECK(stream.answered(at(5), 101ms));
  CHECK(stream.bytes() == 10);
  CHECK_FALSE(stream.answered(at(4), 102ms)); // it was overtaken
  CHECK_FALSE(stream.is_even_with(at(6)));
  CHECK(stream.answered(at(6), 103ms));
  CHECK(stream.is_even_with(at(6)));
  CHECK_FALSE(stream.is_even_with(at(7)));
}

TEST_CASE("an answer that belongs to no message under way says nothing of the leader's log",
          "[stream]") {
  auto stream = matched();
  stream.sent(at(5), log_index{1}, 10, 100ms);
  CHECK_FALSE(stream.answered(at(4), 101ms));
  CHECK_FALSE(stream.answered(at(6), 101ms));
  CHECK_FALSE(stream.answered({log_index{5}, epoch{5}, hash128{9, 9}}, 101ms));
  CHECK_FALSE(stream.answered({log_index{5}, epoch{4}, hash128{5, 5}}, 101ms));
  stream.begin(at(3), 102ms);
  CHECK_FALSE(stream.answered(at(5), 103ms)); // of before
  CHECK(stream.bytes() == 0);
}

TEST_CASE("an empty message is answered like any other", "[stream]") {
  auto stream = matched();
  stream.sent(at(3), log_index{1}, 0, 100ms);
  CHECK(stream.next(at(10)) == at(3));
  CHECK_FALSE(stream.is_even_with(at(3)));
  CHECK(stream.answered(at(3), 101ms));
  CHECK(stream.is_even_with(at(3)));
}

TEST_CASE("who was sent an entry before it was committed is told, once all is answered",
          "[stream]") {
  auto stream = matched();
  CHECK(stream.must_hear(at(3), log_index{3}));
  stream.sent(at(4), log_index{3}, 10, 100ms);
  CHECK_FALSE(stream.must_hear(at(4), log_index{4})); // not now: it would wait behind that
  CHECK(stream.answered(at(4), 101ms));
  CHECK_FALSE(stream.must_hear(at(4), log_index{3}));
  CHECK(stream.must_hear(at(4), log_index{4}));
  stream.sent(at(4), log_index{4}, 0, 102ms);
  CHECK(stream.answered(at(4), 103ms));
  CHECK_FALSE(stream.must_hear(at(4), log_index{4}));
  stream.begin(at(4), 104ms); // perhaps another process by now
  CHECK(stream.must_hear(at(4), log_index{4}));
}

TEST_CASE("a follower is waited for since its last sign, while it owes an answer", "[stream]") {
  auto stream = matched();
  CHECK(stream.waiting(900ms) == 0ms);
  stream.sent(at(4), log_index{1}, 10, 1'000ms);
  stream.sent(at(5), log_index{1}, 10, 1'100ms);
  CHECK(stream.waiting(1'500ms) == 500ms);
  CHECK(stream.answered(at(4), 1'600ms));
  CHECK(stream.waiting(1'700ms) == 100ms);
  CHECK(stream.answered(at(5), 1'800ms));
  CHECK(stream.waiting(5'000ms) == 0ms);
}

} // namespace
} // namespace waybill::test
