// What a dead letter becomes on its way to a dead-letter exchange: its address, and its story in
// the header `x-death`. Source: RabbitMQ's page "Dead Letter Exchanges"; docs/amqp.md.
#pragma once

#include "actors/rules/amqp/envelope.hpp"

namespace waybill::amqp {

/// The reason that a client's reject gives to a dead letter.
inline constexpr std::string_view rejected_reason = "rejected by an AMQP client";

/// `rejected`, `expired` or `delivery_limit`.
[[nodiscard]] std::string_view reason_of(const dead_letter& letter, const queue_terms& in);

/// @param stored the letter's message @pre the queue has a dead-letter exchange
[[nodiscard]] envelope dead_lettered(const dead_letter& letter, const message_view& stored,
                                     const queue_record& from);

/// Whether the message has died in that queue, and no client has rejected it since. It would then
/// go round for ever. @param headers a table
[[nodiscard]] bool is_cycle(std::string_view headers, std::string_view queue);

} // namespace waybill::amqp
