// What a node's Kafka gateway counts for the metrics page. Source: docs/monitoring.md.
#pragma once

#include "actors/figures/client_names.hpp"

#include <array>
#include <atomic>
#include <cstdint>

namespace waybill {

/// Any thread.
struct kafka_metrics {
  using count = std::atomic<std::uint64_t>;

  count connections{0};
  count requests{0}, bad_requests{0};
  count produced{0}, fetched{0}; ///< records
  /// Batches, by Kafka's error code plus 1.
  std::array<count, 128> produce_errors{};
  /// By group: the ids of the cluster's recorded groups that are no valid names.
  client_names<std::string> group_ids;
};

} // namespace waybill
