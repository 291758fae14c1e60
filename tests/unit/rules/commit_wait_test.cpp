// Whom a partition waits for, and how people are told.
#include "actors/rules/replication/commit_wait.hpp"

#include <catch2/catch.hpp>

namespace waybill::test {
namespace {

using namespace std::chrono_literals;
using node_names = std::vector<std::string>;

constexpr milliseconds now = 100s;
constexpr milliseconds patience = 3s;

awaited_replica member(const std::string& node, std::optional<milliseconds> silent_for = {}) {
  return {node, true, silent_for ? std::optional{now - *silent_for} : std::nullopt};
}
awaited_replica outside(const std::string& node) { return {node, false, now - 50s}; }

std::optional<commit_wait> wait_of(std::vector<awaited_replica> others, std::size_t min_in_sync = 2,
                                   std::optional<milliseconds> short_since = {}) {
  return find_wait({std::move(others), min_in_sync, short_since, now, patience});
}

TEST_CASE("a partition whose members all answer waits for nobody", "[commit_wait]") {
  CHECK_FALSE(wait_of({member("2"), member("3")}));
  CHECK_FALSE(wait_of({member("2"), outside("3")}));
  CHECK_FALSE(wait_of({member("2", 2s)})); // it may be busy, or started again
  CHECK_FALSE(wait_of({}, 1));
}

TEST_CASE("a member that is silent, and cannot be spared, is waited for since it fell silent",
          "[commit_wait]") {
  const auto of_two = wait_of({member("2", 30s)});
  REQUIRE(of_two);
  CHECK(of_two->nodes == node_names{"2"});
  CHECK(of_two->needed == 1);
  CHECK(of_two->since == now - 30s);

  const auto of_three = wait_of({member("3", 30s), outside("2")}); // either does
  REQUIRE(of_three);
  CHECK(of_three->nodes == node_names{"2", "3"});
  CHECK(of_three->needed == 1);
  CHECK(of_three->since == now - 30s);

  const auto both = wait_of({member("2", 10s), member("3", 20s)}, 3);
  REQUIRE(both);
  CHECK(both->needed == 2);
  CHECK(both->since == now - 20s); // without either nothing was confirmed
}

TEST_CASE("a set with too few members waits for others to join", "[commit_wait]") {
  const auto wait = wait_of({outside("2"), outside("3")}, 2, now - 5s);
  REQUIRE(wait);
  CHECK(wait->nodes == node_names{"2", "3"});
  CHECK(wait->since == now - 5s);
  CHECK_FALSE(wait_of({outside("2"), outside("3")}, 2, now - 1s)); // a topic that begins
}

TEST_CASE("a silent member that may leave is waited for when it does not", "[commit_wait]") {
  CHECK_FALSE(wait_of({member("2"), member("3", 5s)}));
  const auto wait = wait_of({member("2"), member("3", 7s), outside("4")});
  REQUIRE(wait);
  CHECK(wait->nodes == node_names{"3"});
  CHECK(to_text(*wait, "orders/0 has confirmed nothing", 2, wall_time{}) ==
        "orders/0 has confirmed nothing since 1970-01-01T00:00:00Z: it waits for node 3, which "
        "cannot leave the in-sync set until the coordinator records the change");
}

TEST_CASE("people are told how many of which nodes are waited for", "[commit_wait]") {
  const auto told = [](node_names nodes, std::size_t needed) {
    const auto text = to_text({std::move(nodes), needed, 1, {}}, "It has done nothing", needed + 1,
                              wall_time{1'700'000'000'123ms});
    const std::string before = "It has done nothing since 2023-11-14T22:13:20Z: it waits for ";
    REQUIRE(text.starts_with(before));
    return text.substr(before.size(), text.rfind(", because") - before.size());
  };
  CHECK(told({"2"}, 1) == "node 2");
  CHECK(told({"2", "3"}, 1) == "node 2 or 3");
  CHECK(told({"2", "3"}, 2) == "nodes 2 and 3");
  CHECK(told({"2", "3", "4"}, 2) == "2 of the nodes 2, 3, 4");
  CHECK(told({}, 1) == "another replica");
}

} // namespace
} // namespace waybill::test
