// What a copy has lost, or is about to give up, told for people: a receipt of each message whose
// entry, or its line in a table of contents, is there; a range of offsets where neither is.
// Source: docs/design.md, section 7.
#pragma once

#include "actors/context.hpp"
#include "actors/rules/books/lost_list.hpp"
#include "storage/store.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace waybill {

/// Goes through one copy, and writes what it finds to a file of the data directory as it goes: a
/// receipt a line, as `waybill verify --file` takes them. Every call may block.
class lost_survey {
public:
  /// @param data outlives it
  /// @param from what lies there and behind is given up; of what is missing all is looked for
  lost_survey(store& data, partition_id partition, lost_list begun, log_index from = log_index{1});
  /// Reads on, some 4 MiB. @returns whether there is more
  [[nodiscard]] bool step();
  [[nodiscard]] const lost_list& found() const { return found_; }
  /// Where all of it is listed; empty: nothing was found, or the disk has not taken all.
  [[nodiscard]] std::string file() const { return is_unlisted_ ? std::string{} : path_; }

private:
  void look_at_end();
  void write();

  store& data_;
  const partition_id partition_;
  lost_list found_;
  log_index next_;
  std::size_t piece_bytes_;
  message_offset end_; ///< of what was seen
  std::string lines_, path_;
  bool is_unlisted_ = false;
};

/// A list that the disk has not taken cannot be found there, so its alarm stands until the node
/// ends.
void tell_unlisted(caf::local_actor& self, const lost_survey& survey, const std::string& node);

/// Where a copy and the log that replaces it part: what lies from there on is in that log no more.
/// Two logs are the same up to one place, and differ behind it, so it is found by halving.
[[nodiscard]] log_index first_given_up(const store& data, const lost_tail& what);

} // namespace waybill
