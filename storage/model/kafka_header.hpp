// The first header of a message that came from a Kafka client. It holds what a record has and a
// message has not. Source: docs/internals/format.md.
#pragma once

#include "storage/model/records_codec.hpp"

#include <array>

namespace waybill::kafka {

inline constexpr std::string_view header_name = "kafka";

enum class codec : std::uint8_t { none = 0, gzip = 1, snappy = 2, lz4 = 3, zstd = 4 };
inline constexpr std::array<std::string_view, 5> codec_names{"none", "gzip", "snappy", "lz4",
                                                             "zstd"};

struct header_fields {
  std::int64_t timestamp = -1; ///< milliseconds since 1970; -1: none
  codec compression = codec::none;
  bool has_null_value = false;
  bool has_empty_key = false; ///< else an empty key is null
  /// The headers with a null value, ascending. The one after this header is number 0.
  std::vector<std::uint32_t> null_headers{};
  bool is_append_time = false; ///< the node has set `timestamp`, not the producer
};

/// Replaces `value`.
void write_header(const header_fields& fields, std::string& value);

struct found_header {
  std::size_t position = 0; ///< among the message's headers: others may have been put before it
  header_fields fields;

  /// Of the message's header at this position.
  [[nodiscard]] bool is_null(std::size_t header) const;
};

/// None: the message has no well-formed header of that name. Text is never well-formed, so other
/// producers may use the name. They may also copy the header to another message, so only what is
/// empty in this message is reported as null.
[[nodiscard]] std::optional<found_header> find_header(const message_view& message);

/// The record's own timestamp in milliseconds; for a message of another protocol, `stamped`.
[[nodiscard]] std::int64_t timestamp_of(const message_view& message, wall_time stamped);

/// A header as Kafka's clients see it.
struct record_header {
  std::string name;
  std::optional<std::string> value;
};
/// The headers of a message whose protocol stores them in an encoding. None: they are plain.
using header_decoder = std::optional<std::vector<record_header>> (*)(const message_view&);

} // namespace waybill::kafka
