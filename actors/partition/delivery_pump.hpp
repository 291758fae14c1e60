// Turns orders of the delivery rules into chunks of messages. It finds entries in memory, says
// which must be read, and cuts batches of which only a part goes out. Source:
// docs/internals/storage.md.
#pragma once

#include "actors/messages.hpp"
#include "storage/model/entry_cache.hpp"
#include "storage/model/plain_batches.hpp"
#include "storage/model/records_codec.hpp"

#include <deque>
#include <map>

namespace waybill {

class delivery_pump {
public:
  /// Both are the node's, and outlive the pump.
  delivery_pump(partition_id partition, entry_cache& cache, plain_batches& plain)
      : partition_{partition}, cache_{cache}, plain_{plain} {}

  /// Entries that were just read from the disk: kept here, beside the cache of new ones, so that
  /// who lags does not push out what the others are about to get. The oldest go first beyond 4 MiB,
  /// and of one reading so much at most is kept, its first entry in any case.
  void keep_ahead(const std::vector<cached_entry_ptr>& read);
  /// Likewise for all entries of a piece. The last few pieces are kept.
  void keep_piece(const piece_summary& piece, std::vector<cached_entry_ptr> runs);
  /// As `gap_lookup`, for an offset of that piece.
  [[nodiscard]] std::optional<message_offset> gap_end(const piece_summary& piece,
                                                      message_offset offset);
  [[nodiscard]] std::uint64_t ahead_bytes() const { return ahead_bytes_ + piece_bytes_; }
  /// Whether one of these entries was read or looked up since the last call.
  [[nodiscard]] bool take_ahead_use() { return std::exchange(is_ahead_used_, false); }
  void drop_ahead();
  /// The end of a round: forgets what was looked up in it.
  void let_go();
  /// Bytes of a message, as it counts against credit; none: it must be read.
  [[nodiscard]] std::optional<std::uint32_t> size_of(message_offset offset);
  /// A number for its key, 0 without one; likewise.
  [[nodiscard]] std::optional<std::uint64_t> key_of(message_offset offset);
  /// Null: it must be read. Its whole batch is decoded, so the next message costs nothing. Valid
  /// until the next call of this or of `let_go`.
  [[nodiscard]] const message_view* view_of(message_offset offset);
  /// The whole message, as bytes of a `Message`, and when it was published; none: it must be read.
  using epoch_list = std::span<const epoch_begin>; ///< of the log, for the messages' origins
  struct whole_message {
    std::string bytes;
    wall_time published{};
    entry_origin origin{};
  };
  [[nodiscard]] std::optional<whole_message> message_at(message_offset offset,
                                                        epoch_list epochs = {});
  /// What goes to whom, in the order given. @pre `size_of` answered for each of them since the last
  /// `let_go`
  [[nodiscard]] std::map<consumer_id, chunks> pack(const std::vector<delivery_order>& orders,
                                                   epoch_list epochs = {});

private:
  struct decoded_batch {
    message_offset first{};
    shared_bytes plain{};
    std::vector<message_view> messages{}; ///< point into `plain`
  };

  struct loaded_piece {
    log_index entry;
    std::vector<cached_entry_ptr> runs;
    std::uint64_t bytes = 0;
    /// The first that ends after the offset; null: none.
    [[nodiscard]] cached_entry_ptr run_from(message_offset offset) const;
  };

  [[nodiscard]] cached_entry_ptr find(message_offset offset);
  [[nodiscard]] cached_entry_ptr find_ahead(message_offset offset) const;
  /// The batch so that its messages can be read.
  [[nodiscard]] shared_bytes plain_of(const cached_entry& what) const;
  void fill_sizes(cached_entry& what) const;
  [[nodiscard]] chunk make_chunk(const cached_entry& from,
                                 const std::vector<const delivery_order*>& orders) const;
  partition_id partition_;
  entry_cache& cache_;
  plain_batches& plain_;
  std::map<message_offset, cached_entry_ptr> held_; ///< of this round, by first offset
  decoded_batch decoded_;                           ///< of the last `view_of` in this round
  std::deque<cached_entry_ptr> ahead_;
  std::deque<loaded_piece> pieces_; ///< the oldest first
  std::uint64_t ahead_bytes_ = 0, piece_bytes_ = 0;
  bool is_ahead_used_ = false;
};

} // namespace waybill
