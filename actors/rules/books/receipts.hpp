// Checks a receipt against a node's store: whether exactly that message is in the log, or was.
// Pure. Source: docs/internals/audit.md.
#pragma once

#include "storage/model/entry.hpp"
#include "storage/model/records.hpp"
#include "storage/model/types.hpp"
#include "storage/store.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace waybill {

/// What is known of a message's transaction (outcomes.hpp).
enum class message_outcome : std::uint8_t {
  plain, ///< published without a transaction
  undecided,
  committed,
  rolled_back,
  unknown ///< prepared, and the outcome is forgotten or no leader was asked
};
/// Consecutive prepared messages with the same outcome.
struct outcome_range {
  offset_range messages;
  message_outcome outcome = message_outcome::unknown;
  friend bool operator==(const outcome_range&, const outcome_range&) = default;
};

enum class verify_finding : std::uint8_t {
  in_log,    ///< exactly this message is there
  dropped,   ///< the message was there, and its entry was dropped
  different, ///< another message is, or was, in its place
  unknown,   ///< nobody can tell
  behind,    ///< the log ends before the message
  lost       ///< the message was there, but its entry is unreadable
};
/// One replica's answer.
struct replica_finding {
  std::string node;
  bool has_answered = false; ///< else `detail` says why not
  verify_finding found = verify_finding::unknown;
  std::string detail;
};
struct verify_result {
  verify_finding found = verify_finding::unknown;
  std::string detail; ///< one sentence; for a proved receipt: empty, or why it was dropped
  std::vector<replica_finding> replicas{}; ///< the leader's first; empty: only one store was asked
  /// A store says `unknown` of a prepared message, and the leader replaces that (`outcome_of`).
  message_outcome transaction = message_outcome::plain;
  compaction_fate compaction = compaction_fate::none;
};

/// The epoch that wrote this index; null: the index is older than the remembered epochs.
[[nodiscard]] const epoch_begin* writer_of(std::span<const epoch_begin> epochs, log_index index);

/// Whether the log that these epochs wrote has this entry. An entry older than the remembered
/// epochs is in every log of the partition. False if `written` is empty.
[[nodiscard]] bool is_in_log(std::span<const epoch_begin> written, const log_position& at);

/// Whether a log has this entry, or had it until it was dropped; index 0: the log's beginning.
/// @param there the entry at that index, if it can be read
[[nodiscard]] bool is_in_log(const std::optional<entry>& there, const recovered_partition& log,
                             const log_position& at);

/// Judges a receipt whose index is in the store.
[[nodiscard]] verify_result judge_receipt(const entry& there, message_offset offset,
                                          const log_position& claimed);
/// Judges a receipt whose entry is not in the store, although the log goes on after it. The hashes
/// of dropped entries are gone. But only one leader writes in an epoch, so epoch and index name one
/// entry for ever. The receipt's epoch must therefore be the one that wrote the index.
/// @param epochs of a checkpoint that is not older than `dropped`
[[nodiscard]] verify_result judge_receipt(const dropped_books& dropped,
                                          std::span<const epoch_begin> epochs,
                                          message_offset offset, const log_position& claimed);

/// Judges a receipt whose entry is unreadable, and was not dropped.
/// @param known the first place in the tables of contents at or after the receipt's index
/// @param why for people
[[nodiscard]] verify_result judge_unreadable(const std::optional<log_place>& known,
                                             message_offset offset, const log_position& claimed,
                                             const std::string& why);

/// Judges a receipt whose offset lies in a piece, which has these runs.
/// @param original as its own entry, or the dropped range, has judged it
[[nodiscard]] verify_result judge_compacted(verify_result original, std::span<const log_place> runs,
                                            message_offset offset, const log_position& claimed);

/// Combines the findings of all replicas. The leader's finding counts, but a replica that has
/// another message there, or has lost the message, voids the proof. A replica that lags or does not
/// answer contradicts nothing. A message is not lost while any replica has it.
/// @param all the leader's finding first
[[nodiscard]] verify_result judge_replicas(std::vector<replica_finding> all);
/// As `judge_replicas`, for a partition without a leader: all findings count alike.
/// @param all a finding without a node's name comes from a node without a copy
[[nodiscard]] verify_result judge_leaderless(std::vector<replica_finding> all);

} // namespace waybill
