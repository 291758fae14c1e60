// A short form of fuzz/run that needs no libFuzzer: the seeds, damaged at random.
#include "tests/filter/fuzz/filter_trial.hpp"

#include <catch2/catch.hpp>

#include <random>

namespace waybill::test {

namespace {

void mutate(std::string& input, std::string_view other, std::mt19937_64& random) {
  const auto at = random() % (input.size() + 1);
  const auto length = random() % 8;
  const auto kind = random() % 3;
  if (kind == 0)
    input.replace(at, 1, 1, static_cast<char>(random()));
  else if (kind == 1)
    input.erase(at, length);
  else
    input.insert(at, other.substr(random() % other.size(), length));
}

} // namespace

TEST_CASE("a damaged filter or message is refused with a column, or evaluated consistently") {
  const auto seed = Catch::rngSeed();
  std::mt19937_64 random{seed};
  const auto seeds = filter_seeds();
  for (const auto& each : seeds)
    REQUIRE(try_filter(each).is_accepted);
  constexpr int rounds = 30'000;
  int accepted = 0;
  for (int round = 0; round < rounds; ++round) {
    auto input = seeds[random() % seeds.size()];
    for (auto count = 1 + random() % 3; count > 0; --count)
      mutate(input, seeds[random() % seeds.size()], random);
    const auto trial = try_filter(input);
    accepted += trial.is_accepted ? 1 : 0;
    if (!trial.broken.empty())
      FAIL("seed " << seed << ", round " << round << ": not true: " << trial.broken);
  }
  CHECK(accepted > rounds / 10);
  CHECK(accepted < rounds * 9 / 10);
}

} // namespace waybill::test
