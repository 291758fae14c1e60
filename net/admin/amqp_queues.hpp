// Queues with their counts, and one queue with all that decides its behaviour. Both block, and
// throw `client_error`.
#pragma once

#include "net/admin/amqp.hpp"

namespace waybill::admin {

struct amqp_queue_counts {
  std::uint64_t ready = 0, unacked = 0, consumers = 0, dead = 0;
};
struct counted_amqp_queue {
  amqp_queue_info queue;
  /// None: it has no leader, no topic or no group `queue`, or the user may not monitor it.
  std::optional<amqp_queue_counts> counts{};
};
WAYBILL_HAS_TABLE(counted_amqp_queue);

struct amqp_queue_setting {
  std::string name, value;
  std::string source{}; ///< `argument` or `policy`
};
struct amqp_queue_details {
  amqp_queue_info queue;
  std::string type{};
  bool durable = true;
  std::vector<amqp_binding_view> bindings{};
  std::vector<amqp_queue_setting> settings{};
  std::vector<amqp_policy_view> policies{}; ///< that match; the first one applies
};
WAYBILL_HAS_TABLE(amqp_queue_details);

/// Asks the leaders of all topics.
[[nodiscard]] std::vector<counted_amqp_queue> count_queues(admin_api& cluster,
                                                           std::vector<amqp_queue_info> queues);
[[nodiscard]] amqp_queue_details describe_queue(admin_api& cluster, const std::string& name,
                                                const std::string& vhost);

/// For people: `jobs`, or `jobs in shop` outside the default virtual host.
[[nodiscard]] std::string queue_label(std::string_view queue, std::string_view vhost = {});

} // namespace waybill::admin
