// Big-endian integers, lengths in both encodings, and tagged fields.
#include "storage/kafka/wire.hpp"

#include "storage/model/namesakes.hpp"

namespace waybill::kafka {

namespace {

constexpr std::size_t wire_text_bytes_max = INT16_MAX;

} // namespace

void reader::fail() {
  is_good_ = false;
  rest_ = {};
}

std::string_view reader::take(std::size_t size) {
  if (size > rest_.size())
    fail();
  const auto taken = rest_.substr(0, size);
  rest_.remove_prefix(taken.size());
  return taken;
}

std::uint64_t reader::fixed(std::size_t width) {
  std::uint64_t value = 0;
  for (const char each : take(width))
    value = value << 8 | static_cast<std::uint8_t>(each);
  return value;
}

std::uint32_t reader::varint() {
  std::uint64_t value = 0;
  for (int shift = 0; shift < 35; shift += 7) {
    const auto byte = fixed(1);
    value |= (byte & 0x7f) << shift;
    if (value > UINT32_MAX)
      break;
    if (byte < 0x80)
      return static_cast<std::uint32_t>(value);
  }
  fail();
  return 0;
}

std::optional<std::size_t> reader::length(std::size_t width) {
  const std::int64_t given = format_.is_flexible ? std::int64_t{varint()} - 1
                             : width == 2        ? int16()
                                                 : int32();
  if (given < -1 || given > std::ssize(rest_))
    fail();
  if (given < 0 || !is_good_)
    return std::nullopt;
  return static_cast<std::size_t>(given);
}

bool reader::boolean() { return fixed(1) != 0; }
std::int8_t reader::int8() { return static_cast<std::int8_t>(fixed(1)); }
std::int16_t reader::int16() { return static_cast<std::int16_t>(fixed(2)); }
std::int32_t reader::int32() { return static_cast<std::int32_t>(fixed(4)); }
std::int64_t reader::int64() { return static_cast<std::int64_t>(fixed(8)); }
uuid reader::id() { return {int64(), int64()}; }
std::string_view reader::text() { return nullable_text().value_or(""); }

std::string reader::topic() { return topics_ ? topics_(text()) : std::string{text()}; }
std::string_view reader::bytes() { return take(length(4).value_or(0)); }
std::size_t reader::count() { return nullable_count().value_or(0); }

std::optional<std::string_view> reader::nullable_text() {
  const auto size = length(2);
  if (!size)
    return std::nullopt;
  if (*size > wire_text_bytes_max)
    fail();
  return take(*size);
}

std::optional<std::size_t> reader::nullable_count() {
  const auto items = length(4);
  if (items > items_left_) {
    fail();
    return std::nullopt;
  }
  items_left_ -= items.value_or(0);
  return items;
}

void reader::end_struct() {
  for (auto left = format_.is_flexible ? varint() : 0; left > 0 && is_good_; --left) {
    varint(); // the tag
    take(varint());
  }
}

void writer::int8(std::int8_t value) { output_ += static_cast<char>(value); }

void writer::int16(std::int16_t value) {
  output_ += static_cast<char>(value >> 8);
  output_ += static_cast<char>(value);
}

void writer::int32(std::int32_t value) {
  int16(static_cast<std::int16_t>(value >> 16));
  int16(static_cast<std::int16_t>(value));
}

void writer::int64(std::int64_t value) {
  int32(static_cast<std::int32_t>(value >> 32));
  int32(static_cast<std::int32_t>(value));
}

void writer::varint(std::size_t value) {
  for (; value >= 0x80; value >>= 7)
    output_ += static_cast<char>(value | 0x80);
  output_ += static_cast<char>(value);
}

void writer::code(error value) { int16(static_cast<std::int16_t>(value)); }

void writer::id(uuid value) {
  int64(value.high);
  int64(value.low);
}

void writer::text(std::string_view value) {
  value = value.substr(0, wire_text_bytes_max);
  if (format_.is_flexible)
    varint(value.size() + 1);
  else
    int16(static_cast<std::int16_t>(value.size()));
  raw(value);
}

void writer::nullable_text(std::optional<std::string_view> value) {
  if (value)
    text(*value);
  else if (format_.is_flexible)
    varint(0);
  else
    int16(-1);
}

void writer::topic(std::string_view name) { text(kafka_name_of(name)); }

void writer::text_or_null(std::string_view value) {
  nullable_text(value.empty() ? std::nullopt : std::optional{value});
}

void writer::bytes(std::string_view value) {
  count(value.size());
  raw(value);
}

void writer::count(std::size_t items) {
  if (format_.is_flexible)
    varint(items + 1);
  else
    int32(static_cast<std::int32_t>(items));
}

void writer::end_struct() {
  if (format_.is_flexible)
    varint(0);
}

} // namespace waybill::kafka
