// The greeting that two nodes exchange when they meet, and whether they go on. Pure.
// Source: docs/internals/replication.md.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace waybill {

/// The first message each way. Its beginning, up to the node's name, is the same in all versions,
/// so that each node can name the other's version.
struct link_greeting {
  std::uint32_t protocol = 0;
  std::string node;                     ///< the sender's name
  std::string wanted{};                 ///< the node that the sender dialled; empty: it was called
  std::string cluster{};                ///< `coordinator.root`
  std::uint64_t process = 0;            ///< the node's, drawn at its start
  std::uint64_t message_bytes_max = 0;  ///< the sender's limit
  std::uint64_t gathered_bytes_max = 0; ///< the sender's limit
  std::string actors{};                 ///< the name under which other nodes know its actors
  std::uint64_t door = 0;               ///< the number of the actor that is asked first
  std::set<std::string> interface {};   ///< of the `door` actor
  friend bool operator==(const link_greeting&, const link_greeting&) = default;
};
/// No greeting is longer, and no other message is accepted before the greeting.
inline constexpr std::size_t greeting_bytes_max = 4'096;

[[nodiscard]] std::string encode(const link_greeting& what);
/// None: the bytes are no greeting. For another protocol only its number and the node's name are
/// read.
[[nodiscard]] std::optional<link_greeting> decode_greeting(std::string_view bytes,
                                                           std::uint32_t protocol);

/// A sentence for people on why the two nodes do not go on; none: they do. Both ends agree on it.
[[nodiscard]] std::optional<std::string> why_refused(const link_greeting& own,
                                                     const link_greeting& other);

} // namespace waybill
