// The arguments of stream queues and of their consumers. Source: docs/amqp.md.
#pragma once

#include "storage/amqp/records.hpp"
#include "storage/amqp/refusal.hpp"
#include "storage/model/stream_groups.hpp"

namespace waybill::amqp {

/// A consumer's argument, and a delivery's header.
inline constexpr std::string_view stream_offset_name = "x-stream-offset";

/// `7D`: a number and one of the units `Y`, `M`, `D`, `h`, `m` and `s`. None: it is no such text,
/// 0, or more than 100 years.
[[nodiscard]] std::optional<milliseconds> stream_interval_of(std::string_view text);

/// Where a consumer begins.
struct stream_start {
  enum class kind : std::uint8_t { first, last, next, offset, time };
  kind where = kind::next;
  message_offset offset{};
  wall_time at{};
};
/// Reads `x-stream-offset`; `into` stays as it is without one. @returns why it is refused
[[nodiscard]] verdict read_stream_start(std::string_view arguments, const queue_record& queue,
                                        wall_time now, stream_start& into);
/// The properties with the header `x-stream-offset`. @pre they are well-formed
[[nodiscard]] std::string with_stream_offset(std::string_view given, message_offset offset);

} // namespace waybill::amqp
