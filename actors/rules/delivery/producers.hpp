// De-duplication in one partition: which batch is new, which is a repeat, and which producer is
// fenced. Only committed entries change the replicated half; the leader adds its uncommitted
// entries. Pure. Source: docs/internals/delivery.md.
#pragma once

#include "config/limits.hpp"
#include "storage/model/error.hpp"
#include "storage/model/records.hpp"
#include "storage/model/types.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace waybill {

/// The producer and the number of an arriving batch.
struct batch_claim {
  std::string_view producer;
  producer_epoch opened;
  batch_number number;
  batch_number previous;
  hash128 hash; ///< of the batch's bytes
};

struct take_it {}; ///< new: append it, then call `appended`
struct already_committed {
  remembered_batch as;
};
struct already_appended {
  log_index entry;
}; ///< answer when that entry commits
using batch_verdict = std::variant<take_it, already_committed, already_appended, failure>;

/// What opening a producer needs.
struct append_opening {
  producer_record record;
}; ///< append it and call `appended`; tell its number only once committed
struct still_holder {
  producer_epoch opened;
}; ///< nothing to append
using opening_verdict = std::variant<append_opening, still_holder, failure>;

/// The batches that each producer name has sent to one partition, across all its openings. A client
/// that reopens a name after a crash and repeats a batch gets the first receipt.
///
/// Bounds: the newest `remembered_batches` of each producer, and `producers_max` chosen names. Such
/// a name stays until it is released, so at the limit new ones are refused. Other names are
/// forgotten after `age_max`, measured only by the entries' stamps, and beyond `producers_max`:
/// first those drawn at random, whose holders risk only their unanswered batches; then those that
/// look drawn, from clients that do not say; then the nodes' own. Each of these kinds keeps a
/// sixteenth of `producers_max`, so that some can send while all other places are taken. All
/// replicas of a partition must have the same limits, or their states differ.
///
/// A forgotten producer is `unknown_producer` until it is opened again. Its series then begins
/// anew, with last number 0. `previous` stops a client in the middle of its old series
/// (`out_of_order`).
///
/// An opening's number (`opened`) never repeats in a partition, even after its producer was
/// forgotten. It is above every opening's number that this leader has seen, and above the
/// checkpoint's index. So it is above all earlier numbers. It is never above its own entry's index.
class producers {
public:
  /// @pre `remembered_batches` and `producers_max` are 1 or more
  producers(const producer_limits& limits, const partition_snapshot& from);
  ~producers();
  producers(producers&&) noexcept;
  producers& operator=(producers&&) noexcept;

  // ---- Replicated -------------------------------------------------------------------------------
  // Entries in log order, each once.
  /// Applies a committed batch. A batch of an opening that was fenced since still counts: it was
  /// appended before the fencing opening. A batch of a producer that was forgotten since begins
  /// that producer anew, without a holder that could reconnect.
  void apply(const batch_claim& claim, const log_position& entry, message_offset first,
             std::uint32_t messages, wall_time stamped);
  /// Applies a committed release, or an opening, which makes other names keep their bounds.
  void apply(const producer_record& r, wall_time stamped, std::uint32_t partitions = 0);
  void snapshot(partition_snapshot& into) const;

  // ---- The leader -------------------------------------------------------------------------------
  // A new leader judges nothing until its epoch start, and so all of its earlier log, is committed
  // and applied. Its clients wait meanwhile; their answers could not come earlier anyway.
  /// Considers both committed and appended batches.
  /// @errors in the verdict, checked in this order: `bad_argument` (number 0, or previous >=
  ///   number), `unknown_producer` (not open here: open it again), `fenced`; then, by the number,
  ///   `number_reused`, `out_of_order`, `too_old_to_know`
  [[nodiscard]] batch_verdict judge(const batch_claim& claim) const;
  /// The batch was put into the leader's log at `entry`, not yet committed.
  void appended(const batch_claim& claim, log_index entry);
  /// With `take_over`, `instance` becomes the holder by a new opening. Without it, `instance` must
  /// hold the producer already. An uncommitted opening counts, but its number must not be told yet,
  /// so its holder gets a further opening.
  /// @errors in the verdict: `fenced`, `unknown_producer` (no `take_over` and no holder: open it
  ///   anew), `bad_argument` (instance 0), `not_allowed` (the name is another user's),
  ///   `limit_reached` (a new chosen name)
  /// @param user owns the name from its first opening on; empty: an administrator, who may open any
  [[nodiscard]] opening_verdict judge_opening(const std::string& producer, std::uint64_t instance,
                                              bool take_over, naming named = naming::untold,
                                              const std::string& user = {},
                                              producer_action action = producer_action::open) const;
  /// The opening was put into the leader's log.
  void appended(const producer_record& r);
  /// Whether a release of the name would forget anything.
  [[nodiscard]] bool knows(const std::string& producer) const;
  /// The highest number taken, committed or appended; 0: none.
  [[nodiscard]] batch_number last_number(std::string_view producer) const;
  /// The batch with `last_number`. Its message count is known only once it is committed.
  [[nodiscard]] last_batch last(std::string_view producer) const;
  /// Stands for the entry from which on the partition has known the name without a gap. It is
  /// another number after the name was forgotten. 0: the name is not known, or is older than this.
  [[nodiscard]] std::uint64_t known_since(std::string_view producer) const;
  /// The `growth_state::count` at the name's first opening.
  [[nodiscard]] std::uint32_t first_count(std::string_view producer) const;
  /// The number of remembered producers, and of those with chosen names.
  [[nodiscard]] std::size_t count() const;
  [[nodiscard]] std::size_t count_asked_for() const;

private:
  struct impl;
  std::unique_ptr<impl> impl_;
};

} // namespace waybill
