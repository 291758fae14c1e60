// Where replicas lie: of new topics, when a node leaves, when load is to be even again; and who
// should lead.
#include "actors/rules/replication/spread.hpp"

#include <catch2/catch.hpp>

#include <algorithm>
#include <map>
#include <random>
#include <set>

namespace waybill::test {
namespace {

using placements = std::vector<replica_nodes>;
using names = std::vector<std::string>;

std::vector<roomy_node> nodes(const names& all) {
  std::vector<roomy_node> result;
  for (const auto& each : all)
    result.push_back({.name = each, .rack = {}});
  return result;
}

struct span {
  std::size_t low = SIZE_MAX, high = 0;
  [[nodiscard]] std::size_t width() const { return high - low; }
};

/// The least and the most that any node has, of replicas or of preferred leaderships.
span load(const names& all, const placements& placed, bool of_leaders) {
  std::map<std::string, std::size_t> count;
  for (const auto& each : all)
    count[each] = 0;
  for (const auto& at : placed)
    for (const auto& name : at)
      count[name] += !of_leaders || name == at.front() ? 1 : 0;
  span s;
  for (const auto& name : all)
    s = {std::min(s.low, count[name]), std::max(s.high, count[name])};
  return s;
}

bool has_no_doubles(const placements& placed) {
  return std::ranges::all_of(placed, [](const replica_nodes& at) {
    return std::set<std::string>(at.begin(), at.end()).size() == at.size();
  });
}

TEST_CASE("a new topic's replicas and leaders are even, and in racks that differ", "[spread]") {
  const std::vector<roomy_node> racked{{"1", "a"}, {"2", "a"}, {"3", "b"}, {"4", "b"}};
  const auto placed = spread_replicas(racked, 8, 2);
  REQUIRE(placed.size() == 8);
  CHECK(load({"1", "2", "3", "4"}, placed, false).width() == 0);
  CHECK(load({"1", "2", "3", "4"}, placed, true).width() == 0);
  for (const auto& at : placed)
    CHECK((at[0] < "3") != (at[1] < "3"));
}

TEST_CASE("a new topic's leaders differ, also if one node leads far fewer", "[spread]") {
  const std::vector<roomy_node> uneven{{"1", "", 0, 9}, {"2", "", 5, 9}, {"3", "", 4, 9}};
  const auto placed = spread_replicas(uneven, 4, 3);
  std::string leaders;
  for (const auto& at : placed)
    leaders += at.front();
  CHECK(leaders == "1321");
}

TEST_CASE("a partition gets as many replicas as are wanted of it, as far as there are nodes",
          "[spread]") {
  const placements two{{"1", "2"}, {"2", "1"}, {"1"}, {"2", "1"}};
  CHECK(spread_to({3, 3, 2, 0}, nodes({"1", "2", "3"}), two) ==
        placements{{"1", "2", "3"}, {"2", "1", "3"}, {"1", "3"}, {"2", "1"}});
  CHECK(spread_to({3, 3, 3, 3}, nodes({"1", "2"}), two) ==
        placements{{"1", "2"}, {"2", "1"}, {"1", "2"}, {"2", "1"}});
}

TEST_CASE("of too many replicas those go that are worth least, and the preferred leader stays",
          "[spread]") {
  const auto there = nodes({"1", "2", "3"});
  CHECK(spread_to({2}, there, {{"1", "9", "2"}}) == placements{{"1", "2"}}); // 9 is away
  CHECK(spread_to({2}, there, {{"9", "1", "2"}}) == placements{{"1", "2"}});
  CHECK(spread_to({2, 0}, there, {{"1", "2", "3"}, {"3"}}) == placements{{"1", "2"}, {"3"}});
  const std::vector<roomy_node> racked{{"1", "a"}, {"2", "a"}, {"3", "b"}};
  CHECK(spread_to({2, 0}, racked, {{"1", "2", "3"}, {"3"}}) == placements{{"1", "3"}, {"3"}});
}

TEST_CASE("a node that leaves has nothing afterwards, and what stays does not move", "[spread]") {
  const placements before{{"1", "2"}, {"2", "3"}, {"3", "1"}, {"2", "1"}};
  const auto after = spread_without("1", nodes({"1", "2", "3", "4"}), before);
  CHECK(after == placements{{"2", "4"}, {"2", "3"}, {"3", "4"}, {"2", "4"}});
}

TEST_CASE("what a leaving node led goes to replicas that are there, evenly", "[spread]") {
  const placements before{{"1", "2", "3"}, {"1", "2", "3"}, {"1", "2", "3"}, {"1", "2", "3"}};
  const auto after = spread_without("1", nodes({"1", "2", "3", "4"}), before);
  CHECK(load({"2", "3"}, after, true).width() == 0);
  for (const auto& at : after)
    CHECK(at.back() == "4");
}

TEST_CASE("where every node has a replica, one that leaves leaves a gap", "[spread]") {
  CHECK(spread_without("3", nodes({"1", "2", "3"}), {{"3", "1", "2"}, {"3"}}) ==
        placements{{"1", "2"}, {"2"}});
  CHECK(spread_without("1", nodes({"1"}), {{"1"}}) == placements{{}});
}

TEST_CASE("a new node gets its part, and little else moves", "[spread]") {
  const placements before{{"1", "2"}, {"2", "1"}, {"1", "2"}, {"2", "1"}, {"1", "2"}, {"2", "1"}};
  const auto after = spread_evenly(nodes({"1", "2", "3"}), before);
  CHECK(has_no_doubles(after));
  CHECK(load({"1", "2", "3"}, after, false).width() == 0);
  CHECK(load({"1", "2", "3"}, after, true).width() == 0);
  CHECK(spread_evenly(nodes({"1", "2", "3"}), after) == after);
}

TEST_CASE("preferred leaderships go over a third node where no replica is shared", "[spread]") {
  const placements before{{"1", "2"}, {"1", "2"}, {"2", "3"}, {"3", "4"}, {"4", "3"}};
  const auto after = spread_evenly(nodes({"1", "2", "3", "4"}), before);
  CHECK(load({"1", "2", "3", "4"}, after, true).width() <= 1);
}

TEST_CASE("two replicas in one rack part when there is another rack", "[spread]") {
  const std::vector<roomy_node> racked{{"1", "a"}, {"2", "a"}, {"3", "b"}};
  const auto after = spread_evenly(racked, {{"1", "2"}});
  CHECK(std::ranges::find(after.front(), "3") != after.front().end());
  CHECK(spread_evenly({{"1", "a"}, {"2", "a"}}, {{"1", "2"}}) == placements{{"1", "2"}});
}

TEST_CASE("replicas on nodes that are away stay where they are", "[spread]") {
  const placements before{{"9", "1"}, {"1", "9"}};
  for (const auto& at : spread_evenly(nodes({"1", "2"}), before))
    CHECK(std::ranges::find(at, "9") != at.end());
}

TEST_CASE("any spread becomes an even one, and stays as it is then", "[spread]") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  const auto below = [&](std::size_t n) {
    return std::uniform_int_distribution<std::size_t>{0, n - 1}(random);
  };
  for (int round = 0; round < 300; ++round) {
    names all;
    for (std::size_t i = 0, count = 1 + below(7); i < count; ++i)
      all.push_back(std::to_string(i));
    placements placed(1 + below(30));
    for (auto& at : placed) {
      at = all;
      std::ranges::shuffle(at, random);
      at.resize(1 + below(all.size()));
    }
    const auto fresh = spread_replicas(nodes(all), static_cast<std::uint32_t>(placed.size()),
                                       1 + below(all.size()));
    REQUIRE(has_no_doubles(fresh));
    REQUIRE(load(all, fresh, false).width() <= 1);
    REQUIRE(load(all, fresh, true).width() <= 1);
    const auto even = spread_evenly(nodes(all), placed);
    REQUIRE(has_no_doubles(even));
    for (std::size_t i = 0; i < placed.size(); ++i)
      REQUIRE(even[i].size() == placed[i].size());
    REQUIRE(load(all, even, false).width() <= 1);
    REQUIRE(spread_evenly(nodes(all), even) == even);
    const auto without = spread_without(all.front(), nodes(all), placed);
    REQUIRE(has_no_doubles(without));
    for (const auto& at : without)
      REQUIRE(std::ranges::find(at, all.front()) == at.end());
  }
}

TEST_CASE("the preferred leader is the better one, as soon as it is able", "[spread]") {
  CHECK(better_leader("2", {"1", "2", "3"}, {"1", "3"}) == "1");
  CHECK_FALSE(better_leader("2", {"1", "2", "3"}, {"3"}));
  CHECK_FALSE(better_leader("1", {"1", "2"}, {"2"}));
  SECTION("a leader that shall have no replica goes as soon as any other is able") {
    CHECK(better_leader("9", {"1", "2"}, {"2"}) == "2");
    CHECK_FALSE(better_leader("9", {"1", "2"}, {"4"}));
  }
}

TEST_CASE("who moves away stays in the set until the others have joined", "[spread]") {
  CHECK_FALSE(may_leave({"1", "4"}, {"1", "2"}, {}));
  CHECK(may_leave({"1", "4"}, {"1", "2", "4"}, {}));
  CHECK(may_leave({"1", "4"}, {"1", "2"}, {"4"})); // nobody waits for one that cannot come
}

TEST_CASE("an in-sync set is in one rack only if the cluster has another", "[spread]") {
  const racks_by_node two{{"a", "north"}, {"b", "north"}, {"c", "south"}};
  CHECK(only_rack(two, {"a", "b", "c"}, {"a", "b"}) == "north");
  CHECK(only_rack(two, {"a", "b"}, {"a", "b"}) == "north");
  CHECK_FALSE(only_rack(two, {"a", "b", "c"}, {"a", "c"}));
  CHECK_FALSE(only_rack(two, {"a"}, {"a"}));
  const racks_by_node one{{"a", "north"}, {"b", "north"}};
  CHECK_FALSE(only_rack(one, {"a", "b"}, {"a", "b"}));
  CHECK(only_rack(one, {"a", "b", "never-seen"}, {"a", "b"}) == "north");
  CHECK_FALSE(only_rack({{"a", ""}, {"b", ""}, {"c", "south"}}, {"a", "b", "c"}, {"a", "b"}));
}

} // namespace
} // namespace waybill::test
