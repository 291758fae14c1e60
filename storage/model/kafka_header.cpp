// The header's bytes: a marker, flags, and varints for the timestamp and the null headers.
#include "storage/model/kafka_header.hpp"

#include "storage/model/bytes.hpp"

#include <algorithm>

namespace waybill::kafka {

namespace {

constexpr std::uint8_t header_marker = 0xfb; ///< occurs in no UTF-8 text
constexpr unsigned codec_flags = 0x07, null_value_flag = 0x08, empty_key_flag = 0x10,
                   append_time_flag = 0x20;

std::optional<found_header> read_header(const message_view& message, std::size_t position) {
  byte_reader in{message.headers[position].second};
  const auto marker = in.u8();
  const unsigned flags = in.u8();
  if (marker != header_marker ||
      (flags & ~(null_value_flag | empty_key_flag | append_time_flag)) >= codec_names.size())
    return std::nullopt;
  header_fields fields{static_cast<std::int64_t>(in.varint()),
                       static_cast<codec>(flags & codec_flags),
                       (flags & null_value_flag) != 0 && message.body.empty(),
                       (flags & empty_key_flag) != 0 && message.key.empty()};
  fields.is_append_time = (flags & append_time_flag) != 0;
  const auto first = position + 1;
  for (std::uint64_t least = 0; in.good() && !in.rest().empty();) {
    const auto number = in.varint();
    if (number < least || number >= message.headers.size() - first)
      continue;
    if (message.headers[first + number].second.empty())
      fields.null_headers.push_back(static_cast<std::uint32_t>(number));
    least = number + 1;
  }
  if (!in.good())
    return std::nullopt;
  return found_header{position, std::move(fields)};
}

} // namespace

void write_header(const header_fields& fields, std::string& value) {
  value.clear();
  byte_writer out{value};
  out.u8(header_marker);
  out.u8(static_cast<std::uint8_t>(static_cast<unsigned>(fields.compression) |
                                   (fields.has_null_value ? null_value_flag : 0) |
                                   (fields.has_empty_key ? empty_key_flag : 0) |
                                   (fields.is_append_time ? append_time_flag : 0)));
  out.varint(static_cast<std::uint64_t>(fields.timestamp));
  for (const auto each : fields.null_headers)
    out.varint(each);
}

bool found_header::is_null(std::size_t header) const {
  return header > position &&
         std::ranges::binary_search(fields.null_headers, header - position - 1);
}

std::optional<found_header> find_header(const message_view& message) {
  for (std::size_t i = 0; i < message.headers.size(); ++i)
    if (message.headers[i].first == header_name)
      if (auto found = read_header(message, i))
        return found;
  return std::nullopt;
}

std::int64_t timestamp_of(const message_view& message, wall_time stamped) {
  const auto found = find_header(message);
  return found ? found->fields.timestamp : stamped.time_since_epoch().count();
}

} // namespace waybill::kafka
