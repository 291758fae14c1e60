// A follower's log. Decides which entries of a leader's message to take, which own entries to drop,
// and what to answer. Also says which committed entries to apply next. Pure.
// Source: docs/internals/replication.md.
#pragma once

#include "actors/rules/replication/entry_reader.hpp"
#include "actors/rules/replication/replication.hpp"

#include <deque>
#include <optional>
#include <span>
#include <vector>

namespace waybill {

/// From the first message on, entries stay in memory until they are applied; earlier entries are
/// read. Here "on the disk" includes entries that the storage writer has in hand.
class follower_log {
public:
  /// Begins after a leader's epoch was promised. The log on the disk ends at `end`, because later
  /// messages of an earlier leader were refused. No entry is known to match this leader's log yet.
  /// @param applied the newest applied entry
  void begin(epoch promised, const log_position& end, const log_position& applied);

  /// Entries of a leader's log, as they come; perhaps none.
  struct message {
    epoch leading;
    log_position previous; ///< the leader's entry before the first of `entries`
    log_index committed;   ///< as the leader knows it
    std::span<const entry> entries;
  };
  struct verdict {
    std::optional<accept_entries> accepted{}; ///< none: nothing of the message is taken
    /// Sent once the accepted entries are on the disk; at once if the message is not accepted.
    replica_answer::kind answer = replica_answer::kind::stored;
    log_position at{};
    /// Why this log could not be compared with the leader's. Then there is no answer, and the
    /// follower ends. An unreadable entry may be committed, so nothing replaces it here.
    std::optional<failure> unreadable{};
  };
  /// @pre the entries are of one log, each with its right hash, as `decode_entries` checks
  [[nodiscard]] verdict judge(const message& what, const entry_reader& read) const;
  /// Takes an accepted message into the log. `came`: its entries.
  /// @returns the entries to write, after `how.drop_after` if that is set
  [[nodiscard]] std::vector<entry> take(const accept_entries& how, std::vector<entry> came,
                                        log_index committed);

  /// Whether the log has this entry, or has applied a later one.
  [[nodiscard]] bool has(const log_position& what, const entry_reader& read) const;
  /// Commits on the word of a leader whose checkpoint covers the log up to here. @pre `has` that
  /// entry
  void commit(log_index up_to) { committed_ = std::max(committed_, up_to); }
  /// None: the log ends before the index, the entry is unreadable, or a later entry is applied.
  [[nodiscard]] std::optional<log_position> position_at(log_index index,
                                                        const entry_reader& read) const;

  // ---- Committed entries, in log order: the caller applies each one that it gets ----------------
  [[nodiscard]] bool has_more_to_apply() const { return committed_ > applied_.index; }
  /// None: the caller must read the entry from disk. @pre `has_more_to_apply`
  [[nodiscard]] std::optional<entry> next_to_apply();
  /// The part of `read` to apply; `read` begins after the last applied entry. Empty: the log on the
  /// disk has a hole there.
  [[nodiscard]] std::span<const entry> to_apply_of(std::span<const entry> read);

  [[nodiscard]] epoch promised() const noexcept { return promised_; }
  [[nodiscard]] const log_position& end() const noexcept { return end_; }

private:
  epoch promised_;
  log_position end_, applied_;
  log_index matched_;        ///< up to here the log matches this epoch's leader
  log_index committed_;      ///< never above `matched_` of the epoch that said so
  std::deque<entry> recent_; ///< not applied, up to `end_`
};

} // namespace waybill
