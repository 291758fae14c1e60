// Which deleted topics leave the trash, and the notes that tell later when and why. Pure.
// Source: docs/trash.md.
#pragma once

#include "storage/model/trash.hpp"
#include "storage/model/types.hpp"

#include <span>
#include <string>
#include <vector>

namespace waybill {

inline constexpr std::size_t deleted_topics_max = 1'000;
inline constexpr std::size_t departures_max = 1'000;

struct deleted_topic {
  topic_id id;
  std::string name; ///< that it had
  wall_time deleted{}, kept_until{};
  std::uint32_t partitions = 1;
  std::uint64_t bytes_here = 0; ///< 0: this node has no replica of it
  bool is_automatic = false;    ///< no user has asked for the deletion
  bool is_empty = false;
};

/// What this node can spare for deleted topics.
struct deleted_topic_limits {
  std::uint64_t partitions_max = 0;
  std::uint64_t bytes_max = 0; ///< of the whole trash
  /// The node's records may be outdated, so any of the topics may have been restored. None goes.
  bool is_in_doubt = false;
};

enum class departure_cause : std::uint8_t { expired, emptied, too_many, too_large, disk_short };

/// A topic has left the trash for good.
struct departure {
  topic_id id;
  std::string name;
  wall_time at{};
  departure_cause cause = departure_cause::expired;
  friend bool operator==(const departure&, const departure&) = default;
};

/// Those that have expired or could never fit, and as many more as their number demands: automatic
/// deletions and empty topics first, so that temporary queues do not push out an accident, and then
/// the oldest. `plan_space` decides about the disk space of the rest.
[[nodiscard]] std::vector<departure>
plan_departures(std::vector<deleted_topic> all, const deleted_topic_limits& most, wall_time now);

/// The topic as an item for `plan_space`. An automatic deletion gives way as early as the items of
/// routine causes.
[[nodiscard]] trash_usage as_trash_item(const deleted_topic& topic);
/// Those that `plan_space` may evict. @param leaving by `plan_departures`
[[nodiscard]] std::vector<trash_usage> evictable_topics(std::span<const deleted_topic> all,
                                                        const deleted_topic_limits& most,
                                                        std::span<const departure> leaving);

/// The notes are text, a line for each departure, the newest last. Adds those that are not in it,
/// and keeps the last `departures_max`.
[[nodiscard]] std::string with_departures(std::string_view notes, std::span<const departure> added);
/// Why the trash has no such topic. @param id 0: any of that name
[[nodiscard]] std::string why_not_in_trash(std::string_view notes, const std::string& name,
                                           topic_id id);

} // namespace waybill
