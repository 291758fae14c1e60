// Compaction by key in settings, entries and checkpoints, as plain values.
// Source: docs/internals/compaction.md.
#pragma once

#include "storage/model/tally.hpp"

#include <span>
#include <vector>

namespace waybill {

/// A message with this header, a key and an empty body is a tombstone, as Kafka's null value is.
inline constexpr std::string_view tombstone_header = "waybill-tombstone";

/// The defaults are Kafka's, except for `dirty_bytes_min`.
struct compaction_settings {
  using duration = std::chrono::milliseconds;
  duration lag_min{};                               ///< min.compaction.lag.ms
  duration lag_max = duration::max();               ///< max.compaction.lag.ms
  duration tombstone_keep = std::chrono::hours{24}; ///< delete.retention.ms
  double dirty_ratio_min = 0.5;                     ///< min.cleanable.dirty.ratio
  std::uint64_t dirty_bytes_min = 16U << 20U;       ///< or segment.bytes, if that is less
  duration small_lag_max = std::chrono::days{7};    ///< segment.ms: then fewer bytes suffice
  friend bool operator==(const compaction_settings&, const compaction_settings&) = default;
};

/// Whether a topic's `cleanup.policy` includes `compact`.
[[nodiscard]] bool is_compacted(const kafka_topic_options& topic);
/// None: the topic is not compacted, or has an invalid setting, which release 0.3.0 has stored.
[[nodiscard]] std::optional<compaction_settings> compaction_of(const kafka_topic_options& topic);

/// The messages that compaction has left out.
struct compaction_removals {
  tally superseded{}; ///< a later message has their key
  tally tombstones{}; ///< their time was over
  tally invisible{};  ///< rolled back, redriven to one group, or released before
  [[nodiscard]] tally all() const { return superseded + tombstones + invisible; }
  friend bool operator==(const compaction_removals&, const compaction_removals&) = default;
};

/// A `piece` entry, which has all remaining messages of a range of offsets.
struct piece_summary {
  offset_range offsets{};
  tally carried{};
  wall_time last_stamp{};       ///< of the last message that it was made from
  wall_time tombstones_since{}; ///< of the oldest one that may go; the clock's epoch: none
  std::uint64_t plain_bytes = 0;
  log_index entry{}; ///< only in a state, like the next
  std::uint64_t stored_bytes = 0;
  friend bool operator==(const piece_summary&, const piece_summary&) = default;
};

/// Invariant: covered = what the pieces carry + removed + released.
struct compaction_state {
  message_offset horizon{};            ///< no later message has been looked at
  std::vector<piece_summary> pieces{}; ///< ascending by offset, and disjoint
  tally covered{};
  compaction_removals removed{};
  tally released{}; ///< were carried until retention took their piece
  friend bool operator==(const compaction_state&, const compaction_state&) = default;
};

/// What compaction has done with a message. Numbers are on the wire.
enum class compaction_fate : std::uint8_t {
  none,      ///< it has not reached the message
  carried,   ///< into a piece
  superseded ///< or otherwise left out: see `compaction_removals`
};

/// What one step of a pass has made.
struct compaction_step {
  shared_bytes piece{}; ///< the body of an entry, which has been checked; empty: none yet
  bool is_last = false;
};

/// The pieces that end after this offset.
[[nodiscard]] std::span<const piece_summary> pieces_from(std::span<const piece_summary> pieces,
                                                         message_offset offset);
/// Null: the offset is read from its original entry.
[[nodiscard]] const piece_summary* piece_with(std::span<const piece_summary> pieces,
                                              message_offset offset);

/// The entries of a state's pieces, which have to stay although they take no offsets.
class piece_entries {
public:
  piece_entries() = default;
  explicit piece_entries(const compaction_state& of);
  [[nodiscard]] std::size_t count_in(const index_range& entries) const;

private:
  std::vector<log_index> indexes_; ///< ascending
};

} // namespace waybill
