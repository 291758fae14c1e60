// Keeps the last piece unpacked, since readers go through neighbouring offsets.
#include "actors/node/offset_log.hpp"

#include "actors/node/record_reader.hpp"
#include "storage/model/pieces.hpp"

#include <algorithm>

namespace waybill {

result<std::span<const entry>> offset_log::unpack(const piece_summary& piece) {
  if (piece.carried.count == 0)
    return std::span<const entry>{};
  if (unpacked_from_ != piece.entry) {
    auto found = unpack_piece(data_.entry_at(partition_, piece.entry));
    if (!found)
      return found.error();
    unpacked_ = *std::move(found);
    unpacked_from_ = piece.entry;
  }
  return std::span<const entry>{unpacked_};
}

result<offset_log::lookup> offset_log::at(message_offset offset) {
  const auto* const piece = piece_with(pieces_, offset);
  if (piece == nullptr) {
    auto found = data_.glance_at(partition_, offset);
    return found ? result<lookup>{lookup{*std::move(found)}} : found.error();
  }
  const auto runs = unpack(*piece);
  if (!runs)
    return runs.error();
  const auto next = std::ranges::upper_bound(
      *runs, offset, {}, [](const entry& each) { return offsets_of(each).end; });
  if (next != runs->end() && next->first_offset <= offset)
    return lookup{*next};
  return lookup{{},
                {next == runs->begin() ? piece->offsets.first : offsets_of(*std::prev(next)).end,
                 next == runs->end() ? piece->offsets.end : next->first_offset}};
}

result<std::vector<entry>> offset_log::read(message_offset from, std::uint64_t bytes_max) {
  for (const auto& each : pieces_from(pieces_, from)) {
    const auto runs = unpack(each);
    if (!runs)
      return runs.error();
    if (auto found = entries_from({runs->begin(), runs->end()}, from, UINT64_MAX); !found.empty())
      return found;
    from = each.offsets.end;
  }
  return read_from(data_, partition_, from, bytes_max);
}

result<std::optional<message_offset>> offset_log::first_carried_since(wall_time stamp) {
  for (const auto& piece : pieces_) {
    const auto runs = piece.last_stamp >= stamp ? unpack(piece) : std::span<const entry>{};
    if (!runs)
      return runs.error();
    if (const auto found = std::ranges::lower_bound(*runs, stamp, {}, &entry::stamped);
        found != runs->end())
      return std::optional{found->first_offset};
  }
  return std::optional<message_offset>{};
}

} // namespace waybill
