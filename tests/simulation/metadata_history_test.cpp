// Random histories of the metadata keep their promises, and find each planted mistake.
#include "metadata_history.hpp"
#include "tests/simulation/search_length.hpp"

#include <catch2/catch.hpp>

using namespace waybill::simulation;

TEST_CASE("every confirmed change of the metadata holds, whatever ZooKeeper and the nodes lose") {
  const event_counts wanted{{"ZooKeeper is emptied", 50},
                            {"ZooKeeper is rolled back", 50},
                            {"a node is wiped", 50},
                            {"a node is added", 50},
                            {"a node is removed", 50},
                            {"a node without ZooKeeper has a change", 50},
                            {"a node has no lease", 50},
                            {"ZooKeeper is down for all", 50},
                            {"a topic is restored", 20},
                            {"a deleted topic is evicted", 20},
                            {"a node in doubt keeps its trash", 20}};
  search_for_events(500, wanted, [](std::uint64_t seed) {
    const auto found = run_metadata_history(seed, metadata_mistake::none);
    INFO("waybill-simulate-metadata --trace --seed " << seed);
    REQUIRE(found.broken.value_or("").empty());
    return found.sightings;
  });
}

TEST_CASE("rare histories of the metadata keep their promises") {
  // Changed and changed back without revisions; a new node is stopped before its first marker; a
  // deleted topic with a later clock; a node is stopped between its answer and its removals;
  // ZooKeeper is rolled back to that moment; a resignation arrives after its node's restart; a
  // node resigns while its grants last; a recovery begins during an unbind.
  const auto seed = GENERATE(1'021'276U, 1'052'299U, 1'056'974U, 1'067'816U, 97'944U, 1'197U,
                             2'474U, 5'077U, 2'607U);
  CHECK(run_metadata_history(seed, metadata_mistake::none).broken.value_or("").empty());
}

TEST_CASE("a mistake in any rule of the metadata breaks a promise") {
  constexpr std::uint64_t histories_max = 5'000;
  // A search begins at the seed that is known to find its mistake, and goes on if that has changed.
  constexpr std::array<std::uint64_t, metadata_mistake_names.size()> first_seeds{
      0, 25, 14, 174, 352, 463, 2'567, 1, 82, 1'473, 1, 1, 1};
  for (std::size_t number = 1; number < metadata_mistake_names.size(); ++number) {
    INFO(metadata_mistake_names.at(number));
    auto seed = first_seeds.at(number);
    const auto end = seed + histories_max;
    while (seed < end && !run_metadata_history(seed, static_cast<metadata_mistake>(number)).broken)
      ++seed;
    CHECK(seed < end);
    CHECK_FALSE(run_metadata_history(seed, metadata_mistake::none).broken);
  }
}
