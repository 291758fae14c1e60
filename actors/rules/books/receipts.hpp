// What a node's store says of a receipt: whether exactly that message is in the log, or was. Pure.
// Source: docs/design.md, section 7.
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

enum class verify_finding : std::uint8_t {
  in_log,    ///< exactly this message is there
  dropped,   ///< it was there, and its place was dropped
  different, ///< another one is, or was, in its place
  unknown,   ///< nobody can tell
  behind,    ///< the log ends before it
  lost       ///< it was there, and its entry cannot be read any more
};
/// What one replica says.
struct replica_finding {
  std::string node;
  bool has_answered = false; ///< else `detail` says why not
  verify_finding found = verify_finding::unknown;
  std::string detail;
};
struct verify_result {
  verify_finding found = verify_finding::unknown;
  std::string detail; ///< one sentence; of those that are proved: empty, or why it was dropped
  std::vector<replica_finding> replicas{}; ///< the leader's first; empty: one store alone was asked
};

/// Which epoch wrote at this index; null: it is older than what is remembered.
[[nodiscard]] const epoch_begin* writer_of(std::span<const epoch_begin> epochs, log_index index);

/// Whether a log that was `written` so has this entry. What is older than the epochs that are
/// remembered is in every log of the partition; without any epoch nothing is.
[[nodiscard]] bool is_in_log(std::span<const epoch_begin> written, const log_position& at);

/// Whether a log has this entry, or had it until it was dropped; index 0: the log's beginning.
/// @param there what lies at its index, if anything can be read there
[[nodiscard]] bool is_in_log(const std::optional<entry>& there, const recovered_partition& log,
                             const log_position& at);

/// The entry at the receipt's index is there.
[[nodiscard]] verify_result judge_receipt(const entry& there, message_offset offset,
                                          const log_position& claimed);
/// It is not, and the log goes on behind it. The hashes of what was dropped are gone, but an epoch
/// and an index name one entry for ever: only one leader wrote in that epoch. So the receipt's
/// epoch must be the one that wrote the place. @param epochs of a checkpoint that is not older than
/// `dropped`
[[nodiscard]] verify_result judge_receipt(const dropped_books& dropped,
                                          std::span<const epoch_begin> epochs,
                                          message_offset offset, const log_position& claimed);

/// Its entry cannot be read, and was not dropped. @param known the first place from its index on
/// that the tables of contents have; @param why for people
[[nodiscard]] verify_result judge_unreadable(const std::optional<log_place>& known,
                                             message_offset offset, const log_position& claimed,
                                             const std::string& why);

/// What all replicas say together. The leader's word counts, but nothing is proved that a replica
/// contradicts: one that has another message there, or has lost it. One that has not got so far, or
/// does not answer, contradicts nothing. And nothing is lost that one of them still has. @param all
/// the leader's first
[[nodiscard]] verify_result judge_replicas(std::vector<replica_finding> all);
/// Likewise while nobody leads: nobody's word counts more. @param all one without a node's name has
/// no copy
[[nodiscard]] verify_result judge_leaderless(std::vector<replica_finding> all);

} // namespace waybill
