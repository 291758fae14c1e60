// A topic's retention in one partition. It drops messages that a group has not read, and keeps
// messages that every group has settled. Pure. Source: docs/internals/delivery.md.
//
// Marks locate the messages. A mark has an offset, the bytes published before it, and the time of
// the last of those. Marks are few however long the log is, and boundaries lie at marks. So
// messages go later than asked, by up to about a hundredth of the marks' span, and never earlier.
#pragma once

#include "storage/model/entry.hpp"
#include "storage/model/records.hpp"

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

namespace waybill {

/// Objects to a message published now if retention by age would drop it before it is due. The words
/// follow "the message has". None: no objection.
[[nodiscard]] std::optional<std::string>
objection_to(const message_times& times, const retention_settings& settings, wall_time now);

class retention {
public:
  static constexpr std::size_t marks_max = 256;
  static constexpr std::uint64_t spacing_bytes_min = 1 << 20;
  static constexpr milliseconds spacing_time_min{1'000};

  explicit retention(const partition_snapshot& from);

  /// An entry with messages was committed. @pre it follows the previous entry
  /// @param highest_time of its records, if they came from a Kafka client
  void arrived(const entry& e, std::optional<wall_time> highest_time = {});
  /// Drops the marks that only messages before `first_needed` would use.
  void trim(message_offset first_needed);
  /// The least age that the message will have at the time `then`, judged by the marks as retention
  /// by age does.
  [[nodiscard]] milliseconds age_at(wall_time then, message_offset offset) const;
  /// Fills published and marks of a snapshot.
  void snapshot(partition_snapshot& into) const;
  [[nodiscard]] const retention_mark& end_mark() const noexcept { return published_; }
  [[nodiscard]] const std::vector<retention_mark>& marks() const noexcept { return marks_; }
  /// The bytes published from that offset on, at least.
  [[nodiscard]] std::uint64_t bytes_from(message_offset offset) const;
  /// An estimate for these ascending ranges. A batch stays whole, so short gaps count too.
  [[nodiscard]] std::uint64_t bytes_of(const std::vector<offset_range>& messages) const;
  /// Of all messages that were ever published.
  [[nodiscard]] std::uint64_t message_bytes_mean() const {
    return published_.offset.value == 0 ? 0 : published_.bytes_before / published_.offset.value;
  }
  /// `end_mark` if there is no other.
  [[nodiscard]] const retention_mark& first_mark() const noexcept {
    return marks_.empty() ? published_ : marks_.front();
  }

  /// The end of the messages that are known to have an age, whatever their stamps say; or empty.
  using age_lookup = std::function<message_offset(milliseconds)>;
  struct outlook {
    /// Earlier messages go at one of the next looks, or are gone. Groups that have not read them
    /// must be warned now.
    message_offset endangered_below;
    /// To be committed; none: nothing changes.
    std::optional<retention_record> change;
  };
  /// Messages never go at the first look that finds them endangered: people are warned first.
  /// @param kept_from the partition's current value
  /// @param first_unread a longer `keep` reaches back to it
  /// @param end no later message goes
  [[nodiscard]] outlook look(const retention_settings& settings,
                             std::optional<message_offset> kept_from, wall_time now,
                             message_offset first_unread = {UINT64_MAX},
                             message_offset end = {UINT64_MAX}, const age_lookup& aged = {});

  /// The end of the messages that were published so long ago, or earlier.
  [[nodiscard]] message_offset older_than(milliseconds age, wall_time now) const {
    return beyond(age, 0, now);
  }
  /// The end of the messages that the last look found endangered; they may go at the next.
  [[nodiscard]] message_offset warned_below() const noexcept { return warned_below_; }
  /// The settings have changed: no more messages go until a further look has found them endangered.
  void forget_warning() noexcept { warned_below_ = dropped_below_; }

private:
  using mark = retention_mark;
  [[nodiscard]] message_offset beyond(milliseconds age, std::uint64_t bytes, wall_time now) const;
  [[nodiscard]] bool is_apart(const mark& from, const mark& to) const;
  void thin_out();
  [[nodiscard]] std::uint64_t bytes_before(message_offset offset) const;

  mark published_;                              ///< the log's end
  std::vector<mark> marks_;                     ///< ascending
  std::uint32_t doublings_ = 0;                 ///< of the least distance between marks
  message_offset warned_below_, dropped_below_; ///< this leader's
};

/// No record between two neighbouring marks has a later timestamp.
[[nodiscard]] inline wall_time highest_time_between(const retention_mark& from,
                                                    const retention_mark& to) {
  return from.highest_time == wall_time{} ? to.stamped_before : from.highest_time;
}

} // namespace waybill
