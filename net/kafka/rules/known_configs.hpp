// The topic settings that Kafka 3 has, which tools expect to find. Names, types and defaults are
// from Kafka's documentation, except where Waybill behaves as with another value.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace waybill::kafka {

/// Numbers are on the wire.
enum class config_type : std::int8_t {
  unknown = 0,
  boolean = 1,
  text = 2,
  int32 = 3,
  int16 = 4,
  int64 = 5,
  fraction = 6,
  list = 7
};

struct known_config {
  std::string_view name;
  config_type type;
  std::string_view usual;       ///< the default, unless the node or the topic has its own
  std::string_view broker_name; ///< of the broker's setting for that default; empty: it has none
};

[[nodiscard]] std::span<const known_config> known_topic_configs();

} // namespace waybill::kafka
