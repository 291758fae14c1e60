// A list of lost messages for people: one receipt a line, and notes for offsets without a receipt.
// The totals for the alarm are added up when the list is written, and again when it is read. Pure.
// Source: docs/internals/audit.md, docs/internals/format.md.
#pragma once

#include "actors/rules/alarms/alarms.hpp"
#include "actors/rules/delivery/offset_set.hpp"
#include "storage/model/types.hpp"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// The list of one partition. A message that is listed twice counts once.
class lost_list {
public:
  enum class kind : std::uint8_t {
    given_up, ///< a copy had the messages, but the partition's log lacks them
    missing,  ///< an irreplaceable copy lacks the messages
    forced    ///< a forced leader lacks the messages, and perhaps every replica does
  };
  lost_list(std::string topic, std::uint32_t partition, kind what)
      : topic_{std::move(topic)}, partition_{partition}, kind_{what} {}
  /// The empty list for a file name. None: the name is not that of a list.
  [[nodiscard]] static std::optional<lost_list> of_file(std::string_view name);
  [[nodiscard]] std::string file_name() const;
  [[nodiscard]] kind what() const noexcept { return kind_; }

  /// The messages of one entry. @returns their lines
  std::string add(const log_position& at, const offset_range& offsets);
  /// Messages of which no receipt is left. @returns the line that says so
  std::string add_unknown(const offset_range& offsets);
  /// Notes confirmed messages beyond the log's end, known only from the record. Only for `forced`.
  /// @param has_earlier the log differs before `end` too
  /// @param committed the last entry known to be committed
  /// @returns the line that says so
  std::string add_beyond(message_offset end, bool has_earlier, log_index committed);
  /// Reads one line that an `add` function made. Ignores any other line.
  void read(std::string_view line);

  [[nodiscard]] bool empty() const { return known_.empty() && unknown_.empty() && beyond_.empty(); }
  /// Messages with or without a receipt. Those beyond the log's end are left out: their number is
  /// unknown.
  [[nodiscard]] std::uint64_t count() const;
  /// `3 messages, offsets 5 to 7`: all messages, with or without a receipt.
  [[nodiscard]] std::string in_words() const;
  /// @param path the list's file; empty: the file could not be written
  [[nodiscard]] std::string whereabouts(const std::string& path) const;
  /// @param node the node whose copy lost the messages
  [[nodiscard]] alarm_report alarm(const std::string& node, const std::string& path) const;

private:
  std::string topic_;
  std::uint32_t partition_;
  kind kind_;
  std::map<epoch, offset_set> known_; ///< an offset may be given out again in a later epoch
  offset_set unknown_;
  std::string beyond_; ///< in words, one loss after the other
};

} // namespace waybill
