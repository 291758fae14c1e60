// What two nodes say first when they meet, and whether they go on. Pure. Source: docs/design.md,
// section 4 ("Links between nodes").
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace waybill {

/// The first message each way. Its beginning, up to the node's name, stays as it is for all
/// versions: so each can say what the other one is.
struct link_greeting {
  std::uint32_t protocol = 0;
  std::string node;                     ///< its name
  std::string wanted{};                 ///< whom it looks for; empty: it was called
  std::string cluster{};                ///< `coordinator.root`
  std::uint64_t process = 0;            ///< the node's, drawn at its start
  std::uint64_t message_bytes_max = 0;  ///< that it takes
  std::uint64_t gathered_bytes_max = 0; ///< likewise
  std::string actors{};                 ///< the name under which its actors are known to others
  std::uint64_t door = 0;               ///< the number of the actor that is asked first
  std::set<std::string> interface {};   ///< of that one
  friend bool operator==(const link_greeting&, const link_greeting&) = default;
};
/// No greeting is longer, and nothing else is taken before it.
inline constexpr std::size_t greeting_bytes_max = 4'096;

[[nodiscard]] std::string encode(const link_greeting& what);
/// None: this is no greeting. Of one that is not of this protocol its number and the name are read.
[[nodiscard]] std::optional<link_greeting> decode_greeting(std::string_view bytes,
                                                           std::uint32_t protocol);

/// Why the two do not go on: a sentence for people; none: they do. Both ends find the same.
[[nodiscard]] std::optional<std::string> why_refused(const link_greeting& own,
                                                     const link_greeting& other);

} // namespace waybill
