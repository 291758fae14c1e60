// From a stored `Batch` to a record batch. Only the messages that are sent are read.
#include "storage/kafka/batch_header.hpp"
#include "storage/kafka/codecs.hpp"
#include "storage/kafka/record_batch.hpp"
#include "storage/model/bytes.hpp"
#include "storage/model/compression.hpp"
#include "storage/model/flat_message.hpp"
#include "storage/model/pieces.hpp"

#include <bit>
#include <limits>

namespace waybill::kafka {

namespace {

using nullable_bytes = std::optional<std::string_view>;

void put_length(std::string& to, const nullable_bytes& bytes) {
  byte_writer{to}.difference(0, bytes ? bytes->size() : static_cast<std::uint64_t>(-1));
}

void put_field(std::string& to, const nullable_bytes& bytes) {
  put_length(to, bytes);
  if (bytes)
    to.append(*bytes);
}

class record_encoder {
public:
  record_encoder(const encoding_options& options, std::size_t expected_bytes) : options_{options} {
    bytes_.reserve(batch_header::bytes + std::min(expected_bytes, options.bytes_max));
    bytes_.resize(batch_header::bytes);
  }

  /// @returns false: the record does not fit
  [[gnu::flatten]] bool add(const message_view& message, message_offset offset) {
    const auto own = find_header(message);
    const auto timestamp =
        own ? own->fields.timestamp : options_.stamped.time_since_epoch().count();
    if (header_.records == 0) {
      header_.first_offset = offset.value;
      header_.first_timestamp = header_.highest_timestamp = timestamp;
      header_.leader_epoch = options_.leader_epoch;
      header_.is_append_time = own && own->fields.is_append_time;
      header_.compression =
          options_.compression.value_or(own ? own->fields.compression : codec::none);
    }
    // Copied records may have been batched anew, and that type gives all the same time.
    header_.is_append_time &= timestamp == header_.first_timestamp;
    before_value_.clear();
    byte_writer out{before_value_};
    out.u8(0); // attributes
    out.difference(static_cast<std::uint64_t>(header_.first_timestamp),
                   static_cast<std::uint64_t>(timestamp));
    out.difference(header_.first_offset, offset.value);
    const bool has_key = !message.key.empty() || (own && own->fields.has_empty_key);
    put_field(before_value_, has_key ? message.key : nullable_bytes{});
    const bool is_null = own ? own->fields.has_null_value : is_tombstone(message);
    put_length(before_value_, is_null ? nullable_bytes{} : message.body);
    encode_headers(message, own);

    const auto size = before_value_.size() + message.body.size() + headers_.size();
    const auto size_bytes = static_cast<std::size_t>(std::bit_width(size)) / 7 + 1;
    if (bytes_.size() + size_bytes + size > options_.bytes_max &&
        (header_.records > 0 || !options_.takes_first))
      return false;
    byte_writer{bytes_}.difference(0, size);
    bytes_.append(before_value_).append(message.body).append(headers_);
    ++header_.records;
    header_.last_offset_delta = static_cast<std::uint32_t>(offset.value - header_.first_offset);
    header_.highest_timestamp = std::max(header_.highest_timestamp, timestamp);
    return true;
  }

  /// Call once.
  encoded_batch finish(message_offset next) {
    if (header_.records == 0)
      return {{}, 0, next};
    if (header_.compression == codec::zstd && !options_.accepts_zstd)
      header_.compression = codec::none;
    const auto records = std::string_view{bytes_}.substr(batch_header::bytes);
    if (const auto compressed = compress(header_.compression, records))
      bytes_.replace(batch_header::bytes, records.size(), *compressed);
    else
      header_.compression = codec::none;
    if (bytes_.size() < bytes_.capacity() / 2) // the caller accounts for the size alone
      bytes_.shrink_to_fit();
    write_batch_header(header_, bytes_);
    return {shared_bytes{std::move(bytes_)}, header_.records, next};
  }

private:
  void encode_headers(const message_view& message, const std::optional<found_header>& own) {
    headers_.clear();
    const bool may_be_encoded = !own && options_.decode_headers && !message.headers.empty();
    if (const auto decoded = may_be_encoded ? options_.decode_headers(message) : std::nullopt) {
      byte_writer{headers_}.difference(0, decoded->size());
      for (const auto& [name, value] : *decoded) {
        put_field(headers_, name);
        put_field(headers_, value);
      }
      return;
    }
    byte_writer{headers_}.difference(0, message.headers.size() - (own ? 1 : 0));
    for (std::size_t i = 0; i < message.headers.size(); ++i) {
      if (own && i == own->position)
        continue;
      put_field(headers_, message.headers[i].first);
      put_field(headers_, own && own->is_null(i) ? nullable_bytes{} : message.headers[i].second);
    }
  }

  const encoding_options& options_;
  batch_header header_;
  std::string bytes_;
  std::string before_value_, headers_; ///< of the current record
};

} // namespace

result<encoded_batch> encode_records(const shared_bytes& batch, const encoding_options& options) {
  const auto plain = plain_batch(batch);
  if (!plain)
    return plain.error();
  const auto read = [&](detail::flat_message& in) -> result<encoded_batch> {
    const auto messages = in.root<format::Batch>().getMessages();
    const auto first = options.first_offset;
    const message_offset end{first.value + messages.size()};
    record_encoder out{options, plain->size()};
    message_view view;
    for (const auto& range : options.visible)
      for (auto at = std::max(range.first, first); at < std::min(range.end, end); at = after(at)) {
        in.read(messages[static_cast<unsigned>(at.value - first.value)], view);
        if (!out.add(view, at))
          return out.finish(at);
      }
    return out.finish(end);
  };
  return detail::read_flat<encoded_batch>(plain->view(), ec::damaged, "the batch", read);
}

shared_bytes encode_gap(offset_range gap, const gap_options& options) {
  const auto offsets = std::min<std::uint64_t>(gap.end.value - gap.first.value,
                                               std::numeric_limits<std::int32_t>::max());
  std::string bytes(batch_header::bytes, '\0');
  write_batch_header({.first_offset = gap.first.value,
                      .last_offset_delta = static_cast<std::uint32_t>(offsets - 1),
                      .leader_epoch = options.leader_epoch,
                      .is_control = options.is_control},
                     bytes);
  return shared_bytes{std::move(bytes)};
}

} // namespace waybill::kafka
