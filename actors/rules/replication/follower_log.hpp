// A follower's log, as its leaders' messages make it: what it takes of a message, what it drops for
// that and what it answers; and which committed entries are applied next. Pure. Source:
// docs/design.md, section 4 ("Follower").
#pragma once

#include "actors/rules/replication/entry_reader.hpp"
#include "actors/rules/replication/replication.hpp"

#include <deque>
#include <optional>
#include <span>
#include <vector>

namespace waybill {

/// The end of the log is kept in memory from the first message on until it is applied; what lies
/// before that is read. "On the disk" means, here, also what the writer has in hand.
class follower_log {
public:
  /// A leader's epoch was promised, and the log on the disk ends here: what an earlier leader has
  /// sent meanwhile was refused. Nothing of the log is known to be this leader's yet.
  /// @param applied the newest entry that is
  void begin(epoch promised, const log_position& end, const log_position& applied);

  /// Entries of a leader's log, as they come; perhaps none.
  struct message {
    epoch leading;
    log_position previous; ///< the leader's log before the first of them
    log_index committed;   ///< as the leader knows it
    std::span<const entry> entries;
  };
  struct verdict {
    std::optional<accept_entries> accepted{}; ///< none: nothing of the message is taken
    /// The answer: of what is accepted, when it is on the disk; else at once.
    replica_answer::kind answer = replica_answer::kind::stored;
    log_position at{};
    /// Why this log could not be compared with the leader's: then there is no answer, and whoever
    /// keeps it ends. What cannot be read may be committed: nothing takes its place here.
    std::optional<failure> unreadable{};
  };
  /// @pre the entries are of one log, each with its right hash, as `decode_entries` checks
  [[nodiscard]] verdict judge(const message& what, const entry_reader& read) const;
  /// What an accepted message makes of the log. `came`: its entries. @returns those that are to be
  /// written, behind `how.drop_after` if that is said
  [[nodiscard]] std::vector<entry> take(const accept_entries& how, std::vector<entry> came,
                                        log_index committed);

  /// Whether the log has this entry, or has applied what comes after it.
  [[nodiscard]] bool has(const log_position& what, const entry_reader& read) const;
  /// By the word of a leader whose checkpoint stands for all up to here. @pre `has` it
  void commit(log_index up_to) { committed_ = std::max(committed_, up_to); }
  /// None: the log ends before it, its entry cannot be read, or a later one is applied.
  [[nodiscard]] std::optional<log_position> position_at(log_index index,
                                                        const entry_reader& read) const;

  // ---- What is committed, in the order of the log: whoever gets an entry applies it
  [[nodiscard]] bool has_more_to_apply() const { return committed_ > applied_.index; }
  /// None: it is to be read. @pre `has_more_to_apply`
  [[nodiscard]] std::optional<entry> next_to_apply();
  /// Of entries that were read from the one behind the last applied on, those that are to be
  /// applied. None: the log on the disk has a hole there.
  [[nodiscard]] std::span<const entry> to_apply_of(std::span<const entry> read);

  [[nodiscard]] epoch promised() const noexcept { return promised_; }
  [[nodiscard]] const log_position& end() const noexcept { return end_; }

private:
  epoch promised_;
  log_position end_, applied_;
  log_index matched_;        ///< up to here it is the leader's log; of this epoch
  log_index committed_;      ///< never above `matched_` of the epoch that said so
  std::deque<entry> recent_; ///< not applied, up to `end_`
};

} // namespace waybill
