// Random histories of transactions keep their promises, and find each planted mistake.
#include "tests/simulation/search_length.hpp"
#include "transaction_history.hpp"

#include <catch2/catch.hpp>

using namespace waybill::simulation;

TEST_CASE("transactions are atomic through failovers, late calls and restores") {
  const event_counts wanted{{"commits, native", 50},
                            {"commits, Kafka", 50},
                            {"timeouts", 50},
                            {"check-backs", 50},
                            {"failovers that lose entries", 50},
                            {"restores amid transactions", 50},
                            {"producers that go on after a timeout", 10}};
  search_for_events(500, wanted, [](std::uint64_t seed) {
    INFO("waybill-simulate-transactions --trace --seed " << seed);
    const auto found = run_transaction_history(seed, transaction_mistake::none);
    REQUIRE(found.broken.value_or("nothing") == "nothing");
    return found.sightings;
  });
}

TEST_CASE("a mistake in any rule of transactions breaks a promise") {
  constexpr std::uint64_t histories_max = 20'000;
  // A search begins at the seed that is known to find its mistake, and goes on if that has changed.
  constexpr std::array<std::uint64_t, transaction_mistake_names.size()> first_seeds{
      0, 10, 2, 51, 72, 10, 95, 31, 7480, 265, 468, 2, 2, 45, 2660, 2055, 32, 9, 90};
  for (std::size_t number = 1; number < transaction_mistake_names.size(); ++number) {
    INFO(transaction_mistake_names.at(number));
    auto seed = first_seeds.at(number);
    const auto end = seed + histories_max;
    while (seed < end &&
           !run_transaction_history(seed, static_cast<transaction_mistake>(number)).broken)
      ++seed;
    CHECK(seed < end);
    CHECK_FALSE(run_transaction_history(seed, transaction_mistake::none).broken);
  }
}
