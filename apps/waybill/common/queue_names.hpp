// AMQP queues under their own names, where a command takes or shows a topic.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli {

/// The argument `TOPIC`, which may also be a queue's name, and `--vhost`. `topic` holds the topic's
/// name when the command runs.
option_spec* add_topic_argument(command_spec& command, context& c, std::string& topic,
                                const std::string& description);
/// `--vhost` alone, for a command that calls `topic_meant` itself.
void add_queue_vhost_option(command_spec& command, context& c);
/// Asks the node only if `name` is not valid as a topic's, or `--vhost` was given.
/// @throws usage_error: it names neither a topic nor a queue; client_error
[[nodiscard]] std::string topic_meant(context& c, const std::string& name);
/// Likewise for the trash, where a queue may have no topic any more.
[[nodiscard]] std::string trash_topic_meant(context& c, const std::string& name);

/// `mail:welcome`, or `jobs in shop`; empty unless it holds a queue of another name.
[[nodiscard]] std::string queue_text(const topic_info& topic);
/// Likewise; also empty if the node does not tell.
[[nodiscard]] std::string queue_text(client& cluster, const std::string& topic);

} // namespace waybill::cli
