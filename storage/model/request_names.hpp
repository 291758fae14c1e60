// The producer names under which nodes publish requests over HTTP. No client may open one. Source:
// docs/internals/format.md.
#pragma once

#include "storage/model/types.hpp"

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// The name of every request without a key. Nothing is remembered of these.
inline constexpr std::string_view request_producer = "waybill-http-request";

[[nodiscard]] inline std::string request_producer_of(const hash128& key) {
  return std::string{request_producer} + "." + to_string(key);
}

/// None: the name is not one of `request_producer_of`.
[[nodiscard]] inline std::optional<hash128> request_key_in(std::string_view name) {
  constexpr std::size_t digits = 16, first = request_producer.size() + 1;
  if (name.size() != first + 2 * digits || !name.starts_with(request_producer) ||
      name[first - 1] != '.')
    return std::nullopt;
  const auto read = [name](std::size_t at, std::uint64_t& into) {
    const auto half = name.substr(at, digits);
    return std::from_chars(half.begin(), half.end(), into, 16).ptr == half.end();
  };
  hash128 key;
  return read(first, key.high) && read(first + digits, key.low) ? std::optional{key} : std::nullopt;
}

[[nodiscard]] inline bool is_request_producer(std::string_view name) {
  return name == request_producer || request_key_in(name);
}

} // namespace waybill
