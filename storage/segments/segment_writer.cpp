// Beginning and leaving segments, and the commit.
#include "storage/segments/segment_writer.hpp"

#include "storage/disk_reads.hpp"
#include "storage/model/assert.hpp"

#include <leveldb/env.h>
#include <leveldb/status.h>

#include <algorithm>
#include <array>
#include <random>
#include <utility>

namespace waybill {
namespace {

/// Segments begin small and grow with use, so an idle node takes next to no room.
constexpr std::uint64_t smallest_segment_bytes = 64u << 10;
constexpr std::uint64_t largest_segment_bytes = 64u << 20;
constexpr std::uint64_t segment_growth = 4;
/// Below this a frame's sync costs more than its bytes, so zeros written ahead pay.
constexpr std::uint64_t small_frame_bytes = 32u << 10;
/// The next segment is prepared while this part of the present one fills. A large one begins early,
/// to spread its successor's zeros.
constexpr double prepare_early_share = 0.125, prepare_from_share = 0.5, prepare_by_share = 0.875;
constexpr std::uint64_t prepare_early_bytes = 4u << 20;

std::uint64_t draw_salt() {
  std::random_device source;
  return (std::uint64_t{source()} << 32) | source();
}

} // namespace

segment_writer::segment_writer(const level_context& levels, std::string journal,
                               std::uint64_t generation_bytes, std::function<std::uint64_t()> room)
    : levels_{levels}, journal_{std::move(journal)},
      segment_bytes_max_{std::clamp(padded_to_block(generation_bytes / 16), smallest_segment_bytes,
                                    largest_segment_bytes)},
      pool_{levels,
            {journal_ + "/spare", segment_bytes_max_ / segment_growth, generation_bytes,
             std::move(room)}} {}

void segment_writer::begin(segment_files& files, std::uint64_t first_sequence) {
  WAYBILL_ASSERT(first_sequence % journal_block_bytes == 0 && first_sequence >= end_);
  leave_segment();
  named_.reset();
  files_ = &files;
  end_ = first_sequence;
}

/// Nothing is written on in that segment: sectors of a torn frame could complete a later one.
result<void> segment_writer::resume(segment_files& files, const segment_end& found,
                                    std::uint64_t marked) {
  files_ = &files;
  end_ = found.end;
  const auto name = files.names().back();
  const auto path = files.path_of(name);
  std::unique_ptr<journal_file> file;
  auto status = levels_.disk()->open(path, file_use::write, file);
  // After a failed sync the kernel calls the pages clean, so another sync alone would write
  // nothing.
  if (status.ok() && marked < end_)
    status = file->write(end_ - name - found.last_frame.size(),
                         std::array{std::string_view{found.last_frame}});
  if (status.ok()) // what this start has not found must not turn up at a later one
    status = file->cut(end_ - name);
  if (!status.ok())
    return write_failure(status, path);
  if (auto synced = levels_.sync_file(*file, path); !synced)
    return synced;
  return levels_.sync_directory(files.folder());
}

result<void> segment_writer::renew_mark() {
  auto made = synced_mark::create(levels_, journal_, end_);
  if (!made)
    return made.error();
  mark_ = std::move(*made);
  return {};
}

void segment_writer::leave_segment() {
  // The cut only frees room, so it may fail, and a power cut may undo it.
  if (present_.file && used() < present_.bytes - present_.bytes / 8)
    static_cast<void>(present_.file->cut(used()));
  present_ = {};
}

result<void> segment_writer::reserve(std::uint64_t bytes) {
  if (present_.file && used() + bytes <= present_.bytes)
    return {};
  auto begun = named_ ? result<void>{} : name_segment(journal_block_bytes + bytes);
  if (begun)
    begun = enter_segment();
  if (begun || begun.error().code != ec::overloaded)
    return begun;
  // Clients can use up the descriptors. The present segment grows meanwhile, unless the next one's
  // name has fixed its end. Then the commit is refused like one that finds no room.
  if (present_.file)
    return {};
  return failure{ec::disk_full, begun.error().detail};
}

result<void> segment_writer::write_header(const blank_segment& blank,
                                          const segment_header& header) {
  std::unique_ptr<journal_file> file;
  const auto bytes = encode_segment_header(header);
  auto status = levels_.disk()->open(blank.path, file_use::write, file);
  if (status.ok())
    status = file->write(0, std::array{std::string_view{bytes}});
  if (status.ok())
    return levels_.sync_file(*file, blank.path);
  pool_.discard(blank.path);
  if (!pool_.writes_in_place() && is_any_of(lack_of_room, status))
    return no_room_for(status, blank.path);
  return open_failure(status, blank.path);
}

/// The header is durable before the name, and the name before the first frame. So every segment has
/// a whole header, and its name is the proof of where the one before ends.
result<void> segment_writer::name_segment(std::uint64_t bytes_min) {
  const auto blank = pool_.take(
      {std::clamp(segment_growth * bytes_min, smallest_segment_bytes, segment_bytes_max_),
       bytes_min});
  if (!blank)
    return blank.error();
  open_segment next{nullptr,
                    files_->path_of(end_),
                    {files_->generation(), end_, draw_salt(), blank->was_used},
                    blank->bytes};
  if (auto written = write_header(*blank, next.header); !written)
    return written;
  if (const auto status = levels_.env()->RenameFile(blank->path, next.path); !status.ok())
    return write_failure(status, next.path);
  leave_segment();
  named_ = std::move(next);
  return {};
}

result<void> segment_writer::enter_segment() {
  auto status = levels_.sync_names(files_->folder());
  if (status.ok())
    status = levels_.disk()->open(named_->path, file_use::write, named_->file);
  if (!status.ok())
    return open_failure(status, named_->path);
  files_->add(end_);
  present_ = *std::exchange(named_, std::nullopt);
  end_ += journal_block_bytes;
  return {};
}

result<std::span<const std::uint64_t>> segment_writer::write(const frame_content& content) {
  const auto bytes = frame_bytes(content);
  if (auto room = reserve(bytes); !room)
    return room.error();
  const auto parts = encoder_.encode(content, {end_, present_.header.salt});
  if (const auto status = present_.file->write(used(), parts); !status.ok())
    return take_back(status);
  if (auto synced = levels_.sync_file(*present_.file, present_.path); !synced)
    return synced.error();
  end_ += bytes;
  ++present_.frames;
  if (auto marked = mark_->advance(end_); !marked)
    return marked.error();
  prepare_next();
  return std::span{encoder_.sequences()};
}

/// A write that stops amid a sector would look like damage, so its remains are cut. Only a growing
/// file may find the disk full; the refused frame must not come back after a crash then.
failure segment_writer::take_back(const leveldb::Status& status) {
  if (!present_.file->cut(used()).ok() || pool_.writes_in_place() ||
      !is_any_of(lack_of_room, status))
    return write_failure(status, present_.path);
  if (auto synced = levels_.sync_file(*present_.file, present_.path); !synced)
    return synced.error();
  return no_room_for(status, present_.path);
}

void segment_writer::prepare_next() {
  const auto share = static_cast<double>(used()) / static_cast<double>(present_.bytes);
  const auto from =
      present_.bytes >= prepare_early_bytes ? prepare_early_share : prepare_from_share;
  if (share < from)
    return;
  // Zeros cost a second write of each byte, which bulk traffic cannot afford.
  const bool is_small = used() / present_.frames < small_frame_bytes;
  const auto most = is_small ? std::max(segment_bytes_max_ / segment_growth, smallest_segment_bytes)
                             : segment_bytes_max_;
  pool_.prepare({padded_to_block(std::min(segment_growth * present_.bytes, most)),
                 2 * journal_block_bytes, is_small ? file_fill::with_zeros : file_fill::allocated},
                (share - from) / (prepare_by_share - from));
}

} // namespace waybill
