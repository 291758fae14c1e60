// What a dead letter becomes on its way to a dead-letter exchange: its address, and its story in
// the header `x-death`. Source: RabbitMQ's page "Dead Letter Exchanges"; docs/amqp.md.
#pragma once

#include "net/amqp/rules/envelope.hpp"

namespace waybill::amqp {

/// The reason that a client's reject gives to a dead letter. Without a dead-letter exchange, the
/// letter goes to the trash.
inline constexpr std::string_view rejected_reason = "rejected by an AMQP client, without requeue";
/// The same before cluster version 12. Such a letter stays, also after the upgrade.
inline constexpr std::string_view kept_rejected_reason = "rejected by an AMQP client";

/// `rejected`, `expired`, `filter` or `delivery_limit`.
[[nodiscard]] std::string_view reason_of(const dead_letter& letter, const queue_terms& in);
/// Whether it became a dead letter before a policy gave the queue its dead-letter exchange.
/// RabbitMQ would have dropped it, so it is not forwarded.
[[nodiscard]] bool predates_exchange(const dead_letter& letter, const queue_record& in);
/// Notes that a policy may be about to give the queue a dead-letter exchange.
void note_before_exchange(queue_record& queue, wall_time now);
/// Whether the letter is meant for a dead-letter exchange that the queue has, or has had.
[[nodiscard]] bool is_owed(const dead_letter& letter, const queue_record& in);

/// @param stored the letter's message @pre the queue has a dead-letter exchange
[[nodiscard]] envelope dead_lettered(const dead_letter& letter, const message_view& stored,
                                     const queue_record& from);

/// A header of the stored message, beside its properties: how many entries of `x-death` are of
/// deaths since a client last published it. A client's publish has none, and so begins a new round.
inline constexpr std::string_view round_header = "waybill-deaths";
/// The value of `round_header` for what `dead_lettered` makes.
[[nodiscard]] std::size_t deaths_of_round(const dead_letter& letter, const message_view& stored,
                                          const queue_record& from);

/// Whether the message has died in that queue, and no client has rejected or published it since. It
/// would then go round for ever. @param headers a table @param of_round the newest deaths that
/// count
[[nodiscard]] bool is_cycle(std::string_view headers, std::string_view queue,
                            std::size_t of_round = SIZE_MAX);

/// A header frame cannot be cut. So the headers that nodes add give way, the least needed first,
/// until the properties have no more than that many bytes. @returns none: even that is too much
[[nodiscard]] std::optional<std::string> without_own_headers(std::string_view given,
                                                             std::size_t bytes_max);

} // namespace waybill::amqp
