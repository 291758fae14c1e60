// The books of one partition. Messages are counted as things happen, and again from the store. The
// two counts balance, or the audit names what is missing. Pure. Source: docs/internals/audit.md.
#pragma once

#include "actors/rules/books_marks.hpp"
#include "storage/model/records.hpp"
#include "storage/model/tally.hpp"
#include "storage/model/types.hpp"
#include "storage/store.hpp"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace waybill {

/// Named differently from the client library's books, because a program may link both.
struct audited_group {
  std::string group;
  tally arrived, acked, ready, leased, delayed, dead, redriven, purged, for_others;
  std::uint64_t expired = 0; ///< of all that became dead letters
  tally skipped, reopened;   ///< by seeks
  tally dropped_unread;      ///< by the topic's retention
  bool balances = false;
  tally filtered{};             ///< by the group's filter
  tally undecided{};            ///< prepared, and not among `ready` or `delayed`
  tally rolled_back{};          ///< while the group had not settled them
  std::uint64_t overflowed = 0; ///< of all that became dead letters
  std::uint64_t held = 0;       ///< of `leased` and `ready`: a transaction holds their acks
  tally compacted{};            ///< compaction had removed them before the group came to need them
};
/// covered = carried + superseded + tombstones + invisible + released: see `compaction_state`.
struct audited_compaction {
  tally covered{};
  tally carried{}; ///< counted by reading the pieces
  tally superseded{}, tombstones{}, invisible{}, released{};
  friend bool operator==(const audited_compaction&, const audited_compaction&) = default;
};

struct audited_partition {
  partition_id partition;
  tally confirmed;           ///< counted when committed
  tally live;                ///< counted by reading the store
  tally dropped;             ///< counted when dropped
  std::uint64_t entries = 0; ///< read and checked
  /// Missing or damaged entries, each by partition, index, offsets.
  std::vector<std::string> faults;
  std::vector<audited_group> groups;
  log_position at;
  message_offset next_offset;      ///< at the position `at`
  std::vector<epoch_begin> epochs; ///< the epochs that wrote the log, as far as remembered
  bool balances = false;
  // Only in a follower's books.
  books_mark mark{};          ///< its newest mark; compared if the leader has moved on
  std::string not_compared{}; ///< why the groups' books were not compared with the leader's
  // In all books: prepared = undecided + committed + rolled_back + expired.
  tally prepared{}, undecided{}, committed{}, rolled_back{};
  tally expired{}; ///< undecided when the topic's retention dropped them
  audited_compaction compaction{};
};

/// The leader's view at the moment of the audit: its replicated state at the commit index, and the
/// leased and delayed messages.
struct audit_basis {
  std::string topic;
  partition_id partition;
  partition_snapshot state;
  struct held {
    std::string group;
    std::vector<offset_range> leased;  ///< out with a consumer or being settled
    std::vector<offset_range> delayed; ///< waiting for their time
  };
  std::vector<held> out;
};

/// Walks a partition's log in index order, and then draws up the books.
/// - The log: checks indices, the chain, each entry's hash, and that offsets have no gap. Epochs
///   and stamps must not fall, and the log must end where the state says.
/// - Each group: every unsettled message is in the log once, and is exactly one of ready, leased,
///   delayed and undecided. The store has the same dead letters as the state.
/// - Transactions: every undecided message is in the log, and no group needs a rolled-back one.
///
/// A fault begins with `topic#number: `. The first 1,000 are named, further ones counted. Memory:
/// the basis, and a range for each gap of the log.
/// @pre the store was pinned before `basis` was taken, so dropped entries lie at or below its
///   position. The dead letters passed in are those of that position, or `meanwhile` accounts for
///   them.
class auditor {
public:
  /// @param dropped as the pinned store reports it
  auditor(audit_basis basis, dropped_books dropped);
  ~auditor();
  auditor(auditor&&) noexcept;
  /// Takes the next entry of the store, and ignores entries above the basis' position. A gap must
  /// be a dropped range whose edge hashes fit; any other gap is a fault.
  void entry(const struct entry& e);
  /// Records a fault: the store could not read beyond some place.
  void unreadable(const std::string& what);
  /// A dead letter that the store holds for a group.
  void dead_letter(const std::string& group, message_offset offset);
  /// For a partition at work: gives its state after the last call of `dead_letter`. An extra dead
  /// letter is then excused if `later` holds it. It is also excused if its message was unsettled at
  /// the basis and is settled in `later`. A missing dead letter is excused if `later` lacks it too:
  /// redriven, purged, or removed with its group. Without this call no difference is excused.
  void meanwhile(const partition_snapshot& later);
  /// Draws up the books; call it once, last. The books balance if there is no fault, `confirmed` is
  /// live + dropped, and each group's `arrived` is the sum of its other terms. Both sides must have
  /// as many messages, and the same ones. Each term is counted independently.
  [[nodiscard]] audited_partition close();
  /// After `close`: the first fault that names a group and its messages, or else the first that
  /// names messages. Empty: no fault does.
  [[nodiscard]] const std::string& most_telling_fault() const;

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

/// Compares a replica's books with its leader's state, and returns a sentence for each group that
/// differs. Empty if the two are at different places of the log.
[[nodiscard]] std::vector<std::string> differences(const partition_snapshot& leader,
                                                   const audited_partition& replica);

} // namespace waybill
