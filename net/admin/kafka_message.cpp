// Shows the header `kafka` as JSON and as text.
#include "net/admin/kafka_message.hpp"

namespace waybill::admin {

WAYBILL_TABLE(kafka_view, "KafkaFields",
              "What the header `kafka` encodes, for a message that a Kafka client has produced",
              {
                  WAYBILL_JSON(timestamp, "timestamp",
                               "The record's own, in milliseconds since 1970; -1 if it has none"),
                  WAYBILL_JSON(compression, "compression", "The producer's")
                      .one_of("none gzip snappy lz4 zstd"),
                  WAYBILL_JSON(has_null_key, "null_key"),
                  WAYBILL_JSON(has_null_value, "null_value", "The record is a tombstone"),
                  WAYBILL_JSON(null_headers, "null_headers",
                               "The indexes in `headers` of those whose value is null"),
              });

std::optional<kafka_view> kafka_view_of(std::string_view key, const headers& all,
                                        std::string_view body) {
  auto found = kafka::find_header({key, {all.begin(), all.end()}, body});
  if (!found)
    return std::nullopt;
  auto& fields = found->fields;
  for (auto& each : fields.null_headers)
    each += static_cast<std::uint32_t>(found->position + 1);
  return kafka_view{
      fields.timestamp, kafka::codec_names[static_cast<std::size_t>(fields.compression)],
      key.empty() && !fields.has_empty_key, fields.has_null_value, std::move(fields.null_headers)};
}

std::string kafka_text(const kafka::header_fields& fields) {
  constexpr wall_time dates_end = std::chrono::sys_days{std::chrono::year{10'000} / 1 / 1};
  const wall_time at{milliseconds{fields.timestamp}};
  auto text =
      "timestamp " +
      (at > wall_time{} && at < dates_end ? iso_time(at) : std::to_string(fields.timestamp));
  if (fields.has_empty_key)
    text += ", empty key";
  if (fields.has_null_value)
    text += ", null value";
  if (fields.compression != kafka::codec::none)
    text.append(", sent with ")
        .append(kafka::codec_names[static_cast<std::size_t>(fields.compression)]);
  return text;
}

} // namespace waybill::admin
