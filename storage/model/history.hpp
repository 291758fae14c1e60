// A partition's history, the settled messages that stay as far as the disk allows, and what a
// node's disk space is used for. Plain values. Source: docs/internals/delivery.md.
#pragma once

#include "storage/model/types.hpp"

#include <optional>
#include <vector>

namespace waybill {

inline constexpr std::chrono::milliseconds default_history = std::chrono::days{7};

/// Every group had settled the messages before `end` at this time.
struct settle_mark {
  message_offset end{};
  wall_time at{};
  friend bool operator==(const settle_mark&, const settle_mark&) = default;
};

struct history_snapshot {
  std::optional<message_offset> from{}; ///< none: the partition keeps no history
  std::vector<offset_range> gaps{};     ///< from there on, but released or deleted
  std::vector<settle_mark> settled{};   ///< ascending
  std::vector<offset_range> purged{};   ///< for all groups
  wall_time cut_before{}; ///< history that was published before has given way to space
  friend bool operator==(const history_snapshot&, const history_snapshot&) = default;
};

/// What a store may do with a checkpoint's messages. The lists ascend, and are disjoint.
struct space_snapshot {
  std::vector<offset_range> history{}; ///< needed, but only as history
  std::vector<offset_range> trash{};   ///< needed, and in the trash; neither owed nor promised
  std::vector<offset_range> erased{};  ///< not needed, and deleted permanently from the topic
  friend bool operator==(const space_snapshot&, const space_snapshot&) = default;
};

/// One generation of a node's journal, as of the newest checkpoints. The bytes of shares are
/// estimates.
struct generation_usage {
  struct share {
    partition_id partition{};
    offset_range offsets{}; ///< its messages in this generation lie in this range
    /// Owed or promised, or behind the checkpoint: these never give way.
    std::uint64_t firm_bytes = 0;
    std::uint64_t history_bytes = 0, trash_bytes = 0;
    message_offset history_end{}; ///< behind its last message of history here
  };
  std::uint64_t bytes = 0;     ///< on the disk, with padding and dead entries
  std::vector<share> shares{}; ///< of the replicas that need something of it
};

/// What `waybill topic describe` says of a partition's history.
struct history_view {
  std::uint64_t messages = 0, bytes = 0; ///< that a new group does not get unless it asks
  wall_time since{};                     ///< about when the oldest of them was published
  bool is_cut = false;                   ///< it would reach further if the disks had more space
  friend bool operator==(const history_view&, const history_view&) = default;
};

} // namespace waybill
