// A partition's stored messages by offset, from compacted pieces and original entries alike.
// Source: docs/internals/compaction.md.
#pragma once

#include "storage/store.hpp"

namespace waybill {

/// It pins the store, and has the pieces of the newest checkpoint. Deliveries and fetches use the
/// leader's pieces instead.
class offset_log {
public:
  offset_log(const store& data, partition_id partition)
      : data_{data}, partition_{partition}, pin_{data.pin()}, pieces_{data.pieces(partition)} {}

  [[nodiscard]] std::span<const piece_summary> pieces() const { return pieces_; }
  /// As `unpack_piece`. Valid until another piece is read.
  [[nodiscard]] result<std::span<const entry>> unpack(const piece_summary& piece);

  struct lookup {
    std::optional<entry> found{};
    offset_range removed{}; ///< by compaction, around the offset; empty: it is found, or dropped
  };
  [[nodiscard]] result<lookup> at(message_offset offset);
  /// Entries of about `bytes_max`, from the first message at or after `from` that is still there.
  [[nodiscard]] result<std::vector<entry>> read(message_offset from, std::uint64_t bytes_max);
  /// The first carried message that was stamped then or later.
  [[nodiscard]] result<std::optional<message_offset>> first_carried_since(wall_time stamp);

private:
  const store& data_;
  partition_id partition_;
  std::unique_ptr<store_pin> pin_;
  std::vector<piece_summary> pieces_;
  log_index unpacked_from_;
  std::vector<entry> unpacked_;
};

} // namespace waybill
