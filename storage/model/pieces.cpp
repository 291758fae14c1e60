// Turns a piece into entries for readers, and recognises keys and tombstones.
#include "storage/model/pieces.hpp"

#include "storage/model/kafka_header.hpp"
#include "storage/model/request_names.hpp"

#include <algorithm>

namespace waybill {

result<std::vector<entry>> unpack_piece(const result<std::optional<entry>>& found) {
  if (!found)
    return found.error();
  const auto& piece = *found;
  if (!piece)
    return failure{ec::not_found, "compaction has just replaced these messages; try again"};
  const auto runs = decode_piece_runs(piece->body.view());
  if (!runs)
    return runs.error();
  std::vector<entry> unpacked;
  unpacked.reserve(runs->size());
  for (const auto& each : *runs) {
    const auto highest = each.highest_time.value_or(wall_time{}).time_since_epoch().count();
    const auto native = each.is_transferred ? transfer_producer_prefix : request_producer;
    const std::string producer{each.highest_time ? kafka_producer : native};
    unpacked.push_back(
        {.partition = piece->partition,
         .index = each.entry.index,
         .written = each.entry.written,
         .kind = entry_kind::messages,
         .first_offset = each.offsets.first,
         .message_count = static_cast<std::uint32_t>(tally_of(each.offsets).count),
         .stamped = each.stamped,
         .previous = {},
         .hash = each.entry.hash,
         .body = encode_publish_body(
             {producer, {}, {}, {static_cast<std::uint64_t>(highest)}, each.batch.view()})});
  }
  return unpacked;
}

std::vector<entry> entries_from(std::vector<entry> unpacked, message_offset from,
                                std::uint64_t bytes_max) {
  std::erase_if(unpacked, [from](const entry& each) { return offsets_of(each).end <= from; });
  std::size_t taken = 0;
  for (std::uint64_t bytes = 0; taken < unpacked.size() && bytes <= bytes_max; ++taken)
    bytes += unpacked[taken].body.size();
  unpacked.resize(taken);
  return unpacked;
}

bool has_key(const message_view& message) {
  if (!message.key.empty())
    return true;
  const auto own = kafka::find_header(message);
  return own && own->fields.has_empty_key;
}

bool is_tombstone(const message_view& message) {
  if (!message.body.empty() || !has_key(message))
    return false;
  if (const auto own = kafka::find_header(message))
    return own->fields.has_null_value;
  return std::ranges::any_of(message.headers,
                             [](const auto& each) { return each.first == tombstone_header; });
}

} // namespace waybill
