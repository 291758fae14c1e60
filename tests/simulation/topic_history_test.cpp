// Random histories of growth and compaction keep their promises, and find each planted mistake.
#include "tests/simulation/search_length.hpp"
#include "tests/simulation/topic_history.hpp"

#include <catch2/catch.hpp>

using namespace waybill::simulation;

TEST_CASE("a topic keeps its order and its table while it grows and is compacted") {
  const event_counts wanted{{"births", 10},
                            {"batches routed anew", 10},
                            {"closed gates", 10},
                            {"pairs in order across partitions", 10},
                            {"passes", 10},
                            {"void pieces", 10},
                            {"tables without a tombstone", 10},
                            {"counts raised by a log", 10},
                            {"restored twins", 10}};
  search_for_events(600, wanted, [](std::uint64_t seed) {
    INFO("waybill-simulate-topics --trace --seed " << seed);
    const auto found = run_topic_history(seed, topic_mistake::none);
    REQUIRE(found.broken.value_or("nothing") == "nothing");
    return found.sightings;
  });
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
