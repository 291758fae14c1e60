// Base64 and percent-encoding.
#include "storage/model/encodings.hpp"

#include <charconv>
#include <cstdint>

namespace waybill {

std::optional<std::string> base64_decoded(std::string_view text) {
  text = text.substr(0, text.find_last_not_of('=') + 1);
  std::string bytes;
  bytes.reserve(text.size() / 4 * 3 + 2);
  unsigned gathered = 0, bits = 0;
  for (const char c : text) {
    const auto value = c == '-' ? 62 : c == '_' ? 63 : base64_letters.find(c);
    if (value == std::string_view::npos)
      return std::nullopt;
    gathered = gathered << 6U | static_cast<unsigned>(value);
    bits += 6;
    if (bits >= 8) {
      bits -= 8;
      bytes += static_cast<char>(gathered >> bits);
    }
  }
  return text.size() % 4 == 1 ? std::nullopt : std::optional{bytes};
}

std::string base64(std::string_view bytes) {
  std::string out;
  out.reserve((bytes.size() + 2) / 3 * 4);
  for (std::size_t at = 0; at < bytes.size(); at += 3) {
    const auto part = bytes.substr(at, 3);
    std::uint32_t bits = 0;
    for (std::size_t i = 0; i < 3; ++i)
      bits = bits << 8 | (i < part.size() ? static_cast<unsigned char>(part[i]) : 0u);
    for (std::size_t i = 0; i < 4; ++i)
      out += i <= part.size() ? base64_letters[bits >> (18 - 6 * i) & 63] : '=';
  }
  return out;
}

std::string percent_encoded(std::string_view bytes) {
  constexpr std::string_view digits = "0123456789ABCDEF", marks = "-._~";
  std::string text;
  for (const char each : bytes) {
    const auto byte = static_cast<unsigned char>(each);
    if ((each >= 'a' && each <= 'z') || (each >= 'A' && each <= 'Z') ||
        (each >= '0' && each <= '9') || marks.find(each) != marks.npos)
      text += each;
    else
      text += {'%', digits[byte >> 4], digits[byte & 15]};
  }
  return text;
}

std::optional<std::string> percent_decoded(std::string_view text) {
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
