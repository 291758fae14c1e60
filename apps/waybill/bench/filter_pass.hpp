// The measured part of `waybill bench filter`: a new group with a tag filter works off a backlog.
#pragma once

#include "net/client/client.hpp"

#include <cstdint>
#include <string>

namespace waybill::cli::bench {

/// Consumes the matching messages. Returns when the group has settled every message of the topic,
/// when it has settled none for 60 s, or after a stop signal.
/// @returns how many messages are acknowledged or filtered
/// @throws client_error `damaged`: a message was delivered that does not match
[[nodiscard]] std::uint64_t pass_over_backlog(client& depot, const std::string& topic,
                                              std::uint64_t messages);

} // namespace waybill::cli::bench
