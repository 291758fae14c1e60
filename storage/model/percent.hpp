// Percent-encoding, as in URLs (RFC 3986).
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

namespace waybill {

/// None: a `%` is not followed by two hex digits.
[[nodiscard]] inline std::optional<std::string> percent_decoded(std::string_view text) {
  std::string bytes;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (text[at] != '%') {
      bytes += text[at];
      continue;
    }
    const auto digits = text.substr(at + 1, 2);
    unsigned char byte = 0;
    if (digits.size() != 2 ||
        std::from_chars(digits.begin(), digits.end(), byte, 16).ptr != digits.end())
      return std::nullopt;
    bytes += static_cast<char>(byte);
    at += 2;
  }
  return bytes;
}

} // namespace waybill
