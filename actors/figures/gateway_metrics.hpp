// The part of the metrics page that is about AMQP and Kafka.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/metrics_text.hpp"

#include <span>

namespace waybill {

/// What the two gateways count.
void add_gateway_metrics(metrics_text& to, const figures_board& board);
/// Series of the value 1 that say which topics hold queues and which groups are Kafka's, and what
/// clients call them. A query joins them with the series of topics and groups.
/// @param partitions by topic: those whose topics have their own series
void add_client_names(metrics_text& to, const figures_board& board,
                      std::span<const board_view::led> partitions);

} // namespace waybill
