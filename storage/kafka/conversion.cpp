// From a record batch to a `Batch`, in two passes: the first checks the records and measures the
// result, and the second copies each key, header and value to its final place.
#include "storage/kafka/batch_header.hpp"
#include "storage/kafka/codecs.hpp"
#include "storage/kafka/record_batch.hpp"
#include "storage/model/assert.hpp"
#include "storage/model/bytes.hpp"
#include "storage/model/entry.hpp"
#include "storage/model/little_endian.hpp"

#include <tuple>

namespace waybill::kafka {

namespace {

using little_endian::padded_to_8;

/// A larger batch is stored plain. It is read in many pieces, and would not stay in the node's
/// `plain_batches`, so each delivery would decompress all of it.
constexpr std::size_t recompressed_bytes_max = 4u << 20;

/// Reads zigzag varints and the bytes that they measure. After a fault everything is 0 or empty.
class field_reader {
public:
  explicit field_reader(std::string_view bytes = {}) : rest_{bytes} {}

  [[nodiscard]] bool good() const { return is_good_; }
  [[nodiscard]] std::size_t left() const { return rest_.size(); }
  [[nodiscard]] std::string_view rest() const { return rest_; }
  void skip_byte() { take(1); }
  std::uint64_t plus(std::uint64_t base) {
    const auto zigzag = varint();
    return base + ((zigzag >> 1) ^ (0 - (zigzag & 1)));
  }
  std::string_view bytes() { return take(plus(0)); }
  std::optional<std::string_view> nullable_bytes() {
    const auto size = plus(0);
    return static_cast<std::int64_t>(size) == -1 ? std::nullopt : std::optional{take(size)};
  }

private:
  /// Nearly all have one or two bytes.
  std::uint64_t varint() {
    const auto byte = [this](std::size_t at) -> std::uint64_t {
      return static_cast<std::uint8_t>(rest_[at]);
    };
    if (!rest_.empty() && byte(0) < 0x80) [[likely]] {
      const auto value = byte(0);
      rest_.remove_prefix(1);
      return value;
    }
    if (rest_.size() > 1 && byte(1) < 0x80) [[likely]] {
      const auto value = (byte(0) & 0x7f) | byte(1) << 7;
      rest_.remove_prefix(2);
      return value;
    }
    byte_reader in{rest_};
    const auto value = in.varint();
    take(in.good() ? rest_.size() - in.rest().size() : UINT64_MAX);
    return is_good_ ? value : 0;
  }

  std::string_view take(std::uint64_t size) {
    if (size > rest_.size()) [[unlikely]] {
      is_good_ = false;
      return rest_ = {};
    }
    const std::string_view taken{rest_.data(), size};
    rest_.remove_prefix(size);
    return taken;
  }

  std::string_view rest_;
  bool is_good_ = true;
};

/// The sizes of storage/format.capnp's structs, which consist of pointers.
constexpr std::size_t pointer_bytes = 8;
enum class struct_bytes : std::size_t { batch = 16, message = 24, header = 16 };
/// The segment table, the root pointer, the `Batch`, and the tag of its messages.
constexpr std::size_t empty_batch_bytes = 3 * pointer_bytes + std::size_t(struct_bytes::batch);

/// One record after the other, in the same memory.
struct parsed_record {
  std::string_view content; ///< key, value and headers, as they were sent
  std::string_view key, value;
  header_fields fields;
  std::string own_header;
  std::uint64_t header_count = 0;
  std::string_view headers;
  std::size_t content_bytes = 0; ///< as `check_batch` counts them
  std::size_t stored_bytes = 0;

  /// Stops at a header that makes `stored_bytes` exceed `bytes_max`.
  /// @returns false: the record is malformed
  [[gnu::flatten]] bool read(field_reader& records, const batch_header& batch,
                             std::size_t bytes_max) {
    field_reader in{records.bytes()};
    const auto earlier = own_header_inputs();
    in.skip_byte(); // attributes, of which none is defined
    fields.timestamp =
        static_cast<std::int64_t>(in.plus(static_cast<std::uint64_t>(batch.first_timestamp)));
    fields.is_append_time = batch.is_append_time;
    if (batch.is_append_time)
      fields.timestamp = batch.highest_timestamp;
    in.plus(0); // the offset delta: offsets are the leader's to assign
    content = in.rest();
    const auto given_key = in.nullable_bytes(), given_value = in.nullable_bytes();
    key = given_key.value_or(std::string_view{});
    value = given_value.value_or(std::string_view{});
    fields.compression = batch.compression;
    fields.has_empty_key = given_key && key.empty();
    fields.has_null_value = !given_value;
    fields.null_headers.clear();
    content_bytes = key.size() + value.size();
    stored_bytes = std::size_t(struct_bytes::message) + padded_to_8(key.size()) + pointer_bytes +
                   padded_to_8(value.size());
    header_count = in.plus(0);
    if (header_count > in.left() / 2)
      return false;
    headers = in.rest();
    for (std::uint32_t i = 0; i < header_count && in.good(); ++i) {
      const auto name = in.bytes();
      const auto content = in.nullable_bytes();
      if (!content)
        fields.null_headers.push_back(i);
      count_header(name, content ? content->size() : 0);
      if (stored_bytes > bytes_max)
        return true;
    }
    if (own_header.empty() || !fields.null_headers.empty() || earlier != own_header_inputs())
      write_header(fields, own_header);
    count_header(header_name, own_header.size());
    return in.good() && in.left() == 0;
  }

  /// What differs between the records of a batch, though seldom between neighbours.
  [[nodiscard]] std::tuple<std::int64_t, bool, bool, bool> own_header_inputs() const {
    return {fields.timestamp, fields.has_empty_key, fields.has_null_value,
            fields.null_headers.empty()};
  }

  void count_header(std::string_view name, std::size_t value_bytes) {
    content_bytes += name.size() + value_bytes;
    stored_bytes +=
        std::size_t(struct_bytes::header) + padded_to_8(name.size() + 1) + padded_to_8(value_bytes);
  }
};

/// Writes the same bytes as `batch_of_messages`, in place and without a call into Cap'n Proto for
/// each of a record's pointers. Source: Cap'n Proto's "Encoding Spec".
class batch_writer {
public:
  /// @param buffer zeros, of exactly the size that the records need
  batch_writer(std::span<char> buffer, std::uint32_t records) : free_{buffer} {
    little_endian::put(allocate(pointer_bytes) + 4,
                       static_cast<std::uint32_t>(buffer.size() / pointer_bytes - 1));
    little_endian::put(allocate(pointer_bytes), struct_pointer(struct_bytes::batch));
    next_message_ =
        add_structs(allocate(std::size_t(struct_bytes::batch)), struct_bytes::message, records);
  }

  [[gnu::flatten]] void add(const parsed_record& record) {
    if (!record.key.empty())
      add_bytes(next_message_, record.key, record.key.size());
    auto* header =
        add_structs(next_message_ + pointer_bytes, struct_bytes::header, record.header_count + 1);
    add_header(header, {header_name, record.own_header});
    for (field_reader in{record.headers}; in.left() > 0;) {
      header += std::size_t(struct_bytes::header);
      const auto name = in.bytes();
      add_header(header, {name, in.nullable_bytes().value_or(std::string_view{})});
    }
    if (!record.value.empty())
      add_bytes(next_message_ + 2 * pointer_bytes, record.value, record.value.size());
    next_message_ += std::size_t(struct_bytes::message);
  }

  [[nodiscard]] bool is_full() const { return free_.empty(); }

private:
  enum class elements : std::uint64_t { bytes = 2, structs = 7 };

  static std::uint64_t struct_pointer(struct_bytes size) {
    return std::uint64_t(size) / pointer_bytes << 48;
  }

  char* allocate(std::size_t bytes) {
    WAYBILL_ASSERT(bytes <= free_.size());
    return std::exchange(free_, free_.subspan(bytes)).data();
  }

  /// To the list that is allocated next.
  void point(char* pointer, elements kind, std::uint64_t length) const {
    const auto distance = static_cast<std::uint64_t>(free_.data() - pointer) / pointer_bytes - 1;
    little_endian::put(pointer, 1 | distance << 2 | std::uint64_t(kind) << 32 | length << 35);
  }

  char* add_structs(char* pointer, struct_bytes size, std::uint64_t count) {
    point(pointer, elements::structs, count * std::size_t(size) / pointer_bytes);
    little_endian::put(allocate(pointer_bytes), struct_pointer(size) | count << 2);
    return allocate(count * std::size_t(size));
  }

  void add_bytes(char* pointer, std::string_view bytes, std::size_t length) {
    point(pointer, elements::bytes, length);
    bytes.copy(allocate(padded_to_8(length)), bytes.size());
  }

  void add_header(char* at, const std::pair<std::string_view, std::string_view>& header) {
    add_bytes(at, header.first, header.first.size() + 1); // a text ends with a zero
    add_bytes(at + pointer_bytes, header.second, header.second.size());
  }

  std::span<char> free_;
  char* next_message_ = nullptr;
};

/// The size of the converted batch. @errors as `convert`
result<std::size_t> measure(std::string_view records, const batch_header& header,
                            const conversion_limits& limits) {
  const auto record_name = [&header](std::uint32_t index) {
    return "record " + std::to_string(index + 1) + " of the batch's " +
           std::to_string(header.records);
  };
  field_reader in{records};
  parsed_record record;
  auto bytes = empty_batch_bytes;
  for (std::uint32_t i = 0; i < header.records; ++i) {
    if (!record.read(in, header, limits.batch_bytes_max))
      return failure{ec::malformed_batch, record_name(i) + " is missing or malformed"};
    if (limits.needs_keys && record.key.empty() && !record.fields.has_empty_key)
      return failure{ec::malformed_batch,
                     record_name(i) + " has no key, which a compacted topic needs"};
    if (record.content_bytes > limits.message_bytes_max)
      return failure{ec::message_too_large,
                     record_name(i) + " has " + std::to_string(record.content_bytes) +
                         " bytes of key, headers and value, and net.message-bytes-max is " +
                         std::to_string(limits.message_bytes_max)};
    if (record.value.size() > message_body_bytes_max)
      return failure{ec::message_too_large,
                     record_name(i) +
                         " has a value above 16 MiB, the most that net.message-bytes-max allows"};
    bytes += record.stored_bytes;
    if (bytes > limits.batch_bytes_max)
      return failure{ec::batch_too_large,
                     "the record batch would be stored in more than net.batch-bytes-max (" +
                         std::to_string(limits.batch_bytes_max) + "): send smaller batches"};
  }
  if (in.left() > 0)
    return failure{ec::malformed_batch, "the record batch has bytes after its last record"};
  return bytes;
}

result<converted_batch> convert_plain(std::string_view records, const batch_header& header,
                                      const conversion_limits& limits) {
  const auto bytes = measure(records, header, limits);
  if (!bytes)
    return bytes.error();
  converted_batch converted{{}, header.records};
  const auto room = room_before_batch(*bytes);
  std::string buffer(room + *bytes, '\0');
  batch_writer out{std::span{buffer}.subspan(room), header.records};
  field_reader in{records};
  std::vector<hash128> hashes;
  hashes.reserve(header.producer_id >= 0 ? header.records : 0);
  for (parsed_record record; in.left() > 0 && record.read(in, header, *bytes);) {
    out.add(record);
    if (header.producer_id >= 0)
      hashes.push_back(hash_of(record.content));
    // Some clients leave the header's highest timestamp unset.
    converted.highest_timestamp = std::max(converted.highest_timestamp, record.fields.timestamp);
  }
  WAYBILL_ASSERT(out.is_full());
  const shared_bytes whole{std::move(buffer)};
  converted.batch = whole.slice(whole.view().substr(room));
  if (header.producer_id >= 0) {
    converted.content =
        hash_of({reinterpret_cast<const char*>(hashes.data()), std::span{hashes}.size_bytes()});
    converted.producer_id = header.producer_id;
    converted.is_transactional = header.is_transactional;
    converted.producer_epoch = static_cast<std::uint16_t>(header.producer_epoch);
    converted.first_sequence = static_cast<std::uint32_t>(header.first_sequence);
  }
  return converted;
}

std::optional<timestamp_range> plain_timestamps(std::string_view records,
                                                const batch_header& header) {
  std::optional<timestamp_range> range;
  for (field_reader all{records}; all.left() > 0;) {
    field_reader in{all.bytes()};
    in.skip_byte();
    const auto time =
        static_cast<std::int64_t>(in.plus(static_cast<std::uint64_t>(header.first_timestamp)));
    if (!in.good())
      return std::nullopt;
    if (time == -1) // it has none
      continue;
    const wall_time at{std::chrono::milliseconds{std::max<std::int64_t>(time, 0)}};
    range = range ? timestamp_range{std::min(range->lowest, at), std::max(range->highest, at)}
                  : timestamp_range{at, at};
  }
  return range;
}

} // namespace

std::optional<timestamp_range> timestamps_of(std::string_view record_batch,
                                             std::size_t plain_bytes_max) {
  const auto header = read_batch_header(record_batch);
  if (!header)
    return std::nullopt;
  const auto records = record_batch.substr(batch_header::bytes);
  if (header->compression == codec::none)
    return plain_timestamps(records, *header);
  const auto plain = decompress(header->compression, records, plain_bytes_max);
  return plain ? plain_timestamps(plain->bytes, *header) : std::nullopt;
}

result<converted_batch> convert(std::string_view record_batch, const conversion_limits& limits,
                                std::int64_t append_time) {
  auto header = read_batch_header(record_batch);
  if (!header)
    return header.error();
  if (append_time != 0) {
    header->is_append_time = true;
    header->highest_timestamp = append_time;
  }
  if (header->records > limits.records_max)
    return failure{ec::batch_too_large, "the batch holds " + std::to_string(header->records) +
                                            " records, and kafka.batch-records-max is " +
                                            std::to_string(limits.records_max) +
                                            ": send smaller batches"};
  const auto records = record_batch.substr(batch_header::bytes);
  if (header->compression == codec::none)
    return convert_plain(records, *header, limits);
  const auto plain = decompress(header->compression, records, limits.batch_bytes_max);
  if (!plain)
    return plain.error();
  auto converted = convert_plain(plain->bytes, *header, limits);
  if (!converted || converted->batch.size() > recompressed_bytes_max)
    return converted;
  if (const auto frame = compress(codec::zstd, converted->batch.view()))
    converted->batch = batch_with_room(*frame);
  return converted;
}

} // namespace waybill::kafka
