// Each consumer of a stream reads through a group of its own, so consuming removes nothing. On the
// consumer's loop. Source: docs/amqp.md.
#pragma once

#include "net/amqp/declaring.hpp"

namespace waybill::amqp {

/// Removes the group if its node fails before it can.
inline constexpr milliseconds stream_group_expires{300'000};

/// For a stream, creates a group at the consumer's `x-stream-offset`, and with its filter.
/// @returns the stream with that group; any other queue as it is
[[nodiscard]] task<found_queue> position_consumer(channel_scope& scope, basic_consume what,
                                                  queue_ptr queue, std::uint32_t prefetch,
                                                  std::string filter);
/// Deletes the group of `position_consumer`, without waiting. Does nothing for other queues.
void release_position(bridge& over, const queue_record& queue);

} // namespace waybill::amqp
