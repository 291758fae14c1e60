// Explains a time-out: asks the node whether a partition waits for replicas, or the node itself for
// the coordinator.
#pragma once

#include "net/client/core.hpp"
#include "net/client/link.hpp"

#include <map>
#include <string>

namespace waybill::client_parts {

/// By partition: which nodes it waits for, since when, and what to do.
using waiting_partitions = std::map<std::uint32_t, std::string>;

enum class offline_partitions : std::uint8_t { left_out, included };

/// On the loop. Never fails: without an answer in two seconds, the result is empty.
[[nodiscard]] kj::Promise<waiting_partitions>
ask_who_waits(link& net, const std::string& topic,
              offline_partitions offline = offline_partitions::left_out);

/// Likewise: the node's words about a coordinator that does not answer; empty: it answers.
[[nodiscard]] kj::Promise<std::string> ask_for_coordinator(link& net);

/// A blocking `ask_who_waits`: names the first waiting partition, and counts the rest. Empty: no
/// partition waits. Any thread but the loop's, without a lock that the loop needs.
[[nodiscard]] std::string why_it_waits(const std::shared_ptr<core>& owner,
                                       const std::string& topic);

} // namespace waybill::client_parts
