// From a queue's terms to a group's policy and a topic's retention.
#include "net/amqp/queue_settings.hpp"

namespace waybill::amqp {

namespace {

/// Short, so that a node that hangs loses its messages soon. The gateway extends the leases.
constexpr milliseconds queue_lease{60'000};
/// The longest `keep` that a topic may have.
constexpr milliseconds stream_kept_longest = std::chrono::days{36'500};

} // namespace

policy_change fail_for_update_of(const queue_terms& terms, const limits& bounds) {
  policy_change change;
  change.fail_for = terms.fail_for.value_or(bounds.amqp.fail_for);
  return change;
}

policy_change group_update_of(const queue_terms& terms, const limits& bounds) {
  auto change = fail_for_update_of(terms, bounds);
  change.lease = std::min(queue_lease, bounds.delivery.lease_max);
  change.delay = terms.retry_delay;
  change.delay_max = std::max(terms.retry_delay, queue_lease);
  change.attempts_max = terms.attempts;
  change.factor = 1.0;
  change.jitter = 0.0;
  change.ordered = false;
  change.priorities = terms.priorities;
  change.single_active = terms.single_active;
  change.max_length = terms.max_length.value_or(no_length_limit);
  change.max_bytes = terms.max_bytes.value_or(no_length_limit);
  change.overflow = terms.max_length || terms.max_bytes ? terms.overflow : overflow_mode::refuse;
  return change;
}

retention_change stream_retention_of(const queue_terms& terms) {
  return {.keep = terms.stream_age.value_or(stream_kept_longest),
          .age = terms.stream_age.value_or(milliseconds{0}),
          .bytes = terms.stream_bytes.value_or(0)};
}

model::seek_group_request end_query_of(const queue_record& queue) {
  return {queue.topic, queue.group, 0, std::nullopt, seek_to{seek_to::kind::latest}, true};
}

} // namespace waybill::amqp
