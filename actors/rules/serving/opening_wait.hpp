// How long the opening of a producer waits for partitions that have no leader or do not answer.
// Pure.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

namespace waybill {

/// Most elections take less. A client that names no limit gives an opening 10 s.
inline constexpr std::chrono::milliseconds opening_wait_max{3'000};

/// An opening that still lacks partitions.
struct pending_opening {
  std::chrono::milliseconds waited{};
  std::optional<std::chrono::milliseconds> wait_max{}; ///< as the client asked
  bool is_whole = true;                                ///< of all partitions, not of chosen ones
  bool has_open_partition = false;
};

enum class opening_step : std::uint8_t { wait, answer, refuse };

/// The client's limit applies only once a partition is open. Otherwise a short limit would keep a
/// producer from ever opening on a slow disk.
[[nodiscard]] constexpr opening_step next_step(const pending_opening& o) {
  if (!o.has_open_partition)
    return o.is_whole && o.waited >= opening_wait_max ? opening_step::refuse : opening_step::wait;
  const auto limit = std::min(o.wait_max.value_or(opening_wait_max), opening_wait_max);
  return o.waited >= limit ? opening_step::answer : opening_step::wait;
}

} // namespace waybill
