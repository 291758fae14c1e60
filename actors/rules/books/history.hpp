// The events that only a leader sees, kept for `waybill trace` (story.hpp). They say when an entry
// reached which disk, and when it was committed. They also say which messages went to which
// consumer, or came back uncounted. Neighbouring messages merge into ranges, and the leader writes
// a record into the log every few seconds.
//
// Nothing depends on the history. A leader that dies loses its unwritten events, and events beyond
// a bound are only counted. Pure. Source: docs/internals/audit.md.
#pragma once

#include "actors/rules/delivery/delivery_types.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/records.hpp"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace waybill {

class history {
public:
  /// The most steps and ranges in one record. A record that is half full is written early.
  static constexpr std::size_t most = 8'192;
  /// The time from a record's first event until it is written. A quiet partition waits `patience`:
  /// an entry costs as much as a batch, and partitions may be many. A record with `much` steps and
  /// ranges waits only `soon`.
  static constexpr milliseconds patience{5'000}, soon{1'000};
  static constexpr std::size_t much = 64;

  /// @param self the leader's node
  /// @param last the end of the log when the leader begins
  history(std::string self, log_index last);

  // ---- Events -----------------------------------------------------------------------------------
  /// Entries without messages cause no events: otherwise each history record would cause the next.
  void appended(const entry& e);
  /// The node has the log up to `last` already; when it stored those entries is unknown.
  void begins(const std::string& node, log_index last);
  void stored(const std::string& node, log_index last, const moment& now);
  void stored_here(log_index last, const moment& now) { stored(self_, last, now); }
  void committed(log_index last, const moment& now);
  void joined(consumer_id who, const std::string& group, const std::string& name);
  void left(consumer_id who);
  /// @param orders as `delivery::deliver` returns them @pre their consumers have joined
  void delivered(std::span<const delivery_order> orders, const moment& now);
  /// Recorded as deliveries without a group, because Kafka's Fetch names none.
  void fetched(const std::string& client, std::span<const offset_range> ranges, const moment& now);
  /// The messages came back uncounted. @pre the consumer has joined
  void given_back(consumer_id who, std::span<const offset_range> ranges, const moment& now);

  // ---- Writing the record -----------------------------------------------------------------------
  /// When to write the record, on the steady clock. None: there are no events, or the previous
  /// record is not committed yet.
  [[nodiscard]] std::optional<milliseconds> due() const;
  /// Returns the record to append, and begins a new one. @pre `due()`
  [[nodiscard]] const history_record& take();
  /// The record from `take` is committed, so the log has it.
  void written() { taken_.reset(); }
  /// The records that are not in the log yet, the oldest first.
  [[nodiscard]] std::vector<history_record> unwritten() const;

private:
  struct place {
    log_index last;
    std::optional<std::size_t> steps{}; ///< in the record's `reached`
  };
  struct consumer {
    history_consumer who;
    std::optional<std::uint32_t> number{}; ///< in the record's `consumers`
  };
  void reach(const std::string& node, log_index last, const moment& now);
  void hand(handed_range::way what, offset_range offsets, consumer& to, std::uint32_t attempt,
            const moment& now);
  /// Notes one more event. @returns whether the record has room for it
  [[nodiscard]] bool enter(const moment& now);

  std::string self_;
  log_index last_messages_;             ///< the last entry with messages
  wall_time at_{};                      ///< never falls, like stamps
  std::map<std::string, place> places_; ///< by node; the empty name: the commit index
  std::map<consumer_id, consumer> consumers_;
  std::map<std::string, consumer> fetchers_; ///< those in `record_`, by name
  history_record record_;
  std::size_t size_ = 0;
  std::optional<moment> begun_; ///< the time of the record's first event
  std::optional<history_record> taken_;
};

} // namespace waybill
