// A cut is a position in each partition's log such that a message which moved between partitions is
// before the cut in at least one of them. Pure, but for the source.
// Source: docs/internals/archive.md.
//
// Whoever moves a message has it confirmed in its target before it settles it in its source. So it
// is enough that every entry which settles messages comes with all that was confirmed before it.
#pragma once

#include "actors/rules/backup/shipping.hpp"

#include <functional>
#include <map>

namespace waybill {

/// The entries of other partitions without which this one is never restored, or a transaction would
/// be torn. They were committed before it was appended.
[[nodiscard]] std::vector<named_entry> entries_named_by(const entry& e);

/// Whether the entry names others, or may take messages from a group because they have arrived
/// elsewhere.
[[nodiscard]] bool may_settle(const entry& e);

/// The last entry of each partition's log that is included.
using last_entries = std::map<partition_id, log_index>;
/// Answers what a partition's entries up to this one name. It may leave out what it has answered
/// before, and what is known to be included.
using name_reader = std::function<result<std::vector<named_entry>>(const named_entry& last)>;

/// Extends the logs until they include all that their entries name. Partitions that `ends` lacks
/// count as deleted. @errors those of `read`
[[nodiscard]] result<last_entries> with_named_entries(last_entries ends, const name_reader& read);

/// The commit positions of the partitions that have a leader. They are read one after the other, so
/// they are no cut.
struct listed_commit {
  std::string topic;
  log_position commit;
  friend bool operator==(const listed_commit&, const listed_commit&) = default;
};
using commit_listing = std::map<partition_id, listed_commit>;

/// A cut at or after `second`, from three listings that were read in this order. It reads the
/// entries between the first and the third, and those that they name.
/// @errors those of the source; `not_found`: it has deleted some of those entries, or a leader has
/// just begun
[[nodiscard]] result<commit_listing> find_cut(const commit_listing& first,
                                              const commit_listing& second, commit_listing third,
                                              shipping_source& source);

/// Decides how long a standby waits for a partition that cannot be read. It may have a moved
/// message, but the others' newer messages must not be given up for it.
class cut_timeouts {
public:
  /// Longer than a failover.
  static constexpr std::chrono::seconds wait_max{10};

  enum class verdict : std::uint8_t {
    awaited,  ///< the round is dropped
    is_new,   ///< it is about to get its first leader, and has nothing
    given_up, ///< the round is written, and is no cut
  };
  /// @param read how far the partition has ever been read
  [[nodiscard]] verdict judge(partition_id unread, log_index read, std::chrono::milliseconds now);
  void was_read(partition_id which) { since_.erase(which); }

private:
  std::map<partition_id, std::chrono::milliseconds> since_;
};

} // namespace waybill
