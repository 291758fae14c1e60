// Encoding and checking headers, heads and records.
#include "storage/segments/frame.hpp"

#include "storage/model/entry_header.hpp"
#include "storage/model/little_endian.hpp"

#include <algorithm>

namespace waybill {
namespace {

using little_endian::padded_to_8, little_endian::put, little_endian::put_hash, little_endian::take,
    little_endian::take_hash;

/// Mark, version 1 and the block's size.
constexpr std::string_view segment_begins{"WBSEG\r\n\x1a\1\0\0\0\0\x10\0\0", 16};
constexpr std::size_t segment_hash_at = journal_block_bytes - 16;
constexpr std::string_view head_begins = "WBF1";
constexpr std::size_t head_hash_at = frame_head_bytes - 8;
constexpr std::string_view cut_begins{"C\1\0\0", 4};
constexpr std::size_t cut_bytes = 40;

std::string_view zeros_to_pad(std::size_t bytes) {
  static constexpr std::array<char, journal_block_bytes> zeros{};
  return {zeros.data(), bytes};
}

std::array<char, cut_bytes> encode_cut(const log_cut& cut) {
  std::array<char, cut_bytes> bytes{};
  std::ranges::copy(cut_begins, bytes.begin());
  put(&bytes[4], cut.partition.number);
  put(&bytes[8], cut.partition.topic.value);
  put(&bytes[16], cut.keep.value);
  put_hash(&bytes[24], cut.hash);
  return bytes;
}

log_cut decode_cut(std::string_view bytes) {
  return {{topic_id{take<std::uint64_t>(&bytes[8])}, take<std::uint32_t>(&bytes[4])},
          log_index{take<std::uint64_t>(&bytes[16])},
          take_hash(&bytes[24])};
}

} // namespace

std::string encode_segment_header(const segment_header& header) {
  std::string bytes{segment_begins};
  bytes.resize(journal_block_bytes);
  put(&bytes[16], header.generation);
  put(&bytes[24], header.first_sequence);
  put(&bytes[32], header.salt);
  bytes[40] = header.was_used ? '\1' : '\0';
  put_hash(&bytes[segment_hash_at], hash_of({bytes.data(), segment_hash_at}));
  return bytes;
}

std::optional<segment_header> decode_segment_header(std::string_view bytes) {
  if (bytes.size() < journal_block_bytes || !bytes.starts_with(segment_begins) ||
      take_hash(&bytes[segment_hash_at]) != hash_of(bytes.substr(0, segment_hash_at)))
    return std::nullopt;
  return segment_header{take<std::uint64_t>(&bytes[16]), take<std::uint64_t>(&bytes[24]),
                        take<std::uint64_t>(&bytes[32]), bytes[40] != '\0'};
}

std::uint64_t frame_bytes(const frame_content& content) {
  std::uint64_t bytes = frame_head_bytes + (content.cut ? cut_bytes : 0);
  for (const auto& e : content.entries)
    bytes += entry_header_bytes + padded_to_8(e.body.size());
  return padded_to_block(bytes);
}

std::span<const std::string_view> frame_encoder::encode(const frame_content& content,
                                                        frame_place place) {
  parts_.assign(1, {head_.data(), head_.size()});
  sequences_.clear();
  headers_.clear();
  headers_.reserve(cut_bytes + content.entries.size() * entry_header_bytes); // parts point into it
  std::uint64_t bytes = frame_head_bytes;
  const auto add = [&](std::string_view part) {
    parts_.push_back(part);
    bytes += part.size();
  };
  const auto add_header = [&](const auto& header) {
    headers_.append(header.data(), header.size());
    add(std::string_view{headers_}.substr(headers_.size() - header.size()));
  };
  if (content.cut)
    add_header(encode_cut(*content.cut));
  for (const auto& e : content.entries) {
    sequences_.push_back(place.sequence + bytes);
    add_header(encode_entry_header(e));
    add(e.body.view());
    add(zeros_to_pad(padded_to_8(bytes) - bytes));
  }
  std::ranges::copy(head_begins, head_.begin());
  put(&head_[4], static_cast<std::uint32_t>(content.entries.size() + (content.cut ? 1 : 0)));
  put(&head_[8], place.sequence);
  put(&head_[16], place.salt);
  put(&head_[24], bytes - frame_head_bytes);
  put(&head_[32], place.sequence); // one write is under way at a time
  put_hash(&head_[40], hash_of(headers_));
  put(&head_[head_hash_at], hash_of({head_.data(), head_hash_at}).low);
  add(zeros_to_pad(padded_to_block(bytes) - bytes));
  return parts_;
}

std::optional<frame_head> decode_frame_head(std::string_view bytes, frame_place place) {
  if (bytes.size() < frame_head_bytes || !bytes.starts_with(head_begins) ||
      take<std::uint64_t>(&bytes[8]) != place.sequence ||
      take<std::uint64_t>(&bytes[16]) != place.salt ||
      take<std::uint64_t>(&bytes[head_hash_at]) != hash_of(bytes.substr(0, head_hash_at)).low)
    return std::nullopt;
  return frame_head{take<std::uint32_t>(&bytes[4]), take<std::uint64_t>(&bytes[24]),
                    take<std::uint64_t>(&bytes[32]), take_hash(&bytes[40])};
}

std::size_t frame_records::damaged() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(records, [](const frame_record& r) { return r.damage.has_value(); }));
}

std::optional<frame_records> decode_frame_records(std::string_view frame, const frame_head& head) {
  if (frame.size() < frame_head_bytes || frame.size() - frame_head_bytes < head.record_bytes)
    return std::nullopt;
  const auto end = frame_head_bytes + head.record_bytes;
  frame_records found;
  std::string headers;
  for (std::size_t at = frame_head_bytes; at < end;) {
    const auto rest = frame.substr(at, end - at);
    const bool is_cut = rest.starts_with(cut_begins);
    const auto header_bytes = is_cut ? cut_bytes : entry_header_bytes;
    if (rest.size() < header_bytes)
      return std::nullopt;
    const auto bytes = is_cut ? cut_bytes : stated_entry_bytes(rest);
    if (rest.size() < padded_to_8(bytes) || found.records.size() == head.records)
      return std::nullopt;
    headers.append(rest.substr(0, header_bytes));
    auto& record = found.records.emplace_back();
    record.at = at;
    record.bytes = rest.substr(0, bytes);
    if (is_cut)
      record.cut = decode_cut(rest);
    else if (auto whole = check_entry(record.bytes); !whole)
      record.damage = whole.error();
    at += padded_to_8(bytes);
  }
  if (found.records.size() != head.records)
    return std::nullopt;
  found.headers_fit = hash_of(headers) == head.headers;
  return found;
}

} // namespace waybill
