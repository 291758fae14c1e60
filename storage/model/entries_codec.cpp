// The bytes of several entries: for each its length, 4 bytes big-endian, and the entry as on disk.
#include "storage/model/entries_codec.hpp"

#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"

#include <limits>
#include <optional>
#include <string>

namespace waybill {
namespace {

constexpr std::size_t length_bytes = 4;

/// Why `next` cannot follow `last` in one log; nothing: it can.
std::optional<std::string> objection_to(const entry& last, const entry& next) {
  if (next.partition != last.partition)
    return "belongs to another partition than the one before";
  if (next.index <= last.index)
    return "does not come after the one before";
  const bool adjacent = next.index.value == last.index.value + 1;
  if (adjacent && next.previous != last.hash)
    return "does not continue the chain of the one before";
  const auto end = offsets_of(last).end;
  if (adjacent ? next.first_offset != end : next.first_offset < end)
    return "does not continue the offsets of the one before";
  if (next.written < last.written || next.stamped < last.stamped)
    return "is older than the one before";
  return std::nullopt;
}

} // namespace

shared_bytes encode_entries(std::span<const entry> entries) {
  std::size_t size = 0;
  for (const auto& e : entries)
    size += length_bytes + entry_header_bytes + e.body.size();
  std::string bytes;
  bytes.reserve(size);
  for (const auto& e : entries) {
    const auto length = entry_header_bytes + e.body.size();
    WAYBILL_ASSERT(length <= std::numeric_limits<std::uint32_t>::max());
    byte_writer{bytes}.u32(static_cast<std::uint32_t>(length));
    encode_entry(e, bytes);
  }
  return shared_bytes{std::move(bytes)};
}

result<std::vector<entry>> decode_entries(std::string_view bytes, std::uint32_t count) {
  return decode_entries_in_place(shared_bytes{std::string{bytes}}, count);
}

result<std::vector<entry>> decode_entries_in_place(const shared_bytes& all, std::uint32_t count) {
  auto bytes = all.view();
  // Checks `count` against the size before allocating for the entries.
  if (bytes.size() / (length_bytes + entry_header_bytes) < count)
    return failure{ec::damaged, std::to_string(bytes.size()) + " bytes cannot hold " +
                                    std::to_string(count) + " entries"};
  std::vector<entry> entries;
  entries.reserve(count);
  while (entries.size() < count) {
    const auto length = byte_reader{bytes}.u32(); // 0 where four bytes are missing
    if (bytes.size() < length_bytes || bytes.size() - length_bytes < length)
      return failure{ec::damaged, "of " + std::to_string(count) + " entries, number " +
                                      std::to_string(entries.size() + 1) + " is truncated"};
    auto next = decode_entry(all.slice(bytes.substr(length_bytes, length)));
    if (!next)
      return next.error();
    if (!entries.empty())
      if (const auto wrong = objection_to(entries.back(), *next))
        return failure{ec::damaged, "entry " + std::to_string(next->index.value) + " " + *wrong};
    entries.push_back(std::move(*next));
    bytes.remove_prefix(length_bytes + length);
  }
  if (!bytes.empty())
    return failure{ec::damaged, std::to_string(bytes.size()) + " bytes follow the last of " +
                                    std::to_string(count) + " entries"};
  return entries;
}

} // namespace waybill
