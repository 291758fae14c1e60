// Lists for people the messages that a copy has lost, or is about to give up. A message gets a
// receipt if its entry, or its line in a table of contents, is there. Other messages are listed as
// ranges of offsets. Source: docs/internals/audit.md.
#pragma once

#include "actors/context.hpp"
#include "actors/rules/books/lost_list.hpp"
#include "storage/store.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace waybill {

/// Walks through one copy, and writes its findings to a file in the data directory as it goes. The
/// file has a receipt a line, as `waybill verify --file` takes them. Every call may block.
class lost_survey {
public:
  /// @param data outlives this object
  /// @param from the first entry that is given up; missing messages are looked for in the whole log
  lost_survey(store& data, partition_id partition, lost_list begun, log_index from = log_index{1});
  /// Reads on, some 4 MiB. @returns whether there is more
  [[nodiscard]] bool step();
  [[nodiscard]] const lost_list& found() const { return found_; }
  /// The file with the full list; empty: nothing was found, or not all of it could be written.
  [[nodiscard]] std::string file() const { return is_unlisted_ ? std::string{} : path_; }

private:
  void look_at_end();
  void add_pieces(const index_range& entries);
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

/// Raises the alarm for a list that could not be written. No file clears it, so it stands until the
/// node ends.
void tell_unlisted(caf::local_actor& self, const lost_survey& survey, const std::string& node);

/// The first entry of a copy that is not in the log that replaces it. Two logs are equal up to one
/// place and differ after it, so this is a binary search.
[[nodiscard]] log_index first_given_up(const store& data, const lost_tail& what);

} // namespace waybill
