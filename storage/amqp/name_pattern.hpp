// Regular expressions for the names of queues and exchanges. Clients choose those names, so the
// work of each match is bounded. A compiled pattern may be used by several threads at once.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace waybill::amqp {

inline constexpr std::size_t pattern_bytes_max = 1'024;

enum class name_match : std::uint8_t {
  no,
  yes,
  undecided ///< the answer takes more work than is allowed
};
/// It may match any part of a name.
using name_pattern = std::function<name_match(const std::string&)>;

enum class letter_case : std::uint8_t { matters, ignored };
/// In RabbitMQ's syntax, which is PCRE's. Null: it is no such regular expression.
[[nodiscard]] name_pattern compile_pattern(std::string_view pattern,
                                           letter_case letters = letter_case::matters);
/// As release 0.2.0 has read it: ECMAScript without back-references, after an optional `(?i)`.
[[nodiscard]] name_pattern compile_pattern_of_0_2(std::string_view pattern);

} // namespace waybill::amqp
