// The messages of a request to publish.
#pragma once

#include "net/api/call.hpp"

namespace waybill::api {

/// One at least, each within the node's limits. @throws problem
[[nodiscard]] std::vector<outgoing_message> messages_in(const call& c);
/// Equal for equal messages, however their request was written. It is kept in logs, so it must
/// never change.
[[nodiscard]] std::uint64_t request_digest(const std::vector<outgoing_message>& all);
/// The serialised batch of the messages at these places.
[[nodiscard]] std::string batch_at(const std::vector<outgoing_message>& all,
                                   const std::vector<std::size_t>& places);

} // namespace waybill::api
