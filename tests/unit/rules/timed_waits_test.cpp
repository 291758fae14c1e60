// The longest wait, against what a look at all messages finds.
#include "actors/rules/delivery/timed_waits.hpp"

#include <catch2/catch.hpp>

#include <map>
#include <random>

using namespace waybill;

TEST_CASE("the longest wait is that of those that wait still, whoever came and went",
          "[timed-waits]") {
  const auto seed = Catch::rngSeed();
  INFO("seed " << seed);
  std::mt19937 random{seed};
  timed_waits waits;
  timed_messages waiting;
  std::map<message_offset, milliseconds> ages;
  std::size_t most = 0;
  CHECK(waits.longest(waiting) == milliseconds{});
  for (std::uint64_t offset = 0; offset < 20'000; ++offset) {
    const milliseconds age{random() % 1'000};
    waiting[message_offset{offset}];
    ages[message_offset{offset}] = age;
    waits.add(message_offset{offset}, age);
    waits.tidy(waiting);
    while (waiting.size() > 50 || (!waiting.empty() && random() % 3 == 0)) {
      const auto gone = std::next(waiting.begin(), static_cast<long>(random() % waiting.size()));
      ages.erase(gone->first);
      waiting.erase(gone);
    }
    most = std::max(most, waits.size());
    if (random() % 10 != 0)
      continue;
    milliseconds longest{};
    for (const auto& [each, its_age] : ages)
      longest = std::max(longest, its_age);
    REQUIRE(waits.longest(waiting) == longest);
  }
  CHECK(most < 500); // it holds those that have gone no longer than it must
}
