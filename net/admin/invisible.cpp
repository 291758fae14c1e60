// Finds invisible characters, and escapes them.
#include "net/admin/invisible.hpp"

#include "storage/model/text_encoding.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <utility>

namespace waybill::admin {

namespace {

/// Controls, line separators, and Unicode's Default_Ignorable_Code_Point without the variation
/// selectors that emoji use. First and last of each range.
constexpr std::array<std::pair<char32_t, char32_t>, 19> invisible_ranges{{{0x0000, 0x001F},
                                                                          {0x007F, 0x009F},
                                                                          {0x00AD, 0x00AD},
                                                                          {0x034F, 0x034F},
                                                                          {0x061C, 0x061C},
                                                                          {0x115F, 0x1160},
                                                                          {0x17B4, 0x17B5},
                                                                          {0x180B, 0x180F},
                                                                          {0x200B, 0x200F},
                                                                          {0x2028, 0x202E},
                                                                          {0x2060, 0x206F},
                                                                          {0x3164, 0x3164},
                                                                          {0xFE00, 0xFE0D},
                                                                          {0xFEFF, 0xFEFF},
                                                                          {0xFFA0, 0xFFA0},
                                                                          {0xFFF0, 0xFFFB},
                                                                          {0x1BCA0, 0x1BCA3},
                                                                          {0x1D173, 0x1D17A},
                                                                          {0xE0000, 0xE0FFF}}};

bool is_beyond_ascii(char byte) { return static_cast<unsigned char>(byte) >= 0x80; }

std::string hex_escape(const char* form, unsigned value) {
  std::array<char, 16> text{};
  std::snprintf(text.data(), text.size(), "\\%s%0*x", form, *form == 'u' ? 4 : 2, value);
  return text.data();
}

} // namespace

char32_t code_point(std::string_view character) {
  const auto first = static_cast<unsigned char>(character.front());
  if (character.size() == 1)
    return first;
  char32_t code = first & (0x7FU >> character.size());
  for (const char each : character.substr(1))
    code = code << 6U | (static_cast<unsigned char>(each) & 0x3FU);
  return code;
}

bool is_invisible(std::string_view text, std::size_t at) {
  const auto length = utf8_length(text.substr(at));
  const auto code = code_point(text.substr(at, length));
  if (code >= 0x20 && code < 0x7F)
    return false;
  if (code == 0x200C || code == 0x200D)
    return at == 0 || at + length == text.size() || !is_beyond_ascii(text[at - 1]) ||
           !is_beyond_ascii(text[at + length]);
  return std::ranges::any_of(invisible_ranges, [code](const auto& range) {
    return range.first <= code && code <= range.second;
  });
}

std::string unicode_escape(char32_t code) {
  if (code <= 0xFFFF)
    return hex_escape("u", code);
  const unsigned above = code - 0x10000U;
  return hex_escape("u", 0xD800U + (above >> 10U)) + hex_escape("u", 0xDC00U + (above & 0x3FFU));
}

std::string visible(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t at = 0; at < text.size();) {
    if (text[at] >= ' ' && text[at] <= '~') {
      out += text[at++];
      continue;
    }
    const auto length = utf8_length(text.substr(at));
    if (length == 0)
      out += hex_escape("x", static_cast<unsigned char>(text[at]));
    else if (text[at] != '\n' && text[at] != '\t' && is_invisible(text, at))
      out += unicode_escape(code_point(text.substr(at, length)));
    else
      out += text.substr(at, length);
    at += std::max<std::size_t>(length, 1);
  }
  return out;
}

} // namespace waybill::admin
