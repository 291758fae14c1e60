// Formats numbers, sizes and sentences, and makes bytes printable.
#include "net/admin/text.hpp"

#include "config/nearest.hpp"
#include "net/admin/invisible.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <ctime>

namespace waybill::admin {

std::string grouped(std::uint64_t number) {
  std::string digits = std::to_string(number);
  for (std::size_t at = digits.size(); at > 3; at -= 3)
    digits.insert(at - 3, ",");
  return digits;
}

std::string fixed(double number, int digits) {
  std::array<char, 64> buffer{};
  const int length = std::snprintf(buffer.data(), buffer.size(), "%.*f", digits, number);
  return {buffer.data(), static_cast<std::size_t>(length)};
}

std::string human_bytes(double bytes) {
  constexpr std::array units{"B", "KiB", "MiB", "GiB", "TiB"};
  std::size_t unit = 0;
  for (; bytes >= 1024 && unit + 1 < units.size(); ++unit)
    bytes /= 1024;
  return fixed(bytes, unit == 0 ? 0 : 1) + " " + units[unit];
}

std::string counted(std::uint64_t number, std::string_view noun) {
  return grouped(number) + " " + std::string{noun} + (number == 1 ? "" : "s");
}

std::string joined(const std::vector<std::string>& words, std::string_view between) {
  std::string text;
  for (const auto& each : words)
    text.append(text.empty() ? "" : between).append(each);
  return text;
}

bool contains(const std::vector<std::string>& words, const std::string& word) {
  return std::ranges::find(words, word) != words.end();
}

std::string sentence(std::string text) {
  if (text.empty())
    return text;
  const bool is_name = text.substr(0, text.find(' ')).find_first_of("#/.") != std::string::npos;
  if (!is_name && text.front() >= 'a' && text.front() <= 'z')
    text.front() = static_cast<char>(text.front() - 'a' + 'A');
  if (text.find_last_of(".!?") != text.size() - 1)
    text += '.';
  return text;
}

std::string printable(std::string_view bytes, std::size_t characters_max) {
  const auto whole = bytes;
  std::string out;
  for (std::size_t characters = 0; !bytes.empty(); ++characters) {
    if (characters >= characters_max)
      return out + "…";
    const auto length = utf8_length(bytes);
    const auto first = static_cast<unsigned char>(bytes[0]);
    const bool second_control =
        length == 2 && first == 0xC2 && static_cast<unsigned char>(bytes[1]) < 0xA0;
    if (length == 0 || first < 0x20 || first == 0x7F || second_control) {
      std::array<char, 8> escape{};
      std::snprintf(escape.data(), escape.size(), "\\x%02x", first);
      out += escape.data();
      bytes.remove_prefix(1);
    } else {
      const auto character = bytes.substr(0, length);
      if (is_invisible(whole, whole.size() - bytes.size()))
        out += unicode_escape(code_point(character));
      else
        out += character;
      bytes.remove_prefix(length);
    }
  }
  return out;
}

std::string nearest_name(const std::string& word, const std::vector<std::string>& names) {
  return std::string{nearest(word, {names.begin(), names.end()})};
}

} // namespace waybill::admin
