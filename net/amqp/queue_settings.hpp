// What a queue's terms mean for its group, and a stream's for its topic. They are set when the
// queue is created, and again when its policy changes. Pure.
#pragma once

#include "config/limits.hpp"
#include "net/model/calls.hpp"
#include "storage/amqp/records.hpp"

namespace waybill::amqp {

/// Sets every field that a policy can change, also those that the terms leave off.
[[nodiscard]] policy_change group_update_of(const queue_terms& terms, const limits& bounds);
/// Sets only `fail_for`.
[[nodiscard]] policy_change fail_for_update_of(const queue_terms& terms, const limits& bounds);
[[nodiscard]] retention_change stream_retention_of(const queue_terms& terms);
/// Asks where the group's partition ends, and changes nothing.
[[nodiscard]] model::seek_group_request end_query_of(const queue_record& queue);

} // namespace waybill::amqp
