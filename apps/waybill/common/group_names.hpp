// Kafka's groups under their own ids, where a command takes or shows a group.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli {

/// An argument for a group of the topic of `add_topic_argument`. It may also be a group id of
/// Kafka's. `group` holds the group's name when the command runs.
/// @param names `GROUP`, or those of an option
option_spec* add_group_argument(command_spec& command, context& c, const std::string& names,
                                std::string& group, const std::string& description);
/// Asks the node only if `name` is not valid as a group's.
/// @throws usage_error: the topic has no group with this id; client_error
[[nodiscard]] std::string group_meant(context& c, const std::string& topic,
                                      const std::string& name);

/// The group's id in Kafka if it has one, and otherwise its name.
[[nodiscard]] std::string group_text(const std::string& group, const std::string& kafka_id);

} // namespace waybill::cli
