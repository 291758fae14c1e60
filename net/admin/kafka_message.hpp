// What a record from a Kafka client has beyond its key, headers and body.
#pragma once

#include "net/admin/answer_json.hpp"
#include "net/client/client.hpp"
#include "storage/model/kafka_header.hpp"

namespace waybill::admin {

struct kafka_view {
  std::int64_t timestamp = -1;
  std::string_view compression;
  bool has_null_key = false, has_null_value = false;
  std::vector<std::uint32_t> null_headers{};
};
WAYBILL_HAS_TABLE(kafka_view);
/// None: no Kafka client has produced the message.
[[nodiscard]] std::optional<kafka_view> kafka_view_of(std::string_view key, const headers& all,
                                                      std::string_view body);

/// For people: `timestamp 2026-01-31T12:00:00.000Z, null value, sent with lz4`.
[[nodiscard]] std::string kafka_text(const kafka::header_fields& fields);

} // namespace waybill::admin
