// The groups through which AMQP's consumers read a stream. Source: docs/amqp.md.
#pragma once

#include <cstddef>
#include <string_view>

namespace waybill::amqp {

/// Each consumer of a stream has a group of its own: this prefix, and so many hexadecimal digits.
inline constexpr std::string_view stream_group_prefix = "stream-";
inline constexpr std::size_t stream_group_digits = 16;
[[nodiscard]] constexpr bool is_stream_group(std::string_view name) {
  return name.size() == stream_group_prefix.size() + stream_group_digits &&
         name.starts_with(stream_group_prefix) &&
         name.find_first_not_of("0123456789abcdef", stream_group_prefix.size()) == name.npos;
}

} // namespace waybill::amqp
