// What a leader concludes from what a replica says of its log: which entry both have, so that it
// sends what lies behind; or why there is none, and what follows from that. Pure. Source:
// docs/design.md, section 4 ("Follower", "A replica too far behind").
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

/// What a replica says of its log, and what it is to its leader.
struct replica_log {
  log_position last;      ///< where it ends
  log_position committed; ///< the newest entry that it knows to be committed; it has that as well
  bool is_member = false; ///< of the recorded in-sync set
};

/// A leader's own log, as far as it must be looked into.
struct leaders_log {
  log_position last;
  epoch forced; ///< the newest one whose leader a person made: what is older may be given up
  /// Index 0: the empty log's. None: the log ends before it, it was dropped, or it cannot be read.
  std::function<std::optional<log_position>(log_index)> position_at;
  /// As `store::dropped`. Called last: so what is dropped meanwhile is not taken for missing.
  std::function<result<dropped_books>()> dropped;
};

/// Why a replica's log cannot go on from an entry that the leader has as well.
enum class log_mismatch : std::uint8_t {
  was_dropped,  ///< the leader has dropped what the replica lacks: it gets a checkpoint
  was_given_up, ///< it holds on to what a leader by force did without: it is to begin anew
  leader_lacks, ///< the leader has lost what a member knows as committed: it steps down, damaged
  is_unknown    ///< nobody can tell who is right, or the entry cannot be read: people are told
};

/// The newest entry that both logs are known to have; or why there is none.
using log_match = std::variant<log_position, log_mismatch>;

/// The end of the replica's log, if the leader has that entry; else the last one that it knows to
/// be committed, for that is in the log of every leader that has lost nothing.
[[nodiscard]] log_match match_logs(const replica_log& theirs, const leaders_log& ours);

/// Of entries that were read from the one behind `after` on, those that go to a replica that has
/// `after`: up to the first gap. None: what it lacks was dropped, and it gets a checkpoint.
[[nodiscard]] std::span<const entry> entries_behind(const log_position& after,
                                                    std::span<const entry> read);

} // namespace waybill
