// Finds an entry that a leader's log and a replica's log share, so that the leader can send the
// later entries. Otherwise says why there is none, and what follows. Pure.
// Source: docs/internals/replication.md.
#pragma once

#include "storage/model/entry.hpp"
#include "storage/model/error.hpp"
#include "storage/model/types.hpp"
#include "storage/store.hpp"

#include <functional>
#include <optional>
#include <span>
#include <variant>

namespace waybill {

/// A replica's report of its log, and whether it is a member.
struct replica_log {
  log_position last;      ///< where it ends
  log_position committed; ///< the newest entry that it has and knows to be committed
  bool is_member = false; ///< of the recorded in-sync set
};

/// The leader's own log, as far as matching needs it.
struct leaders_log {
  log_position last;
  epoch forced; ///< the newest epoch with a forced leader: older entries may be given up
  /// Index 0: the empty log's position. None: the log ends before the index, or the entry is
  /// dropped or unreadable.
  std::function<std::optional<log_position>(log_index)> position_at;
  /// As `store::dropped`. Called last, so that entries dropped meanwhile are not taken for missing.
  std::function<result<dropped_books>()> dropped;
};

/// Why a replica's log cannot go on from an entry that the leader has as well.
enum class log_mismatch : std::uint8_t {
  was_dropped,  ///< the leader has dropped entries that the replica lacks: send a checkpoint
  was_given_up, ///< the replica has entries that a forced leader gave up: it must begin anew
  leader_lacks, ///< the leader lacks a member's committed entry: it steps down, damaged
  is_unknown    ///< either log may be right, or the entry is unreadable: people are told
};

/// The newest entry that both logs are known to have; or why there is none.
using log_match = std::variant<log_position, log_mismatch>;

/// The end of the replica's log, if the leader has that entry. Otherwise the replica's last known
/// committed entry, which every leader has unless it has lost something.
[[nodiscard]] log_match match_logs(const replica_log& theirs, const leaders_log& ours);

/// The part of `read` to send to a replica that has `after`: up to the first gap. `read` begins at
/// the entry following `after`. Empty: the entries that the replica lacks were dropped, so it gets
/// a checkpoint.
[[nodiscard]] std::span<const entry> entries_behind(const log_position& after,
                                                    std::span<const entry> read);

} // namespace waybill
