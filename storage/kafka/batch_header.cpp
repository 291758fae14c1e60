// Reads and writes the header of a record batch. Its integers are big-endian.
#include "storage/kafka/batch_header.hpp"

#include "storage/kafka/crc32c.hpp"
#include "storage/kafka/record_batch.hpp"

namespace waybill::kafka {

namespace {

struct batch_field {
  std::size_t start, end;

  [[nodiscard]] std::uint64_t read(std::string_view batch) const {
    std::uint64_t value = 0;
    for (auto i = start; i < end; ++i)
      value = value << 8 | static_cast<std::uint8_t>(batch[i]);
    return value;
  }
  void write(std::string& batch, std::uint64_t value) const {
    for (auto i = end; i > start; value >>= 8)
      batch[--i] = static_cast<char>(value);
  }
};

namespace field {
constexpr batch_field first_offset{0, 8}, length{8, 12}, leader_epoch{12, 16}, magic{16, 17},
    crc{17, 21}, attributes{21, 23}, last_offset_delta{23, 27}, first_timestamp{27, 35},
    highest_timestamp{35, 43}, producer_id{43, 51}, producer_epoch{51, 53}, first_sequence{53, 57},
    records{57, batch_header::bytes};
} // namespace field

constexpr std::uint64_t current_magic = 2;
constexpr std::uint64_t codec_bits = 0x07, append_time_bit = 0x08, transactional_bit = 0x10,
                        control_bit = 0x20;

failure bad_header(const char* what) {
  return {ec::malformed_batch, std::string{"the record batch "} + what};
}

} // namespace

bool has_compression(std::string_view record_batch) {
  return record_batch.size() >= batch_header::bytes &&
         (field::attributes.read(record_batch) & codec_bits) != 0;
}

bool has_producer_id(std::string_view record_batch) {
  return record_batch.size() >= batch_header::bytes &&
         static_cast<std::int64_t>(field::producer_id.read(record_batch)) >= 0;
}

result<batch_header> read_batch_header(std::string_view batch) {
  if (batch.size() >= field::magic.end && field::magic.read(batch) != current_magic)
    return failure{ec::version_unsupported,
                   "the records have message format " + std::to_string(field::magic.read(batch)) +
                       ", and only format 2 is supported: set the client to Kafka 0.11 or newer"};
  if (batch.size() < batch_header::bytes ||
      field::length.read(batch) > batch.size() - field::length.end)
    return bad_header("is truncated");
  if (field::length.read(batch) < batch.size() - field::length.end)
    return bad_header("is followed by more bytes: send one batch for each partition");
  if (field::crc.read(batch) != crc32c(batch.substr(field::crc.end)))
    return failure{ec::damaged, "the record batch does not match its CRC: send it again"};
  const auto attributes = field::attributes.read(batch);
  if ((attributes & control_bit) != 0)
    return bad_header("is a control batch, which only brokers write");
  if ((attributes & codec_bits) >= codec_names.size())
    return bad_header("has an unknown compression: use gzip, snappy, lz4 or zstd");
  batch_header header{field::first_offset.read(batch),
                      static_cast<codec>(attributes & codec_bits),
                      static_cast<std::uint32_t>(field::last_offset_delta.read(batch)),
                      static_cast<std::int64_t>(field::first_timestamp.read(batch)),
                      static_cast<std::int64_t>(field::highest_timestamp.read(batch)),
                      static_cast<std::int64_t>(field::producer_id.read(batch)),
                      static_cast<std::int16_t>(field::producer_epoch.read(batch)),
                      static_cast<std::int32_t>(field::first_sequence.read(batch)),
                      static_cast<std::uint32_t>(field::records.read(batch))};
  if (static_cast<std::int32_t>(header.records) <= 0)
    return bad_header("holds no record: send at least one");
  if (header.last_offset_delta != header.records - 1)
    return bad_header("has a last offset delta that does not match its number of records");
  if (header.producer_id >= 0 && (header.producer_epoch < 0 || header.first_sequence < 0))
    return bad_header("has a producer id, but a negative epoch or sequence");
  header.is_transactional = (attributes & transactional_bit) != 0;
  if (header.is_transactional && header.producer_id < 0)
    return bad_header("belongs to a transaction, but has no producer id");
  return header;
}

void write_batch_header(const batch_header& header, std::string& batch) {
  field::first_offset.write(batch, header.first_offset);
  field::length.write(batch, batch.size() - field::length.end);
  field::leader_epoch.write(batch, static_cast<std::uint64_t>(header.leader_epoch));
  field::magic.write(batch, current_magic);
  field::attributes.write(batch, static_cast<std::uint64_t>(header.compression) |
                                     (header.is_append_time ? append_time_bit : 0) |
                                     (header.is_control ? control_bit | transactional_bit : 0));
  field::last_offset_delta.write(batch, header.last_offset_delta);
  field::first_timestamp.write(batch, static_cast<std::uint64_t>(header.first_timestamp));
  field::highest_timestamp.write(batch, static_cast<std::uint64_t>(header.highest_timestamp));
  field::producer_id.write(batch, static_cast<std::uint64_t>(header.producer_id));
  field::producer_epoch.write(batch, static_cast<std::uint64_t>(header.producer_epoch));
  field::first_sequence.write(batch, static_cast<std::uint64_t>(header.first_sequence));
  field::records.write(batch, header.records);
  field::crc.write(batch, crc32c(std::string_view{batch}.substr(field::crc.end)));
}

} // namespace waybill::kafka
