// Which acknowledgements wait for later ones.
#include "net/amqp/rules/ack_pacer.hpp"

#include <catch2/catch.hpp>

namespace waybill::amqp {

TEST_CASE("Only acks beyond an interval's first ones wait, and only until it ends") {
  using time = ack_pacer::time;
  ack_pacer pacer;
  for (std::uint32_t call = 0; call < ack_pacer::immediate_calls; ++call)
    REQUIRE(!pacer.defers(time{1'000}));
  CHECK(pacer.defers(time{1'030}));
  CHECK(pacer.time_left(time{1'030}) == time{70});
  CHECK(pacer.defers(time{1'099}));
  SECTION("and through the next interval") {
    CHECK(pacer.defers(time{1'100}));
    CHECK(pacer.time_left(time{1'100}) == ack_pacer::interval);
  }
  SECTION("but not after a pause") { CHECK(!pacer.defers(time{1'200})); }
  CHECK(!pacer.defers(time{1'200}));
}

TEST_CASE("Acks do not wait once half of the credit is used") {
  CHECK(!ack_pacer::leaves_room({1, 10}, {1, 1'000}));
  CHECK(ack_pacer::leaves_room({5, 500}, {10, 1'000}));
  CHECK(!ack_pacer::leaves_room({6, 500}, {10, 1'000}));
  CHECK(!ack_pacer::leaves_room({5, 501}, {10, 1'000}));
}

} // namespace waybill::amqp
