// Which topics Kafka's clients see, and under which names. A queue that is not shared is none of
// them: its name means another topic. Source: docs/internals/kafka-protocol.md.
#pragma once

#include "net/frontend/node_services.hpp"
#include "storage/kafka/wire.hpp"
#include "storage/model/namesakes.hpp"

namespace waybill::kafka {

/// For the reader of a request, so that no handler meets the name of a hidden topic.
[[nodiscard]] inline reader::topic_lookup topics_of(const frontend::node_services& node) {
  return [&node](std::string_view name) { return node.topic_for_kafka(name); };
}

/// For a topic that was found otherwise than by a request's name.
[[nodiscard]] inline bool is_visible(const frontend::node_services& node, std::string_view topic) {
  return node.topic_for_kafka(kafka_name_of(topic)) == topic;
}

} // namespace waybill::kafka
