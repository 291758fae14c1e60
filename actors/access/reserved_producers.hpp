// The producer names under which a node's gateways publish.
#pragma once

#include "config/limits.hpp"
#include "storage/model/error.hpp"

namespace waybill {

/// Why no client may choose this name; none: it may.
[[nodiscard]] std::optional<failure> reserved_producer(std::string_view name);

/// The AMQP gateway holds its clients to the limits of size, and then adds headers of its own: a
/// dead letter gets `x-death`, and a message to a topic has its headers twice. They need room.
[[nodiscard]] net_limits limits_of_producer(const limits& all, std::string_view name);

} // namespace waybill
