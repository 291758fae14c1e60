// What a queue's terms mean for its group, and a stream's for its topic. They are set when the
// queue is created, and again when its policy changes. Pure.
#pragma once

#include "actors/rules/amqp/records.hpp"
#include "net/amqp/bridge.hpp"

namespace waybill::amqp {

/// Sets every field that a policy can change, also those that the terms leave off.
[[nodiscard]] policy_update group_update_of(const queue_terms& terms, const limits& bounds);
/// Sets only `fail_for`.
[[nodiscard]] policy_update fail_for_update_of(const queue_terms& terms, const limits& bounds);
[[nodiscard]] retention_update stream_retention_of(const queue_terms& terms);

} // namespace waybill::amqp
