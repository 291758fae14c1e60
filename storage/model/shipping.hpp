// What a backup or a standby asks of a node, and the node's answers. Plain values that the node,
// the client library and the archive share. Source: docs/internals/archive.md.
#pragma once

#include "storage/model/types.hpp"

#include <chrono>
#include <cstdint>
#include <string>

namespace waybill {

/// A log just after one entry. All zero: before the first entry.
struct log_point {
  log_position at;
  message_offset next_offset;
  wall_time stamped{};
  friend bool operator==(const log_point&, const log_point&) = default;
};

/// A partition as a request names it. The id tells a re-created topic from the old one.
struct partition_ref {
  std::string topic;
  partition_id id;
};

/// Committed entries that follow a position. Entries that the node has dropped are left out.
struct log_slice {
  shared_bytes entries{}; ///< as `encode_entries` writes them
  std::uint32_t count = 0;
  /// The last entry; or the leader's commit position, if all entries up to it were dropped; or
  /// index 0, if there is nothing new.
  log_point end{};
  log_index commit{};
  /// Not empty: the log does not contain the position. Says what it has instead.
  std::string diverged{};
};

/// Asks for one slice of a partition's newest checkpoint and of its dead letters.
struct state_request {
  log_position after;                ///< must be in the log, so that the state belongs to it
  log_index newer_than{};            ///< a checkpoint at or before this entry is not wanted
  std::uint64_t snapshot = 0;        ///< from the first slice; 0: begin
  std::uint64_t checkpoint_from = 0; ///< bytes received so far
  std::uint64_t letters_from = 0;    ///< dead letters received so far
};

/// The checkpoint's bytes come first, and the dead letters with or after its last part.
struct state_slice {
  std::uint64_t snapshot = 0;
  std::uint64_t checkpoint_bytes = 0; ///< of the whole checkpoint; 0: there is no newer one
  shared_bytes checkpoint{};          ///< the next part of `encode_checkpoint`
  shared_bytes letters{};             ///< as `encode_letters` writes them
  std::uint32_t letter_count = 0;
  bool is_last = true;
};

/// What a backup or a standby reports to the cluster that it reads.
struct backup_note {
  std::string name; ///< as a topic's
  bool is_standby = false;
  /// It has every message that was committed this long ago; negative: it is not complete yet.
  std::chrono::milliseconds lag{-1};
  std::chrono::milliseconds late_after{}; ///< a longer lag raises an alarm
  std::string location{};                 ///< for people: the host, and the newest file
  std::string diverged{};                 ///< why it had to start again; empty: it did not
  bool forget = false;                    ///< remove the record of this name instead
};

/// A backup or a standby as the cluster remembers it. Times are of the nodes' clocks.
struct backup_status {
  std::string name;
  bool is_standby = false;
  wall_time since{};   ///< its first note
  wall_time noted{};   ///< its newest note
  wall_time reached{}; ///< the clock's epoch: it has never been complete
  std::chrono::milliseconds late_after{};
  std::string location{};
  std::string diverged{};
  wall_time diverged_at{};
  bool is_late = false; ///< when it was listed; not stored
  friend bool operator==(const backup_status&, const backup_status&) = default;
};

} // namespace waybill
