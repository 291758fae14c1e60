// A queue and a topic can have the same name. The first has the topic of that name, and the
// second's topic has a suffix, which its own protocol does not show.
#pragma once

#include <string>
#include <string_view>

namespace waybill {

inline constexpr std::string_view second_queue_suffix = ".waybill-queue";
inline constexpr std::string_view second_kafka_suffix = ".waybill-kafka";

[[nodiscard]] constexpr std::string_view without_suffix(std::string_view name,
                                                        std::string_view suffix) {
  return name.ends_with(suffix) ? name.substr(0, name.size() - suffix.size()) : name;
}

/// What Kafka's clients call a topic.
[[nodiscard]] constexpr std::string_view kafka_name_of(std::string_view topic) {
  return without_suffix(topic, second_kafka_suffix);
}

/// The name under which a topic was asked for. Grants for that name cover it.
[[nodiscard]] constexpr std::string_view requested_name_of(std::string_view topic) {
  return without_suffix(kafka_name_of(topic), second_queue_suffix);
}

} // namespace waybill
