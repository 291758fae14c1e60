// The walk over one segment, and the judgement of a place without a whole frame.
#include "storage/segments/segment_scan.hpp"

#include <algorithm>

namespace waybill {
namespace {

/// A disk writes so many bytes whole, or not at all.
constexpr std::size_t sector_bytes = 512;
constexpr std::size_t search_piece_bytes = 1u << 20;

bool is_all_zeros(std::string_view bytes) {
  return bytes.find_first_not_of('\0') == std::string_view::npos;
}

/// Whether an unfinished write over zeros can leave these bytes of a frame.
bool looks_unfinished(std::string_view frame, const std::optional<frame_head>& head) {
  if (!head)
    return frame.size() < frame_head_bytes || is_all_zeros(frame.substr(0, sector_bytes));
  const auto used = frame_head_bytes + head->record_bytes;
  if (frame.size() < used)
    return true;
  for (std::size_t at = sector_bytes; at < used; at += sector_bytes)
    if (is_all_zeros(frame.substr(at, sector_bytes)))
      return true;
  return false;
}

/// A header that does not fit must be that of the one bad entry: a cut has no check of its own.
bool has_owners(const frame_records& found) {
  return found.headers_fit ||
         (found.damaged() == 1 && std::ranges::none_of(found.records, [](const frame_record& r) {
            return r.cut.has_value();
          }));
}

class segment_scan {
public:
  segment_scan(const segment_source& source, const journal_visitor& visitor)
      : source_{source}, visitor_{visitor}, at_{source.first_sequence + journal_block_bytes} {}

  result<segment_end> run() {
    if (auto read = source_.read(0, journal_block_bytes, frame_); !read)
      return read.error();
    const auto header = decode_segment_header(frame_);
    result<bool> goes_on = true;
    if (!header)
      goes_on = ends_with(damage(source_.first_sequence, "its header is incomplete"));
    else if (header->generation != source_.generation ||
             header->first_sequence != source_.first_sequence)
      goes_on = ends_with(damage(source_.first_sequence, "its header names another position"));
    else
      header_ = *header;
    while (goes_on && *goes_on && at_ != source_.next)
      goes_on = step();
    if (!goes_on)
      return goes_on.error();
    return segment_end{at_, std::move(last_frame_)};
  }

private:
  /// What stands behind a place without a whole frame.
  struct later_heads {
    std::optional<std::uint64_t> first;
    std::uint64_t synced = 0;
  };

  [[nodiscard]] std::uint64_t offset_of(std::uint64_t sequence) const {
    return sequence - source_.first_sequence;
  }

  [[nodiscard]] failure damage(std::uint64_t sequence, const std::string& what) const {
    return {ec::damaged, "the segment " + source_.path + " is damaged at byte " +
                             std::to_string(offset_of(sequence)) + ": " + what};
  }

  result<bool> ends_with(const failure& why) const {
    if (auto taken = visitor_.gap(why); !taken)
      return taken.error();
    return false;
  }

  /// Reads what stands at `at_` into `frame_`, as far as the file goes.
  result<std::optional<frame_head>> read_frame() {
    if (auto read = source_.read(offset_of(at_), journal_block_bytes, frame_); !read)
      return read.error();
    const auto head = decode_frame_head(frame_, {at_, header_.salt});
    if (!head || head->bytes() == journal_block_bytes)
      return head;
    const auto left = source_.file_bytes - std::min(source_.file_bytes, offset_of(at_));
    if (auto read = source_.read(offset_of(at_), std::min(head->bytes(), left), frame_); !read)
      return read.error();
    return head;
  }

  /// @returns whether more may follow
  result<bool> step() {
    if (source_.next && at_ > *source_.next)
      return ends_with(
          damage(at_ - last_frame_.size(), "it overlaps the next segment's sequence numbers"));
    const auto head = read_frame();
    if (!head)
      return head.error();
    const auto found = *head ? decode_frame_records(frame_, **head) : std::nullopt;
    if (found && found->headers_fit && found->damaged() == 0)
      return visit(**head, *found);
    const auto later = search();
    if (!later)
      return later.error();
    const auto synced = std::max({source_.synced, source_.next.value_or(0), later->synced});
    if (synced <= at_ && (header_.was_used || looks_unfinished(frame_, *head)))
      return false;
    if (found && has_owners(*found))
      return visit(**head, *found);
    std::string what = "there is no complete frame at that position";
    if (synced > at_)
      what += ", though the journal was synced up to sequence number " + std::to_string(synced);
    if (synced > at_ && !later->first && !source_.next)
      what += ", so its end is lost";
    if (auto ended = ends_with(damage(at_, what)); !ended || !later->first)
      return ended;
    at_ = *later->first;
    return true;
  }

  result<bool> visit(const frame_head& head, const frame_records& found) {
    for (const auto& each : found.records) {
      if (each.cut) {
        visitor_.cut(*each.cut, at_ + each.at);
        continue;
      }
      const bool is_sound = found.headers_fit || !each.damage;
      if (auto visited = visitor_.entry({at_ + each.at, each.bytes, each.damage, is_sound});
          !visited)
        return visited.error();
    }
    last_frame_.swap(frame_);
    last_frame_.resize(head.bytes()); // a file may end within the padding
    at_ += head.bytes();
    return true;
  }

  /// A block that cannot be read holds no head, and may lie behind the end, where nothing counts.
  result<void> read_piece(std::uint64_t from, std::string& piece) const {
    if (auto read = source_.read(from, search_piece_bytes, piece);
        read || read.error().code != ec::damaged)
      return read;
    piece.clear();
    for (std::string block; piece.size() < search_piece_bytes; piece += block) {
      if (!source_.read(from + piece.size(), journal_block_bytes, block))
        block.clear();
      block.resize(journal_block_bytes);
    }
    return {};
  }

  /// Stops at the first head that proves `at_` synced.
  result<later_heads> search() const {
    later_heads found;
    std::string piece;
    for (auto from = at_ + journal_block_bytes; offset_of(from) < source_.file_bytes;
         from += search_piece_bytes) {
      if (auto read = read_piece(offset_of(from), piece); !read)
        return read.error();
      for (std::size_t at = 0; at < piece.size(); at += journal_block_bytes) {
        const auto head =
            decode_frame_head(std::string_view{piece}.substr(at), {from + at, header_.salt});
        if (!head)
          continue;
        found = {found.first.value_or(from + at), head->synced};
        if (found.synced > at_)
          return found;
      }
    }
    return found;
  }

  const segment_source& source_;
  const journal_visitor& visitor_;
  segment_header header_;
  std::uint64_t at_;
  std::string frame_;
  std::string last_frame_;
};

} // namespace

result<segment_end> scan_segment(const segment_source& source, const journal_visitor& visitor) {
  return segment_scan{source, visitor}.run();
}

} // namespace waybill
