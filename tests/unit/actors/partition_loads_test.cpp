// The order in which Kafka's batches get room.
#include "actors/partition_loads.hpp"

#include <catch2/catch.hpp>

using namespace std::chrono_literals;

TEST_CASE("a batch leaves room to one that has waited much longer, while that still waits") {
  waybill::longest_waiter waiter;
  CHECK_FALSE(waiter.goes_before(10s, 10s));
  waiter.enter(9s, 10s);
  waiter.enter(8s, 10s);
  waiter.enter(9s, 10s);
  CHECK(waiter.goes_before(9s, 10s));
  CHECK_FALSE(waiter.goes_before(8'500ms, 10s));
  CHECK_FALSE(waiter.goes_before(8s, 10s));

  SECTION("only its own admission ends that") {
    waiter.leave(9s);
    CHECK(waiter.goes_before(10s, 10s));
    waiter.leave(8s);
    CHECK_FALSE(waiter.goes_before(10s, 10s));
  }
  SECTION("one whose session has ended holds up nobody") {
    CHECK_FALSE(waiter.goes_before(11s, 11s));
    waiter.enter(10s, 11s);
    CHECK(waiter.goes_before(11s, 11s));
    CHECK_FALSE(waiter.goes_before(10s, 11s));
  }
}
