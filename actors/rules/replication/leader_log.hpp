// The end of a leader's log: builds entries, chains them, and keeps those that are not committed
// yet. Pure. Source: docs/internals/replication.md.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"
#include "actors/rules/replication/entry_reader.hpp"
#include "storage/model/entry.hpp"
#include "storage/store.hpp"

#include <deque>
#include <ranges>

namespace waybill {

class leader_log {
public:
  /// @param found where the log on disk ends when the epoch begins
  leader_log(partition_id partition, epoch leading, const recovered_partition& found);

  /// Builds the next entry and keeps it until `take` hands it out. Stamps never fall. `messages`:
  /// how many the body carries; they get the next offsets.
  const entry& append(entry_kind kind, std::uint32_t messages, shared_bytes body, wall_time now);
  /// The oldest entry kept, if it lies at or below `committed`; it is kept no longer.
  [[nodiscard]] std::optional<entry> take(log_index committed);

  /// The kept entries from `first` on, the oldest first.
  using part = std::ranges::subrange<std::deque<entry>::const_iterator>;
  [[nodiscard]] part kept_from(log_index first) const;
  /// As `kept_from`, but at most about `bytes_max`, and at least one entry. Empty if `first` is not
  /// kept.
  [[nodiscard]] part piece_from(log_index first, std::uint64_t bytes_max) const;
  /// Index 0: the empty log's position. None: the log ends before the index, or the entry is
  /// dropped or unreadable.
  /// @param applied the newest applied entry
  [[nodiscard]] std::optional<log_position>
  position_at(log_index index, const log_position& applied, const entry_reader& read) const;

  [[nodiscard]] std::size_t uncommitted() const noexcept { return uncommitted_.size(); }
  [[nodiscard]] const log_position& last() const noexcept { return last_; }
  [[nodiscard]] message_offset next_offset() const noexcept { return next_offset_; }

private:
  partition_id partition_;
  epoch leading_;
  log_position last_;
  message_offset next_offset_;
  wall_time last_stamp_;
  std::deque<entry> uncommitted_;
};

} // namespace waybill
