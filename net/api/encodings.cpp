// Percent-encoding (RFC 3986) and base64 (RFC 4648).
#include "net/api/encodings.hpp"

#include "storage/model/percent.hpp"

#include <algorithm>

namespace waybill::api {

namespace {

constexpr std::string_view letters_and_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

} // namespace

std::string url_encoded(std::string_view bytes) {
  constexpr std::string_view hex = "0123456789ABCDEF", unreserved = "-._~";
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    if (letters_and_digits.find(c) != std::string_view::npos ||
        unreserved.find(c) != std::string_view::npos)
      text += c;
    else
      text += {'%', hex[byte >> 4U], hex[byte & 15U]};
  }
  return text;
}

std::optional<parameters> parse_query(std::string_view query) {
  parameters all;
  for (const auto part : parts_of(query, '&')) {
    if (part.empty())
      continue;
    std::string each{part};
    std::ranges::replace(each, '+', ' ');
    const auto mark = std::min(each.find('='), each.size());
    auto name = percent_decoded(each.substr(0, mark));
    auto value = percent_decoded(each.substr(std::min(mark + 1, each.size())));
    if (!name || !value)
      return std::nullopt;
    all.emplace_back(*std::move(name), *std::move(value));
  }
  return all;
}

std::optional<std::string> base64_decoded(std::string_view text) {
  text = text.substr(0, text.find_last_not_of('=') + 1);
  std::string bytes;
  unsigned gathered = 0, bits = 0;
  for (const char c : text) {
    const auto value = c == '+' || c == '-'   ? 62
                       : c == '/' || c == '_' ? 63
                                              : letters_and_digits.find(c);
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

std::vector<std::string_view> parts_of(std::string_view text, char separator) {
  std::vector<std::string_view> all;
  for (auto end = text.find(separator); end != std::string_view::npos; end = text.find(separator)) {
    all.push_back(text.substr(0, end));
    text.remove_prefix(end + 1);
  }
  all.push_back(text);
  return all;
}

} // namespace waybill::api
