// Messages that are looked at, put together from several partitions.
#include "storage/model/time_merge.hpp"
#include "tests/unit/client/client_fixture.hpp"

#include <catch2/catch.hpp>

using namespace waybill;
using namespace waybill::testing;

namespace {

using words = std::vector<std::string>;

/// Partition 0 has a0, a1, …, partition 1 has b0, …, and each took its messages in turn.
struct browsed_partitions {
  browsed_partitions() {
    depot.put("orders", 0, numbered("a", 8));
    depot.put("orders", 1, numbered("b", 5));
  }
  words browse(const browse_options& what) {
    words bodies;
    c.browse("orders", what, [&](const browsed_message& m) {
      bodies.push_back(m.body);
      return true;
    });
    return bodies;
  }
  fake_depot depot{{.topics = {{"orders", 2}}}};
  client c{depot.address(), quick()};
};

} // namespace

TEST_CASE("messages of all partitions come by the time at which they were published", "[browse]") {
  browsed_partitions here;
  CHECK(here.browse({}) ==
        words{"a0", "b0", "a1", "b1", "a2", "b2", "a3", "b3", "a4", "b4", "a5", "a6", "a7"});
  CHECK(here.browse({.partition = 1}) == numbered("b", 5));
  CHECK(here.browse({.most = 3}) == words{"a0", "b0", "a1"});
  CHECK(here.browse({.places = {{0, message_offset{6}}, {1, message_offset{5}}}}) ==
        words{"a6", "a7"});
}

TEST_CASE("the newest are those of all partitions together", "[browse]") {
  browsed_partitions here;
  const auto newest = [&](std::uint64_t count) {
    return here.browse({.from = browse_options::start::newest, .newest = count});
  };
  CHECK(newest(2) == words{"a6", "a7"});
  CHECK(newest(5) == words{"a4", "b4", "a5", "a6", "a7"});
  CHECK(newest(100).size() == 13);
}

TEST_CASE("who follows gets what comes, and ends when he says so", "[browse]") {
  browsed_partitions here;
  words bodies;
  here.c.browse("orders",
                {.from = browse_options::start::latest,
                 .follow = true,
                 .goes_on =
                     [&, is_sent = false]() mutable {
                       if (!std::exchange(is_sent, true))
                         here.depot.put("orders", 1, {"new", "newer"});
                       return true;
                     }},
                [&](const browsed_message& m) {
                  bodies.push_back(m.body);
                  return bodies.size() < 2;
                });
  CHECK(bodies == words{"new", "newer"});
}

TEST_CASE("a partition's own order stays, whatever its clock said", "[browse]") {
  struct item {
    wall_time published{};
    int number = 0;
  };
  const auto at = [](int ms) { return wall_time{milliseconds{ms}}; };
  time_merge<item> merge{2};
  CHECK(merge.lacks() == 0u);
  merge.add(0, {{at(5), 1}, {at(3), 2}});
  CHECK(merge.lacks() == 1u);
  merge.add(1, {{at(4), 3}});
  merge.end(1);
  CHECK_FALSE(merge.lacks());
  CHECK(merge.take()->item.number == 3);
  CHECK(merge.take()->item.number == 1);
  CHECK(merge.take()->item.number == 2);
  CHECK(merge.lacks() == 0u);
  merge.end(0);
  CHECK_FALSE(merge.lacks());
  CHECK_FALSE(merge.take());
  merge.open_again();
  CHECK(merge.lacks() == 0u);
}
