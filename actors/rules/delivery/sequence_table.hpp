// De-duplication for Kafka's idempotent producers, in one partition. They open nothing, raise their
// epoch themselves, and may retry a batch with other bytes, so `producers` does not fit them. Pure.
// Source: docs/internals/delivery.md.
#pragma once

#include "actors/rules/delivery/producers.hpp"

#include <deque>
#include <map>

namespace waybill {

struct sequence_claim {
  std::uint64_t producer = 0;
  producer_epoch epoch{};
  batch_number first{}; ///< the sequence of the batch's first record
  std::uint32_t records = 0;
  hash128 content{}; ///< of keys, values and headers, which a retry does not change
  friend bool operator==(const sequence_claim&, const sequence_claim&) = default;
};

/// Bounded by `producers_max` and `age_max`. Ages go by the entries' stamps, and all replicas need
/// the same limits.
class sequence_table {
public:
  /// Kafka's clients have at most so many batches of a partition in flight.
  static constexpr std::size_t batches_remembered = 5;

  sequence_table(const producer_limits& limits, const partition_snapshot& from);

  // ---- Replicated: entries in log order, each once
  /// Before every entry, of whatever kind.
  void pass_time(wall_time stamped);
  void apply(const sequence_claim& claim, const entry& e);
  /// Forgets all but the most recently used producers.
  void keep_newest(std::uint64_t producers);
  void snapshot(partition_snapshot& into) const;
  [[nodiscard]] std::size_t count() const { return committed_.size(); }
  /// By id.
  [[nodiscard]] const std::map<std::uint64_t, producer_snapshot>& all() const { return committed_; }

  // ---- The leader
  /// @errors in the verdict: `fenced`, `out_of_order`
  [[nodiscard]] batch_verdict judge(const sequence_claim& claim) const;
  /// For a batch that is out of order: whether the ones before it may be in a log that is gone,
  /// because the topic was created again or restored, or its leader forced.
  [[nodiscard]] bool may_lack_earlier(const sequence_claim& claim, epoch leading) const;
  void appended(const sequence_claim& claim, log_index entry);

private:
  friend struct planted_mistakes; // of the simulation
  void forget_oldest();

  producer_limits limits_;
  std::map<std::uint64_t, producer_snapshot> committed_; ///< by id; each has a batch
  std::map<log_index, std::uint64_t> by_last_entry_;
  std::uint64_t forgotten_ids_end_;
  /// Only at the leader: not committed yet.
  std::map<std::uint64_t, std::deque<std::pair<sequence_claim, log_index>>> pending_;
};

/// The highest timestamp of a batch's records; none: it is not a Kafka client's.
[[nodiscard]] std::optional<wall_time> highest_time_of(const publish_body& body);
/// For traces: the epoch, and the sequence of the record at that position in the batch.
[[nodiscard]] std::string sequence_text(const publish_body& body, std::uint64_t position);

} // namespace waybill
