// A list of lost messages as people read it: a receipt a line, and notes of which offsets there is
// none. What it amounts to is added up while it is written, and again when it is read: that is what
// the alarm says. Pure.
// Source: docs/design.md, section 7; docs/format.md, section 1.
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

/// Of one partition. What is listed twice counts once.
class lost_list {
public:
  enum class kind : std::uint8_t {
    given_up, ///< a copy had them, and the partition's log has not
    missing,  ///< a copy that nobody can replace should have them
    forced    ///< a leader by force lacks them, and perhaps everybody
  };
  lost_list(std::string topic, std::uint32_t partition, kind what)
      : topic_{std::move(topic)}, partition_{partition}, kind_{what} {}
  /// @param name of a file; nothing: it is no such list's
  [[nodiscard]] static std::optional<lost_list> of_file(std::string_view name);
  [[nodiscard]] std::string file_name() const;
  [[nodiscard]] kind what() const noexcept { return kind_; }

  /// The messages of one entry. @returns their lines
  std::string add(const log_position& at, const offset_range& offsets);
  /// Messages of which no receipt is left. @returns the line that says so
  std::string add_unknown(const offset_range& offsets);
  /// What was confirmed behind a log's end, if the record alone knows of it. Of `forced` only.
  /// @param has_earlier the log is another one already before that
  /// @param committed the last entry that is known. @returns the line that says so
  std::string add_beyond(message_offset end, bool has_earlier, log_index committed);
  /// One line, as those above made it; any other says nothing.
  void read(std::string_view line);

  [[nodiscard]] bool empty() const { return known_.empty() && unknown_.empty() && beyond_.empty(); }
  /// Messages with a receipt or without. Of what lies beyond a log's end nobody knows a number.
  [[nodiscard]] std::uint64_t count() const;
  /// `3 messages, offsets 5 to 7`: all of them, with a receipt or without.
  [[nodiscard]] std::string in_words() const;
  /// @param path where the list is; empty: the disk has not taken it
  [[nodiscard]] std::string whereabouts(const std::string& path) const;
  /// @param node whose copy it is of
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
