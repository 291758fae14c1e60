// What gives way on one node, so that neither history nor the trash fills its disk. Pure.
// Source: docs/retention.md.
#pragma once

#include "config/limits.hpp"
#include "storage/model/history.hpp"
#include "storage/model/trash.hpp"
#include "storage/store.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <vector>

namespace waybill {

struct disk_space {
  std::uint64_t size = 0;
  std::uint64_t free = 0;
  std::uint64_t free_min = 0; ///< below it the node takes no messages
  std::uint64_t incoming = 0; ///< will be written before a plan has taken effect
  /// Below `free_min` a publish is refused: the node leads, or a partition needs its replica.
  bool is_needed = true;
};

struct trash_eviction {
  trash_usage of;
  offset_range offsets; ///< the part that goes; the oldest messages first
};

struct space_plan {
  std::map<partition_id, message_offset> cuts; ///< the history before these offsets goes
  std::vector<trash_eviction> evictions;
  [[nodiscard]] bool empty() const { return cuts.empty() && evictions.empty(); }
};

/// `trash.bytes-max` and `storage.history-bytes`, or their defaults for this disk.
[[nodiscard]] std::uint64_t trash_bytes_max(const trash_limits& limits, const disk_space& disk);
[[nodiscard]] std::uint64_t history_bytes_max(const storage_limits& limits, const disk_space& disk);
/// What the trash has beyond its limits.
struct trash_excess {
  std::uint64_t bytes = 0, letters = 0;
  friend bool operator==(const trash_excess&, const trash_excess&) = default;
};
[[nodiscard]] trash_excess excess_of(std::span<const trash_usage> trash, const trash_limits& limits,
                                     const disk_space& disk);
/// Below twice `free_min`, now or soon.
[[nodiscard]] bool is_short(const disk_space& disk);

/// History goes first, the oldest generation first: beyond its limit, and when the disk is short.
/// Then routine trash goes, from the partition that has most, and then what maximum retention has
/// discarded. What a person has deleted goes, oldest first, only beyond the trash's limits or if a
/// publish would be refused; a seek's items stay. Nothing goes for space unless that frees some.
/// The same arguments give the same plan, so repeating it before the next checkpoint is harmless.
/// @param trash a deleted topic is an item with the id 0; it goes whole
[[nodiscard]] space_plan plan_space(std::span<const generation_usage> journal,
                                    std::span<const trash_usage> trash, const limits& bounds,
                                    const disk_space& disk);

/// By how many messages a checkpoint is too large to refill a replica.
struct refill_excess {
  std::uint64_t least = 0;  ///< fewer would not help
  std::uint64_t wanted = 0; ///< with a margin; at least `least`
};
struct refill_eviction {
  std::vector<std::uint64_t> items;
  offset_range offsets; ///< the part of them that goes
};
/// What gives way for a replica with a full disk that has not got as far as this checkpoint, and so
/// cannot plan for its trash. Routine trash goes, and then what maximum retention has discarded,
/// each with its oldest messages first. Nothing goes unless that frees `least`.
[[nodiscard]] std::vector<refill_eviction> plan_refill(const checkpoint& from,
                                                       const refill_excess& excess);

} // namespace waybill
