// The objects of the lists, with RabbitMQ's fields.
#pragma once

#include "actors/figures/cluster_picture.hpp"
#include "net/api/management/handlers.hpp"

namespace waybill::api::management {

/// Of one queue, or the sum of several.
struct queue_metrics {
  std::uint64_t ready = 0, unacknowledged = 0, consumers = 0, dead_letters = 0;
  std::uint64_t published = 0, acknowledged = 0;
  double publish_rate = 0, ack_rate = 0;

  queue_metrics& operator+=(const queue_metrics& other);
  /// `messages`, `messages_ready` and `messages_unacknowledged`.
  [[nodiscard]] json counts() const;
  [[nodiscard]] json message_stats() const;
};

/// Asks the leaders for the counts, so they are current. Rates come from the nodes' metrics.
class queue_rows {
public:
  queue_rows(const request& asked, const std::vector<model::queue_definition>& queues);

  /// None: the queue has no leader or no topic, or the caller may not monitor it.
  [[nodiscard]] std::optional<queue_metrics> metrics_of(const model::queue_definition& queue) const;
  [[nodiscard]] json row_of(const model::queue_definition& queue,
                            const std::vector<model::amqp_policy_definition>& policies) const;

private:
  const request& asked_;
  const picture_ptr picture_;
  std::map<std::string, topic_info> topics_;
};

[[nodiscard]] json row_of(const model::exchange_definition& exchange);
[[nodiscard]] json row_of(const model::binding_definition& binding);

/// Tells the bindings between one source and one destination apart: the routing key, and after `~`
/// a hash of the arguments.
[[nodiscard]] std::string properties_key(const model::binding_definition& binding);
/// Clients encode the routing key in more than one way.
[[nodiscard]] bool has_properties(const model::binding_definition& binding, std::string_view key);

} // namespace waybill::api::management
