// Converts between Kafka's record batches (magic 2) and Waybill's batches. No I/O; any thread.
#pragma once

#include "storage/model/kafka_header.hpp"

#include <span>

namespace waybill::kafka {

struct conversion_limits {
  std::size_t records_max = 0;
  std::size_t message_bytes_max = 0; ///< as in `batch_limits`
  std::size_t batch_bytes_max = 0;   ///< of the converted batch, before compression
  bool needs_keys = false;           ///< a record with a null key is malformed
};

struct converted_batch {
  /// Passes `check_batch`. Up to 4 MiB, it is compressed if the records were. A large one has room
  /// before it, as from `batch_with_room`.
  shared_bytes batch;
  std::uint32_t records = 0;
  std::optional<std::uint64_t> producer_id{}; ///< none: the producer is not idempotent
  std::uint16_t producer_epoch = 0;
  std::uint32_t first_sequence = 0;
  std::int64_t highest_timestamp = -1;
  /// Of keys, values and headers, if the producer is idempotent. A repeated batch has the same one,
  /// whatever its timestamps and codec.
  hash128 content{};
  bool is_transactional = false;
};

/// Whether conversion may take much longer than the size of these bytes suggests.
[[nodiscard]] bool has_compression(std::string_view record_batch);
/// Whether its producer is idempotent.
[[nodiscard]] bool has_producer_id(std::string_view record_batch);

/// @param record_batch exactly one @param append_time replaces the records' timestamps; 0: none
/// @errors `damaged`: a wrong CRC; `malformed_batch`, also for a control batch;
/// `version_unsupported`: another magic; `message_too_large`, `batch_too_large`
[[nodiscard]] result<converted_batch> convert(std::string_view record_batch,
                                              const conversion_limits& limits,
                                              std::int64_t append_time = 0);

struct timestamp_range {
  wall_time lowest, highest;
};
/// Of a producer's batch. None: it is malformed or too large, or no record has a timestamp.
[[nodiscard]] std::optional<timestamp_range> timestamps_of(std::string_view record_batch,
                                                           std::size_t plain_bytes_max);

struct encoding_options {
  message_offset first_offset{}; ///< of the stored batch
  wall_time stamped{};
  std::span<const offset_range> visible{}; ///< ascending; may reach beyond the batch
  std::size_t bytes_max = 0;               ///< of the result, before compression
  bool takes_first = false;                ///< the first visible record passes `bytes_max`
  /// None: the codec that the producer used, so that consumers need no other.
  std::optional<codec> compression{};
  bool accepts_zstd = true;                ///< else what would be zstd is not compressed
  header_decoder decode_headers = nullptr; ///< for messages of other protocols
  std::int32_t leader_epoch = -1;
};

struct encoded_batch {
  shared_bytes bytes; ///< empty: no record is visible, or none fits
  std::uint32_t records = 0;
  message_offset next{}; ///< the first visible record that did not fit, or the batch's end
};

/// The visible messages of a stored batch, plain or compressed. @errors `damaged`
[[nodiscard]] result<encoded_batch> encode_records(const shared_bytes& batch,
                                                   const encoding_options& options);

struct gap_options {
  std::int32_t leader_epoch = -1;
  /// librdkafka takes any other empty batch for a record that did not fit.
  bool is_control = false;
};
/// A batch without records that moves a consumer's fetches past these offsets, or past 2^31 - 1 of
/// them. It has no commit marker either: when librdkafka closes, it stores the offset of a marker
/// although it drops the prefetched records before it (librdkafka's bug 3400).
[[nodiscard]] shared_bytes encode_gap(offset_range gap, const gap_options& options = {});

} // namespace waybill::kafka
