// The version of a link, and when an upgrade may be finalized.
#include "actors/rules/replication/upgrade.hpp"

#include <catch2/catch.hpp>

using namespace waybill;

namespace {

constexpr node_versions previous_release{11, 11, 4}, upgraded{11, 12, 4}, marked{11, 12, 5};
constexpr node_versions finalized{12, 12, 5};

} // namespace

TEST_CASE("two nodes link at the highest version that both can run", "[upgrade]") {
  CHECK(link_version(upgraded, previous_release) == 11u);
  CHECK(link_version(previous_release, marked) == 11u);
  CHECK(link_version(upgraded, upgraded) == 12u);
  CHECK(link_version(upgraded, finalized) == 12u);
  CHECK(link_version(finalized, {12, 13, 5}) == 12u);
}

TEST_CASE("a node does not link with a cluster whose version it cannot run", "[upgrade]") {
  CHECK_FALSE(link_version(finalized, previous_release));
  CHECK_FALSE(link_version(previous_release, finalized));
  CHECK_FALSE(link_version(finalized, {13, 13, 6}));
  CHECK_FALSE(link_version(upgraded, {10, 10, 3}));
}

TEST_CASE("an older or absent node stops finalize by name", "[upgrade]") {
  CHECK_FALSE(finalize_obstacle({{"a", upgraded}, {"b", marked}}, {"a"}));
  const auto older = finalize_obstacle({{"a", upgraded}, {"b", previous_release}}, {"a"});
  CHECK(older.value_or(failure{}).detail.starts_with("node b still runs an older release"));
  const auto absent = finalize_obstacle({{"a", upgraded}}, {"a", "c"});
  CHECK(absent.value_or(failure{}).detail.starts_with("node c has replicas"));
}

TEST_CASE("an upgrade leads to the highest version that any node can run", "[upgrade]") {
  CHECK(upgrade_target({{"a", previous_release}, {"b", previous_release}}) == 11u);
  CHECK(upgrade_target({{"a", upgraded}, {"b", previous_release}}) == 12u);
}

TEST_CASE("each cluster version has its format", "[upgrade]") {
  for (const auto& [version, format] : {std::pair{9u, 2u}, {10u, 3u}, {11u, 4u}, {12u, 5u}}) {
    CHECK(format_for_version(version) == format);
    CHECK(version_for_format(format) == version);
  }
  CHECK(format_for_version(newest_cluster_version + 1) ==
        format_for_version(newest_cluster_version));
}

TEST_CASE("a node can go back until its directory has the new format", "[upgrade]") {
  constexpr node_versions with_own_env{11, 12, 1};
  CHECK(nodes_that_can_go_back({{"a", previous_release},
                                {"b", upgraded},
                                {"c", marked},
                                {"d", finalized},
                                {"e", with_own_env}}) == std::vector<std::string>{"a", "b"});
}

TEST_CASE("a cluster is new only if all its nodes are, and one node alone cannot tell",
          "[upgrade]") {
  constexpr node_versions empty{11, 12, 5, true};
  CHECK(age_of_cluster({{"a", empty}}, {}) == cluster_age::unknown);
  CHECK(age_of_cluster({{"a", empty}}, {"a"}) == cluster_age::created);
  CHECK(age_of_cluster({{"a", empty}, {"b", empty}}, {}) == cluster_age::created);
  CHECK(age_of_cluster({{"a", empty}, {"b", empty}}, {"c"}) == cluster_age::existing);
  for (const auto& other : {previous_release, upgraded, marked})
    CHECK(age_of_cluster({{"a", empty}, {"b", other}}, {}) == cluster_age::existing);
}

TEST_CASE("a new cluster starts at the version of its oldest release or restored directory",
          "[upgrade]") {
  constexpr node_versions empty{11, 12, 5, true}, restored{11, 12, 4, true};
  constexpr node_versions of_0_3{9, 11, 4, true}, with_own_env{11, 12, 1, true};
  CHECK(initial_version({{"a", empty}, {"b", with_own_env}}) == 12u);
  for (const auto& older : {restored, of_0_3}) {
    CHECK(age_of_cluster({{"a", empty}, {"b", older}}, {}) == cluster_age::created);
    CHECK(initial_version({{"a", empty}, {"b", older}}) == 11u);
  }
}
