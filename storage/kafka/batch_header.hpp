// The fixed fields before the records of a record batch. Source: Kafka's protocol guide.
#pragma once

#include "storage/model/kafka_header.hpp"

namespace waybill::kafka {

struct batch_header {
  static constexpr std::size_t bytes = 61;

  std::uint64_t first_offset = 0;
  codec compression = codec::none;
  std::uint32_t last_offset_delta = 0;
  std::int64_t first_timestamp = -1, highest_timestamp = -1;
  std::int64_t producer_id = -1;
  std::int16_t producer_epoch = -1;
  std::int32_t first_sequence = -1;
  std::uint32_t records = 0;
  // A producer's are ignored or refused.
  std::int32_t leader_epoch = -1;
  bool is_append_time = false, is_control = false;
  bool is_transactional = false; ///< of a producer's batch
};

/// Of a batch that a producer has sent. Checks its size and CRC. @errors as `convert`
[[nodiscard]] result<batch_header> read_batch_header(std::string_view batch);

/// Overwrites the first `batch_header::bytes` of `batch`, which the records follow.
void write_batch_header(const batch_header& header, std::string& batch);

} // namespace waybill::kafka
