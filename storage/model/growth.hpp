// A topic's partition counts, and what a partition's log records of them, as plain values.
// Source: docs/internals/growth.md.
#pragma once

#include "storage/model/entry.hpp"
#include "storage/model/types.hpp"

#include <vector>

namespace waybill {

/// All counts that a topic has had, ascending. The last is the current one.
using count_history = std::vector<std::uint32_t>;

inline constexpr std::size_t growths_max = 16;
inline constexpr std::chrono::milliseconds default_growth_grace{30'000};

/// Where the keys of an added partition came from.
struct partition_parent {
  std::uint32_t number = 0;
  std::uint32_t count = 0; ///< the first that included the added partition
  friend bool operator==(const partition_parent&, const partition_parent&) = default;
};

/// None: the topic was created with this partition.
[[nodiscard]] inline std::optional<partition_parent> parent_of(const count_history& counts,
                                                               std::uint32_t partition) {
  for (std::size_t at = 1; at < counts.size(); ++at)
    if (counts[at - 1] <= partition && partition < counts[at])
      return partition_parent{partition % counts[at - 1], counts[at]};
  return std::nullopt;
}

/// The name under which a resumable producer goes on after `growths` changes of the count. A name
/// keeps the count of its first opening, so that its repeats find their partitions.
[[nodiscard]] inline std::string grown_producer(const std::string& name, std::size_t growths) {
  constexpr std::size_t readable_bytes = 80;
  if (growths == 0)
    return name;
  return name.substr(0, readable_bytes) + "." + to_string(hash_of(name)) + ".grown-" +
         std::to_string(growths);
}

/// Body of a `growth` entry: a *birth* if it has a parent, and otherwise a *split*.
struct growth_record {
  count_history counts{};
  std::chrono::milliseconds grace{}; ///< of a split: later messages count as earlier for so long
  std::optional<partition_parent> parent{};
  log_index parents_entry{}; ///< the parent's log has its split up to here
};

struct partition_split {
  std::uint32_t count = 0;
  message_offset end{};    ///< earlier messages come before those of the children
  wall_time grace_until{}; ///< `end` follows the log until then
  friend bool operator==(const partition_split&, const partition_split&) = default;
};

struct growth_state {
  count_history counts{};                   ///< empty: the log knows of no growth
  std::optional<partition_parent> parent{}; ///< set by the birth
  std::vector<partition_split> splits{};    ///< ascending

  /// 0: the topic's first one.
  [[nodiscard]] std::uint32_t count() const { return counts.empty() ? 0 : counts.back(); }
  friend bool operator==(const growth_state&, const growth_state&) = default;
};

} // namespace waybill
