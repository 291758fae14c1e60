// `waybill amqp vhost` and `waybill amqp policy`.
#pragma once

#include "apps/waybill/command.hpp"

namespace waybill::cli {

// Both add to the command `amqp`.
void add_vhost_commands(command_spec& parent, context& c);
void add_policy_commands(command_spec& parent, context& c);

} // namespace waybill::cli
