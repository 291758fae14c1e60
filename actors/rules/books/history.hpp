// What a leader sees of its messages' lives and the log does not tell otherwise: when an entry was
// on whose disk, when it was committed, and which messages went to which consumer, or came back
// uncounted. Neighbours become one range, so that it stays small; it is written into the log every
// few seconds, for `waybill trace` (story.hpp). Nothing depends on it: what a leader that dies had
// not written is gone, and beyond a bound things are counted and not told. Pure. Source:
// docs/design.md, section 7 ("Trace").
#pragma once

#include "actors/rules/delivery/delivery.hpp"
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
  /// Steps and ranges of one record. At half of it the record is written before its time.
  static constexpr std::size_t most = 8'192;
  /// From the first thing seen until it is written: so long where little happens, for an entry
  /// costs the node as much as a batch does, and partitions may be many; and soon, where so much
  /// does.
  static constexpr milliseconds patience{5'000}, soon{1'000};
  static constexpr std::size_t much = 64;

  /// @param self the leader's node @param last where its log ends when it begins
  history(std::string self, log_index last);

  // ---- what happens
  /// Nothing is told of entries without messages alone: else a history would be about histories.
  void appended(const entry& e);
  /// A node has all up to there, from before: of that nothing is known.
  void begins(const std::string& node, log_index last);
  void stored(const std::string& node, log_index last, const moment& now);
  void stored_here(log_index last, const moment& now) { stored(self_, last, now); }
  void committed(log_index last, const moment& now);
  void joined(consumer_id who, const std::string& group, const std::string& name);
  void left(consumer_id who);
  /// As `delivery::deliver` answers them. @pre their consumers have joined
  void delivered(std::span<const delivery_order> orders, const moment& now);
  /// Uncounted. @pre it has joined
  void given_back(consumer_id who, std::span<const offset_range> ranges, const moment& now);

  // ---- writing it
  /// When the record is to be written, on the steady clock; none: there is nothing to tell, or the
  /// one before is still on its way.
  [[nodiscard]] std::optional<milliseconds> due() const;
  /// The record, to be appended; a new one begins. @pre `due()`
  [[nodiscard]] const history_record& take();
  /// The one taken is committed: the log tells it.
  void written() { taken_.reset(); }
  /// What the log does not tell yet, the oldest first.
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
  void hand(handed_range::way what, offset_range offsets, consumer_id who, std::uint32_t attempt,
            const moment& now);
  /// A thing more is seen. @returns whether the record has room for it
  [[nodiscard]] bool enter(const moment& now);

  std::string self_;
  log_index last_messages_;             ///< the last entry that has any
  wall_time at_{};                      ///< never falls, as stamps do
  std::map<std::string, place> places_; ///< by node; empty: what is committed
  std::map<consumer_id, consumer> consumers_;
  history_record record_;
  std::size_t size_ = 0;
  std::optional<moment> begun_; ///< when the first thing in the record was seen
  std::optional<history_record> taken_;
};

} // namespace waybill
