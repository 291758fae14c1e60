// The version of a link, and when an upgrade may be finalized.
#include "actors/rules/replication/upgrade.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

namespace {

constexpr node_versions previous_release{9, 9, 0}, upgraded{9, 10, 2}, marked{9, 10, 3};
constexpr node_versions finalized{10, 10, 3};

} // namespace

TEST_CASE("two nodes link at the highest version that both can run", "[upgrade]") {
  CHECK(link_version(upgraded, previous_release) == 9u);
  CHECK(link_version(previous_release, marked) == 9u);
  CHECK(link_version(upgraded, upgraded) == 10u);
  CHECK(link_version(upgraded, finalized) == 10u);
  CHECK(link_version(finalized, {10, 11, 3}) == 10u);
}

TEST_CASE("a node does not link with a cluster whose version it cannot run", "[upgrade]") {
  CHECK_FALSE(link_version(finalized, previous_release));
  CHECK_FALSE(link_version(previous_release, finalized));
  CHECK_FALSE(link_version(finalized, {11, 11, 4}));
  CHECK_FALSE(link_version(upgraded, {8, 8, 0}));
}

TEST_CASE("an older or absent node stops finalize by name", "[upgrade]") {
  CHECK_FALSE(finalize_obstacle({{"a", upgraded}, {"b", marked}}, {"a"}));
  const auto older = finalize_obstacle({{"a", upgraded}, {"b", previous_release}}, {"a"});
  CHECK(older.value_or(failure{}).detail.starts_with("node b still runs an older release"));
  const auto absent = finalize_obstacle({{"a", upgraded}}, {"a", "c"});
  CHECK(absent.value_or(failure{}).detail.starts_with("node c has replicas"));
}

TEST_CASE("a node can go back until its directory has the new format", "[upgrade]") {
  CHECK(nodes_that_can_go_back({{"a", previous_release}, {"b", upgraded}, {"c", marked}}) ==
        std::vector<std::string>{"a", "b"});
}

TEST_CASE("a cluster is new only if all its nodes are, and one node alone cannot tell",
          "[upgrade]") {
  constexpr node_versions empty{9, 10, 3, true};
  CHECK(age_of_cluster({{"a", empty}}, {}) == cluster_age::unknown);
  CHECK(age_of_cluster({{"a", empty}}, {"a"}) == cluster_age::created);
  CHECK(age_of_cluster({{"a", empty}, {"b", empty}}, {}) == cluster_age::created);
  CHECK(age_of_cluster({{"a", empty}, {"b", empty}}, {"c"}) == cluster_age::existing);
  for (const auto& other : {previous_release, upgraded, marked})
    CHECK(age_of_cluster({{"a", empty}, {"b", other}}, {}) == cluster_age::existing);
}
