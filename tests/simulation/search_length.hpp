// How long a search goes on, so that what it must see does not depend on a lucky seed.
#pragma once

#include <catch2/catch.hpp>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace waybill::simulation {

using event_counts = std::map<std::string, std::uint64_t>;

/// Runs `planned` histories from the run's seed, and up to ten times as many while an event has
/// occurred less often than `wanted`. Then the test fails for each such event.
inline void search_for_events(std::uint64_t planned, const event_counts& wanted,
                              const std::function<event_counts(std::uint64_t seed)>& history) {
  event_counts seen;
  const auto is_rare = [&seen](const auto& each) { return seen[each.first] < each.second; };
  for (std::uint64_t made = 0;
       made < (std::ranges::any_of(wanted, is_rare) ? 10 * planned : planned); ++made)
    for (const auto& [name, times] : history(Catch::rngSeed() + made))
      seen[name] += times;
  for (const auto& [name, least] : wanted) {
    INFO(name);
    CHECK(seen[name] >= least);
  }
}

} // namespace waybill::simulation
