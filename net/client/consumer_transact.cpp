// A consumer's transactions. Their inputs stay in hand until the outcome.
#include "net/client/consumer_impl.hpp"

namespace waybill {

namespace {

failure consumer_is_closed() {
  return {ec::stopping, "the consumer is closed", request_effect::not_applied,
          failure_remedy::give_up};
}

} // namespace

transaction_result consumer::ack_and_publish(std::span<const message> inputs,
                                             const std::vector<topic_message>& outputs,
                                             const transaction_options& options) {
  return impl_->ack_and_publish(inputs, outputs, options);
}

transaction_result consumer::impl::ack_and_publish(std::span<const message> inputs,
                                                   const std::vector<topic_message>& outputs,
                                                   const transaction_options& options) {
  client_parts::transaction_acks acks{.find_route = [this] { return transaction_route(); }};
  for (const auto& each : inputs) {
    if (each.topic() != topic_)
      return client_parts::refused_transaction(
          {ec::bad_argument, each.id() + " is not a message of this consumer of '" + topic_ + "'"});
    acks.ranges[each.partition()].push_back(just(each.offset()));
  }
  for (auto& [partition, ranges] : acks.ranges)
    client_parts::merge_ranges(ranges);
  std::unique_lock lock{mutex_};
  if (is_closed_)
    return {.why = consumer_is_closed()};
  const auto line = line_; // another thread may close the consumer
  lock.unlock();
  auto outcome = client_parts::transact(core_, acks, outputs, options);
  if (!outcome.holds_inputs)
    transaction_ended(inputs, acks, outcome.state);
  return outcome;
}

/// Unless it has committed, a copy in the queue may be the redelivery, and stays.
void consumer::impl::transaction_ended(std::span<const message> inputs,
                                       const client_parts::transaction_acks& acks,
                                       transaction_state state) {
  const bool is_committed = state == transaction_state::committed;
  const std::lock_guard lock{mutex_};
  for (const auto& each : inputs)
    if (is_committed)
      forget(each);
    else
      release(each);
  if (!is_committed)
    return;
  for (const auto& [partition, ranges] : acks.ranges) {
    note_committed(partition, ranges, {});
    for (const auto& each : ranges)
      committed_ += each.end.value - each.first.value;
  }
}

result<client_parts::transaction_acks::route> consumer::impl::transaction_route() {
  if (auto* const net = over(); net != nullptr && subscription_)
    return client_parts::transaction_acks::route{net, *subscription_};
  const std::lock_guard lock{mutex_};
  if (final_ || is_closed_)
    return final_.value_or(consumer_is_closed());
  return failure{ec::unreachable, "the consumer has no subscription" +
                                      (gone_why_.detail.empty() ? "" : ": " + gone_why_.detail)};
}

} // namespace waybill
