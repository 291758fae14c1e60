// The batch that dead letters become when they are sent back, or to another partition.
#pragma once

#include "storage/model/error.hpp"
#include "storage/model/records.hpp"
#include "storage/model/records_codec.hpp"

#include <cstddef>
#include <string>
#include <vector>

namespace waybill {

/// The most bytes that the headers below add to a message.
inline constexpr std::size_t redrive_headers_bytes_max = 1'024;

/// The letters' messages in this order, with three headers. `waybill-original-id` is the message's
/// first id, and `waybill-redrives` says how often it was sent back. `waybill-redriven-from` is its
/// id as this dead letter. The same letters give the same bytes. @errors `damaged`
[[nodiscard]] result<std::string> redriven_batch(const std::string& topic, std::uint32_t partition,
                                                 const std::vector<dead_letter>& letters);

/// The dead letter that this message was before, as `topic/partition/offset`; empty: none.
[[nodiscard]] std::string redriven_from(const message_view& message);

} // namespace waybill
