// The limits of a node's connections to other nodes.
#pragma once

#include <chrono>
#include <cstdint>

namespace waybill {

struct link_limits {
  std::uint64_t connections_max = 256; ///< at node.actor-listen; further ones are closed
  /// A connection that has not proved to be a node's by then ends.
  std::chrono::milliseconds greeting_timeout{3'000};
  std::uint64_t message_bytes_max = 64u << 20;   ///< of one message between two nodes
  std::uint64_t gathered_bytes_max = 128u << 20; ///< of one node's messages that are not whole yet
  std::uint64_t waiting_bytes_max = 512u << 20;  ///< to be sent to one node
  std::uint64_t actors_max = 1'000'000;          ///< of one other node, known to this one
};

} // namespace waybill
