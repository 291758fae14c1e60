// One node's answer to a request for connections or consumers. Pure. Source: docs/console.md.
#pragma once

#include "actors/figures/figures_board.hpp"
#include "actors/figures/summary.hpp"

namespace waybill {

/// Rows in one node's answer.
inline constexpr std::size_t client_rows_max = 2'000;
/// The same for AMQP's alone. Monitors count the rows.
inline constexpr std::size_t amqp_connection_rows_max = 20'000, channel_rows_max = 100'000;

/// Adds what another node or partition knows of the same consumer.
void merge_consumer(consumer_info& to, const consumer_info& other);

/// The oldest connections whose user, address, client, name or protocol match the request.
[[nodiscard]] group_part connections_for(const group_wish& request,
                                         std::vector<connection_info> all);
/// Merges the node's subscriptions with the unacknowledged messages of the partitions it leads.
[[nodiscard]] group_part consumers_for(const group_wish& request,
                                       const std::vector<consumer_info>& subscriptions,
                                       const board_view& board);

} // namespace waybill
