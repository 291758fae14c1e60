// What is asked of one partition's trash, and the answer. Plain values.
// Source: docs/trash.md.
#pragma once

#include "storage/model/records.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace waybill {

/// Each request does a bounded amount of work, and is answered once its entries are committed.
/// @errors `bad_argument`: the item is not in the trash (the detail says when it went, and why), or
/// has only undecided messages; `queue_full`: the group's length limit would undo a restore
struct trash_request {
  enum class kind : std::uint8_t {
    list,       ///< the items of `group`, or all
    restore,    ///< gives a part of `item` back to its group: repeat while `remaining` is above 0
    read,       ///< a page of the messages of `item`, from `offsets.first` on
    release,    ///< the messages in `published` were stored elsewhere, and leave `item`
    empty,      ///< deletes `item` for good; 0: the items of `group`, or all
    evict,      ///< a node needs the disk space of the messages of `item` in `offsets`
    reopen,     ///< undoes the closing of the partition
    cut_history ///< a node needs the disk space of the history before `offsets.end`
  };
  kind what = kind::list;
  std::string group{};
  std::uint64_t item = 0;
  offset_range offsets{};
  bool is_dry_run = false;                 ///< for restore and empty
  std::string user{};                      ///< who asks; empty: no login was needed
  std::vector<message_offset> published{}; ///< for release
  offset_range passed{}; ///< for release: all of it is published, so compaction's gaps leave too
  bool wants_prospect = false; ///< for list
};

/// What decides whether the trash would keep the partition, if its topic were deleted now.
struct trash_prospect {
  std::uint64_t messages = 0, dead_letters = 0;
  std::uint64_t bytes = 0;             ///< an estimate, with its trash
  bool is_empty = false;               ///< it has none of these, no trash and no history
  std::vector<std::string> replicas{}; ///< their nodes
  std::uint64_t trash_bytes_max = 0;   ///< of the leader's node
  bool is_disk_short = false;          ///< likewise
};

struct trash_result {
  std::vector<trash_entry> items{}; ///< that the request concerns, as they were before it
  std::vector<ended_item> ended{};  ///< for list
  /// For list: messages that no group has received, and that wait for one.
  std::uint64_t unclaimed = 0;
  std::uint64_t restored = 0;  ///< messages and dead letters; a dry run counts the whole item
  std::uint64_t remaining = 0; ///< that a further restore or read brings
  /// Some return as new messages of the partition, which every group gets: the item has no group,
  /// or one of Kafka's.
  bool is_for_all_groups = false;
  /// For read, ascending. A message from the log has only offset, publishing time, body and origin.
  std::vector<dead_letter> messages{};
  message_offset next{}; ///< for read: where the next page begins
  /// For a cut that has taken effect: how far history reaches back now; the maximum: far enough.
  std::optional<milliseconds> history_reach{};
  /// For the restore of a removed group: so many later messages were released before its return.
  std::uint64_t missing = 0;
  /// Likewise, if it exists again: the names of the settings that it keeps.
  std::vector<std::string> missing_settings{};
  std::optional<trash_prospect> prospect{}; ///< if it was wanted; the leader's actor adds it
};

/// Messages that a group has lost unacknowledged.
struct discarded_range {
  std::string group{};                       ///< empty: no group had them
  discard_cause cause = discard_cause::none; ///< none: they are the group's dead letters
  std::vector<offset_range> messages{};      ///< ascending
};

[[nodiscard]] inline failure nothing_to_restore() {
  return {ec::bad_argument, "the messages that are left in this item wait for their transaction's "
                            "decision, or are still to be delivered"};
}

} // namespace waybill
