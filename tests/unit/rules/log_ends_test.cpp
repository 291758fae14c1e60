// Whom a replica asks before it claims, when again, and which answers count.
#include "actors/rules/replication/log_ends.hpp"

#include <catch2/catch.hpp>

namespace waybill::test {
namespace {

using namespace std::chrono_literals;
using nodes = std::vector<std::uint64_t>;

replica_end end_at(std::uint64_t node, std::uint64_t index) {
  return {{node, copy_id{node * 11}}, {log_index{index}, epoch{5}, {}}};
}

TEST_CASE("each node is asked once, and again while time passes", "[log_ends]") {
  log_ends asking{epoch{5}, 1'000ms, 500ms};
  const auto both = asking.ask(1'000ms, {2, 3});
  CHECK(both.whom == nodes{2, 3});
  CHECK(both.has_first);
  CHECK(asking.ask(1'400ms, {2, 3}).whom.empty());
  const auto again = asking.ask(1'500ms, {2, 3});
  CHECK(again.whom == nodes{2, 3});
  CHECK_FALSE(again.has_first);
}

TEST_CASE("who comes late has all the time to answer", "[log_ends]") {
  log_ends asking{epoch{5}, 1'000ms, 500ms};
  static_cast<void>(asking.ask(1'000ms, {2}));
  CHECK(asking.ask(4'900ms, {2, 3}).has_first);
  candidate c;
  asking.tell(c, 5'000ms);
  CHECK(c.asking_for == 100ms);
}

TEST_CASE("what counts is the newest answer of each node that can be reached", "[log_ends]") {
  log_ends asking{epoch{5}, 0ms, 500ms};
  static_cast<void>(asking.ask(0ms, {2, 3}));
  const auto told = [&] {
    candidate c;
    asking.tell(c, 1'000ms);
    nodes known;
    for (const auto& each : c.ends)
      known.push_back(each.last.index.value);
    return known;
  };
  asking.hear(epoch{5}, 2, end_at(2, 70));
  asking.hear(epoch{5}, 3, end_at(3, 80));
  asking.hear(epoch{5}, 2, end_at(2, 90));
  CHECK(told() == nodes{90, 80});
  SECTION("not an answer to an earlier epoch's question, nor of a node that is away") {
    asking.hear(epoch{4}, 2, end_at(2, 60));
    asking.hear(epoch{5}, 4, end_at(4, 99));
    CHECK(told() == nodes{90, 80});
  }
  SECTION("a node that goes away is asked anew when it is back: its disk may have less") {
    static_cast<void>(asking.ask(100ms, {3}));
    CHECK(told() == nodes{80});
    CHECK(asking.ask(200ms, {2, 3}).whom == nodes{2});
  }
}

} // namespace
} // namespace waybill::test
