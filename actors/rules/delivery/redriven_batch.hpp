// The batch that dead letters become when they are sent back, or to another partition.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/records.hpp"
#include "storage/model/records_codec.hpp"

#include <cstddef>
#include <span>
#include <string>
#include <vector>

namespace waybill {

/// The most bytes that the headers below add to a message.
inline constexpr std::size_t redrive_headers_bytes_max = 1'024;
/// The room for an AMQP message's properties, exchange and routing key beyond
/// `net.message-bytes-max`. It holds those of any frame of the default size.
inline constexpr std::size_t amqp_properties_bytes_max = 132u << 10;
/// What a message of the AMQP gateway may have beyond that limit, beside a frame of repeated
/// headers: these properties, and the headers of its deaths.
inline constexpr std::size_t death_headers_bytes_max = amqp_properties_bytes_max + (256u << 10);

/// The letters' messages in this order, with four headers. `waybill-original-id` is the message's
/// first id, and `waybill-original-log` its first place. `waybill-redrives` says how often it was
/// sent back, and `waybill-redriven-from` is its id as this dead letter. Such headers from a
/// producer are replaced. The same letters give the same bytes.
/// @param of the topic's id; without it no place is written @errors `damaged`
[[nodiscard]] result<std::string> redriven_batch(const std::string& topic, std::uint32_t partition,
                                                 const std::vector<dead_letter>& letters,
                                                 topic_id of = {});

/// True if a node made the entry's batch of dead letters, by a redrive or a transfer.
[[nodiscard]] bool is_redriven(const entry& e);
/// @param epochs of the entry's log, ascending
[[nodiscard]] entry_origin origin_of(const entry& e, std::span<const epoch_begin> epochs);

/// The dead letter that a message of such an entry was before, as `topic/partition/offset`; empty:
/// none.
[[nodiscard]] std::string redriven_from(const message_view& message);

} // namespace waybill
