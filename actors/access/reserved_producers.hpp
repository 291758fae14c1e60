// The producer names under which a node's gateways publish.
#pragma once

#include "actors/rules/amqp/names.hpp"
#include "storage/model/error.hpp"
#include "storage/model/request_names.hpp"

namespace waybill {

/// Why no client may choose this name; none: it may.
[[nodiscard]] inline std::optional<failure> reserved_producer(std::string_view name) {
  if (name.starts_with(amqp::producer_prefix))
    return failure{ec::not_allowed, "nodes publish for AMQP clients under names that begin with " +
                                        std::string{amqp::producer_prefix} + ": choose another"};
  if (is_request_producer(name))
    return failure{ec::not_allowed, "nodes publish requests over HTTP under the name " +
                                        std::string{name} + ": choose another"};
  return std::nullopt;
}

} // namespace waybill
