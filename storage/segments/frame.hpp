// The bytes of a segment: its header, and the frame that one group commit becomes. No I/O.
// Layout: docs/internals/format.md.
#pragma once

#include "storage/model/entry.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace waybill {

/// Header and frames fill whole blocks, so no write touches a page that holds synced bytes.
inline constexpr std::uint64_t journal_block_bytes = 4096;
inline constexpr std::size_t frame_head_bytes = 64;

[[nodiscard]] constexpr std::uint64_t padded_to_block(std::uint64_t bytes) {
  return (bytes + journal_block_bytes - 1) / journal_block_bytes * journal_block_bytes;
}

struct segment_header {
  std::uint64_t generation = 0;
  std::uint64_t first_sequence = 0; ///< of the header's own first byte
  std::uint64_t salt = 0;
  bool was_used = false; ///< the file held another segment before, and not zeros
};
/// One block.
[[nodiscard]] std::string encode_segment_header(const segment_header& header);
/// Nothing: these bytes are no whole header of a known version.
[[nodiscard]] std::optional<segment_header> decode_segment_header(std::string_view bytes);

/// Takes away a partition's earlier entries in this generation that have an index above `keep`.
struct log_cut {
  partition_id partition;
  log_index keep;
  hash128 hash; ///< the chain at `keep`
};

/// One group commit: the cut applies first.
struct frame_content {
  std::optional<log_cut> cut;
  std::span<const entry> entries;
};
/// With head and padding.
[[nodiscard]] std::uint64_t frame_bytes(const frame_content& content);

struct frame_place {
  std::uint64_t sequence = 0; ///< of the frame's first byte
  std::uint64_t salt = 0;     ///< of its segment
};

/// Keeps its memory from one frame to the next.
class frame_encoder {
public:
  /// Asserts each entry's hash. @pre all before the place is synced
  /// @returns the frame's bytes in parts, which point into this and into the entries' bodies
  [[nodiscard]] std::span<const std::string_view> encode(const frame_content& content,
                                                         frame_place place);
  /// Of the last frame's entries.
  [[nodiscard]] const std::vector<std::uint64_t>& sequences() const { return sequences_; }

private:
  std::array<char, frame_head_bytes> head_{};
  std::string headers_;
  std::vector<std::string_view> parts_;
  std::vector<std::uint64_t> sequences_;
};

struct frame_head {
  std::uint32_t records = 0;
  std::uint64_t record_bytes = 0;
  std::uint64_t synced = 0; ///< all before this sequence number was synced before the frame
  hash128 headers;
  /// Of the whole frame, with padding.
  [[nodiscard]] std::uint64_t bytes() const {
    return padded_to_block(frame_head_bytes + record_bytes);
  }
};
/// Nothing: these bytes do not begin with a whole head that was written for this place.
[[nodiscard]] std::optional<frame_head> decode_frame_head(std::string_view bytes,
                                                          frame_place place);

struct frame_record {
  std::size_t at = 0; ///< bytes from the frame's beginning
  std::string_view bytes;
  std::optional<log_cut> cut;    ///< nothing: it is an entry
  std::optional<failure> damage; ///< of an entry that fails its own check
};
struct frame_records {
  std::vector<frame_record> records;
  bool headers_fit = false; ///< all headers are as they were written
  [[nodiscard]] std::size_t damaged() const;
};
/// @param frame from its first byte on; the answer points into it
/// @returns nothing if the records do not have the number and length that the head states
[[nodiscard]] std::optional<frame_records> decode_frame_records(std::string_view frame,
                                                                const frame_head& head);

} // namespace waybill
