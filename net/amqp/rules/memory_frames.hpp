// How nodes reach the queues in each other's memory: names that tell a queue's node, and the frames
// that carry messages there and outcomes back. Source: docs/internals/architecture.md.
#pragma once

#include "net/amqp/rules/memory_queue_state.hpp"

#include <string>

namespace waybill::amqp {

/// Generated names begin so. The second has the shape of RabbitMQ's, which some clients look for.
inline constexpr std::string_view generated_prefix = "amq.gen-";
inline constexpr std::string_view reply_prefix = "amq.rabbitmq.reply-to.q.";

/// Follows the prefix in the generated name of a queue in that node's memory. So the queue can be
/// found without a record.
[[nodiscard]] std::string node_tag(std::string_view node);
/// What stands in the place of that tag. Empty: the name is not a generated one.
[[nodiscard]] std::string_view node_tag_in(std::string_view queue_name);

enum class memory_outcome : std::uint8_t { stored, no_queue, queue_full, no_memory };

struct memory_item {
  std::string topic;        ///< names the queue
  memory_message message{}; ///< without a batch it only asks whether the queue exists
};

/// Has items, or the outcome of each item of the frame with the same loop and number.
struct memory_frame {
  std::uint32_t loop = 0; ///< of the node that publishes
  std::uint64_t number = 0;
  std::vector<memory_item> items{};
  std::vector<memory_outcome> outcomes{};
};

/// A batch that consecutive items share is written once.
[[nodiscard]] std::string encode_memory_frame(const memory_frame& what);
/// None: the bytes are no frame, or a batch is not one message.
[[nodiscard]] std::optional<memory_frame> decode_memory_frame(std::string_view bytes);

} // namespace waybill::amqp
