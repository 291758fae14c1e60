// The body of a `piece` entry, and how readers see it. Source: docs/internals/compaction.md.
#pragma once

#include "storage/model/records_codec.hpp"

namespace waybill {

/// Readers know by its producer that a transfer has brought an entry, also in a piece.
inline constexpr std::string_view transfer_producer_prefix = "waybill.redrive.";

struct piece_header {
  piece_summary summary{};
  compaction_removals removed{}; ///< from what it replaces
};

/// Consecutive messages of one original entry.
struct carried_run {
  offset_range offsets{};
  log_position entry{};
  wall_time stamped{};
  std::optional<wall_time> highest_time{}; ///< of the original batch, if a Kafka client sent it
  wall_time carried_since{};               ///< the clock's epoch: it is in no piece yet
  shared_bytes batch{};                    ///< plain
  bool is_transferred = false;             ///< its headers say where the messages come from
};

[[nodiscard]] shared_bytes encode_piece(const piece_header& header,
                                        std::span<const carried_run> runs);
/// Both @errors `damaged`.
[[nodiscard]] result<piece_header> decode_piece_header(std::string_view body);
/// They ascend, and are exactly what the header counts.
[[nodiscard]] result<std::vector<carried_run>> decode_piece_runs(std::string_view body);

/// Each run of a piece as an entry of the kind `messages`, with the position and the timestamp of
/// its original. These entries are for readers only: their bodies do not match their hashes.
/// @param found what the store has at the piece's index
/// @errors `not_found`: the piece was dropped; `damaged`; that of `found`
[[nodiscard]] result<std::vector<entry>> unpack_piece(const result<std::optional<entry>>& found);
/// Those of such entries that end after `from`: at least one, and about `bytes_max`.
[[nodiscard]] std::vector<entry> entries_from(std::vector<entry> unpacked, message_offset from,
                                              std::uint64_t bytes_max);

/// Whether compaction sees a key. Only Kafka's clients can send an empty one.
[[nodiscard]] bool has_key(const message_view& message);
[[nodiscard]] bool is_tombstone(const message_view& message);

} // namespace waybill
