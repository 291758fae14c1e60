// How many of its repetitions a random test runs. `./check --long` runs all of them.
#pragma once

#include <catch2/catch.hpp>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <ranges>

namespace waybill::test {

/// WAYBILL_HISTORIES_PERCENT of `all`, and at least one. A count that a test expects to see in its
/// histories is scaled in the same way.
[[nodiscard]] inline std::uint64_t histories(std::uint64_t all) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): no test that asks changes the environment
  const char* percent = std::getenv("WAYBILL_HISTORIES_PERCENT");
  return percent != nullptr
             ? std::max<std::uint64_t>(all * std::strtoull(percent, nullptr, 10) / 100, 1)
             : all;
}

/// So many seeds, which differ for each seed of the run. For the usual one, they begin at 0.
[[nodiscard]] inline auto seeds(std::uint64_t count) {
  const std::uint64_t first = (std::uint64_t{Catch::rngSeed()} - 1) * count;
  return std::views::iota(first) | std::views::take(count);
}

} // namespace waybill::test
