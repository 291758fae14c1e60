// The journal's end: each group commit becomes one frame of the newest segment, by one write and
// one sync. Source: docs/internals/storage.md.
#pragma once

#include "storage/segments/frame.hpp"
#include "storage/segments/segment_files.hpp"
#include "storage/segments/segment_pool.hpp"
#include "storage/segments/synced_mark.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace waybill {

/// Belongs to the storage writer's thread. After `storage_failed` nothing may be called.
class segment_writer {
public:
  /// @param generation_bytes bounds the spares, and a sixteenth of it a segment
  /// @param room bytes of the disk that segments may still take; any thread
  segment_writer(const level_context& levels, std::string journal, std::uint64_t generation_bytes,
                 std::function<std::uint64_t()> room);

  /// Goes on in an empty generation. @param files outlives its use here
  /// @pre `first_sequence` begins a block
  void begin(segment_files& files, std::uint64_t first_sequence);
  /// Goes on behind what a start has found, and makes that durable: it may have been read from
  /// memory alone. @pre there is a segment. @errors `storage_failed`
  /// @param marked what `SYNCED` says
  [[nodiscard]] result<void> resume(segment_files& files, const segment_end& found,
                                    std::uint64_t marked);
  /// The last step of a start, and before the first `write`. @errors `storage_failed`
  [[nodiscard]] result<void> renew_mark();
  /// The next sequence number. All before it is synced.
  [[nodiscard]] std::uint64_t end() const { return end_; }

  /// Begins a new segment unless the present one has room for so many bytes of frames.
  /// @errors `disk_full` (nothing has changed), `storage_failed`
  [[nodiscard]] result<void> reserve(std::uint64_t bytes);
  /// Writes and syncs one frame. @returns its entries' sequence numbers, until the next call.
  /// @errors as `reserve`
  [[nodiscard]] result<std::span<const std::uint64_t>> write(const frame_content& content);
  /// Makes the mark outlive a power cut. @errors `storage_failed`
  [[nodiscard]] result<void> sync_mark() { return mark_ ? mark_->sync() : result<void>{}; }
  [[nodiscard]] segment_pool& pool() { return pool_; }

private:
  struct open_segment {
    std::unique_ptr<journal_file> file; ///< null: the next frame needs a new segment
    std::string path;
    segment_header header;
    std::uint64_t bytes = 0;
    std::uint64_t frames = 0;
  };

  [[nodiscard]] result<void> name_segment(std::uint64_t bytes_min);
  [[nodiscard]] result<void> enter_segment();
  [[nodiscard]] result<void> write_header(const blank_segment& blank, const segment_header& header);
  [[nodiscard]] failure take_back(const leveldb::Status& status);
  void leave_segment();
  void prepare_next();
  [[nodiscard]] std::uint64_t used() const { return end_ - present_.header.first_sequence; }

  const level_context& levels_;
  const std::string journal_;
  const std::uint64_t segment_bytes_max_;
  std::optional<synced_mark> mark_;
  segment_pool pool_;
  frame_encoder encoder_;
  segment_files* files_ = nullptr;
  open_segment present_;
  std::optional<open_segment> named_; ///< the next one, until its name is synced
  std::uint64_t end_ = 0;
};

} // namespace waybill
