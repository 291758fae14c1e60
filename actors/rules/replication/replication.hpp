// The rules of replication: what a leader may commit, and what a follower may append and drop. A
// single node is the case of one member. Pure. Source: docs/internals/replication.md.
#pragma once

#include "storage/model/types.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <variant>
#include <vector>

namespace waybill {

/// A replica by name: the node's name, hashed, and the copy's.
struct replica_name {
  std::uint64_t node = 0;
  copy_id copy;
  friend auto operator<=>(const replica_name&, const replica_name&) = default;
};
[[nodiscard]] bool contains(std::span<const replica_name> set, const replica_name& who);

/// The leader's commit rule within one epoch (rule 4 of docs/internals/replication.md). The
/// recorded in-sync set counts. So do replicas about to be added or proposed for removal, until the
/// proposal is settled. Invariants:
/// - `committed()` never goes back, and never passes what every counted replica has on disk.
/// - Nothing commits while the recorded set is smaller than `min_in_sync`.
/// - An entry of an earlier epoch commits only with a later entry of this epoch.
class commit_rule {
public:
  struct options {
    std::size_t min_in_sync = 1;
    epoch leading;
    replica_name self;
    std::vector<replica_name> in_sync; ///< as recorded; contains `self`
    log_index start; ///< index of this epoch's start entry: nothing commits before it is on disk
    log_index committed; ///< known committed when the epoch began (a checkpoint's, or 0)
  };
  explicit commit_rule(options o);
  /// The leader put an entry into its log. Indexes are consecutive from `start` on.
  void appended(const log_position& at);
  /// The leader's own sync covers its log up to here. @returns whether the commit index moved
  [[nodiscard]] bool stored(log_index up_to);
  /// A replica answered in epoch `in` that its disk has the log up to `at`. Other epochs, overtaken
  /// answers, and a hash that the leader does not have at that index change nothing. The answer of
  /// a replica that does not count yet is remembered too.
  /// @pre at or below the commit index, where no hashes are kept, `at` is the leader's entry
  ///   (`follower_stream` knows what it has sent)
  [[nodiscard]] bool stored(const replica_name& who, epoch in, const log_position& at);

  /// The replica's process restarted, and its log ends at `behind`. Later entries are gone from its
  /// disk, and must be stored and answered anew. Committed entries stay committed.
  void lost(const replica_name& who, log_index behind);

  /// Counts the replica from now on, whatever the record says. Call it before proposing the
  /// addition, so that the commit index waits for the replica.
  void count(const replica_name& who);
  /// The replica's addition was not proposed after all. A member of the recorded set still counts.
  /// @returns whether the commit index moved
  [[nodiscard]] bool uncount(const replica_name& who);
  /// Every proposal is settled, and only this recorded set counts. It contains `self`.
  /// @returns whether the commit index moved
  [[nodiscard]] bool settled(std::vector<replica_name> in_sync);

  [[nodiscard]] bool counts(const replica_name& who) const;
  /// The highest index that the replica has answered in this epoch; 0: none.
  [[nodiscard]] log_index on_disk(const replica_name& who) const;
  [[nodiscard]] log_index committed() const noexcept { return committed_; }
  [[nodiscard]] log_index start() const noexcept { return options_.start; }
  [[nodiscard]] const std::vector<replica_name>& recorded() const noexcept {
    return options_.in_sync;
  }

private:
  [[nodiscard]] bool advance();
  [[nodiscard]] log_index last() const; ///< of the leader's log, as far as `appended` was told
  options options_;
  std::uint64_t appended_ = 0; ///< entries of this epoch
  std::map<replica_name, log_index> on_disk_;
  std::set<replica_name> counted_;
  std::map<log_index, hash128> uncommitted_; ///< hashes of entries above the commit index
  log_index committed_;
};

/// What a follower says to a `replicate` message.
struct replica_answer {
  enum class kind : std::uint8_t {
    stored, ///< all of the message is on its disk: `at` is the message's last entry
    /// `previous` does not match: `at` is its log's end, `committed` its last known commit.
    earlier,
    refused ///< it has promised a higher epoch: `promised`
  };
  kind what = kind::stored;
  replica_name who;
  epoch leading; ///< copied from the message, like `stream`
  std::uint64_t stream = 0;
  log_position at;
  log_position committed;
  epoch promised;
  bool is_disk_full = false; ///< on the follower's node
  bool is_disk_nearly_full = false;
};

/// What a follower does with a `replicate` message.
struct refuse_epoch {
  epoch promised;
}; ///< the sender leads no more
struct ask_earlier {
  log_position end;
}; ///< `previous` does not match: the follower's log ends here
struct accept_entries {
  std::optional<log_index> drop_after; ///< truncate to here first; never below what is committed
  std::size_t skip = 0;                ///< leading entries that are already there, equal
  log_position last; ///< of the message, or `previous` when it is empty: the answer once synced
};
using follower_verdict = std::variant<refuse_epoch, ask_earlier, accept_entries>;

/// Log matching (docs/internals/replication.md): compares entry by entry, and drops only from the
/// first difference.
/// @param at the position of the follower's entry at an index; none beyond the log's end, and
///   perhaps for committed entries; index 0 is the empty log's position
/// @pre the epoch was promised on disk before entries are appended. `entries` are consecutive from
///   `previous` on, and their epochs neither fall nor pass `sender`. The decoder of the message
///   checks that, and the chain, first.
[[nodiscard]] follower_verdict
match_entries(epoch promised, epoch sender, const log_position& previous,
              std::span<const log_position> entries, const log_position& own_end,
              log_index own_committed,
              const std::function<std::optional<log_position>(log_index)>& at);

/// Where a replica's log ends on disk, as its node tells a candidate before a claim.
struct replica_end {
  /// The node's current copy. It has no number if it is damaged or being filled, or if no copy
  /// counts.
  replica_name who;
  log_position last;
};

} // namespace waybill
