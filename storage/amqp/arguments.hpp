// What the arguments of a declaration mean, and when two declarations are the same. Errors begin
// as RabbitMQ's do, because people search for those words. Source: docs/amqp.md.
#pragma once

#include "storage/amqp/records.hpp"
#include "storage/amqp/refusal.hpp"

namespace waybill::amqp {

/// Of a declaration or a binding; its record has to fit the coordinator.
inline constexpr std::size_t arguments_bytes_max = 16'384;

/// Fills in what follows from the arguments and the policy. Unknown arguments are kept, and have no
/// effect.
/// @returns why they are refused
[[nodiscard]] verdict read_terms(queue_record& of);
[[nodiscard]] verdict read_terms(exchange_record& of);
[[nodiscard]] verdict check_binding(const exchange_record& source, std::string_view arguments,
                                    std::string_view key = {});
/// A consumer's argument `x-priority`, or 0. @returns why it is refused
[[nodiscard]] verdict read_consumer_priority(std::string_view arguments, std::int32_t& into);
/// The argument `x-waybill-filter`. `into` stays as it is without one.
/// @returns why it is refused
[[nodiscard]] verdict read_filter(std::string_view arguments, const std::string& whose,
                                  std::string& into);

/// `classic`, `quorum` or `stream`.
[[nodiscard]] std::string_view queue_type_of(const queue_record& queue);
[[nodiscard]] bool is_queue_type(std::string_view name);
/// Gives a declaration without a type its host's default. As in RabbitMQ, a queue that is
/// transient, exclusive or auto-delete stays classic. So does one that exists with another type.
/// @param existing null: the queue is new @returns why its arguments do not suit that type
[[nodiscard]] verdict add_default_type(queue_record& declared, std::string_view type,
                                       const queue_record* existing);

/// How a declaration differs from what is there. Arguments without an effect are not compared.
[[nodiscard]] verdict difference(const queue_record& current, const queue_record& received);
[[nodiscard]] verdict difference(const exchange_record& current, const exchange_record& received);
/// The refusal for a connection that an exclusive queue does not belong to.
[[nodiscard]] refusal locked(const queue_record& queue);

/// For people: `x-message-ttl=5000 x-queue-type=quorum`.
[[nodiscard]] std::string shown_arguments(std::string_view table);

/// The binding key of `x-consistent-hash`. 0: it is no weight.
[[nodiscard]] std::uint32_t weight_of(std::string_view key);

} // namespace waybill::amqp
