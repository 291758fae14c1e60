// What a node's AMQP gateway counts for the metrics page. Source: docs/monitoring.md.
#pragma once

#include "actors/figures/client_names.hpp"

#include <array>
#include <atomic>
#include <cstdint>

namespace waybill {

/// Any thread.
struct amqp_metrics {
  using count = std::atomic<std::uint64_t>;

  count connections{0}, channels{0}, consumers{0}; ///< that are open
  /// Of the cluster, as this node knows it. Predeclared exchanges do not count.
  count vhosts{0}, exchanges{0}, queues{0}, bindings{0}, policies{0};
  count exclusive_bytes{0}; ///< of the queues in this node's memory

  count published{0}, failed{0}; ///< messages of clients, and those of them that were refused
  count delivered{0}, redelivered{0};
  count acknowledged{0}, requeued{0}, rejected{0};
  /// Channels and connections that the node has closed, by reply code.
  std::array<count, 600> errors{};

  struct queue_name {
    std::string queue, vhost;
  };
  client_names<queue_name> queue_names; ///< by topic: the cluster's stored queues
};

} // namespace waybill
