// Random histories of transactions keep their promises, and find each planted mistake.
#include "transaction_history.hpp"

#include <catch2/catch.hpp>

using namespace waybill::simulation;

TEST_CASE("transactions are atomic through failovers, late calls and restores") {
  std::map<std::string, std::uint64_t> seen;
  for (std::uint64_t seed = Catch::rngSeed(); seed < Catch::rngSeed() + 500ULL; ++seed) {
    INFO("waybill-simulate-transactions --trace --seed " << seed);
    const auto found = run_transaction_history(seed, transaction_mistake::none);
    REQUIRE(found.broken.value_or("nothing") == "nothing");
    for (const auto& [name, times] : found.sightings)
      seen[name] += times;
  }
  for (const auto* const event : {"commits, native", "commits, Kafka", "timeouts", "check-backs",
                                  "failovers that lose entries", "restores amid transactions"})
    CHECK(seen[event] >= 50);
  CHECK(seen["producers that go on after a timeout"] >= 10);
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
