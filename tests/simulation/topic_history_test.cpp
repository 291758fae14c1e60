// Random histories of growth and compaction keep their promises, and find each planted mistake.
#include "tests/simulation/topic_history.hpp"

#include <catch2/catch.hpp>

using namespace waybill::simulation;

TEST_CASE("a topic keeps its order and its table while it grows and is compacted") {
  std::map<std::string, std::uint64_t> seen;
  for (std::uint64_t seed = Catch::rngSeed(); seed < Catch::rngSeed() + 600ULL; ++seed) {
    INFO("waybill-simulate-topics --trace --seed " << seed);
    const auto found = run_topic_history(seed, topic_mistake::none);
    REQUIRE(found.broken.value_or("nothing") == "nothing");
    for (const auto& [name, times] : found.sightings)
      seen[name] += times;
  }
  for (const auto* const event :
       {"births", "batches routed anew", "closed gates", "pairs in order across partitions",
        "passes", "void pieces", "tables without a tombstone", "counts raised by a log",
        "restored twins"})
    CHECK(seen[event] >= 10);
}

TEST_CASE("a mistake in any rule of growth or compaction breaks a promise") {
  constexpr std::uint64_t histories_max = 5'000;
  for (std::size_t number = 1; number < topic_mistake_names.size(); ++number) {
    INFO(topic_mistake_names.at(number));
    std::uint64_t seed = 1;
    while (seed < histories_max &&
           !run_topic_history(seed, static_cast<topic_mistake>(number)).broken)
      ++seed;
    CHECK(seed < histories_max);
    CHECK_FALSE(run_topic_history(seed, topic_mistake::none).broken);
  }
}
