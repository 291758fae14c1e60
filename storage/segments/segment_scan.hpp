// Reads a segment's frames, and tells a torn end from damage by proof and not by looks. The rules
// do no I/O of their own. Source: docs/internals/format.md, "The end of the active generation".
#pragma once

#include "storage/segments/frame.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace waybill {

struct found_entry {
  std::uint64_t sequence = 0;
  std::string_view bytes;        ///< valid during the visit
  std::optional<failure> damage; ///< the bytes fail their check
  bool has_sound_header = false; ///< its first 88 bytes are known to be as they were written
};

/// A failure that a visit returns ends the scan.
struct journal_visitor {
  std::function<result<void>(const found_entry&)> entry;
  std::function<void(const log_cut&, std::uint64_t sequence)> cut;
  /// Damage that has no owner. After a success the scan goes on at the next whole head.
  std::function<result<void>(const failure&)> gap;
};

struct segment_source {
  std::string path; ///< for people
  std::uint64_t generation = 0;
  std::uint64_t first_sequence = 0; ///< its name
  std::uint64_t file_bytes = 0;
  std::optional<std::uint64_t> next; ///< the next segment's name
  std::uint64_t synced = 0;          ///< all of the journal before this number was synced
  /// Like `journal_file::read`.
  std::function<result<void>(std::uint64_t at, std::size_t bytes, std::string& to)> read;
};

struct segment_end {
  std::uint64_t end = 0;  ///< a sequence number
  std::string last_frame; ///< the bytes before `end`, as they were checked; empty without a frame
};

/// @errors those of `read` and of the visitor
[[nodiscard]] result<segment_end> scan_segment(const segment_source& source,
                                               const journal_visitor& visitor);

} // namespace waybill
