// Cuts a reason into words, and replaces those that name one case.
#include "actors/rules/delivery/reason_shape.hpp"

namespace waybill {

namespace {

bool is_in_word(char c) {
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// 0: no word begins the text.
std::size_t first_word_bytes(std::string_view text) {
  std::size_t end = 0;
  for (std::size_t at = 0; at < text.size(); ++at)
    if (is_in_word(text[at]))
      end = at + 1;
    else if (at == 0 || std::string_view{"-_.:@+"}.find(text[at]) == std::string_view::npos)
      break;
  return end;
}

} // namespace

std::string reason_shape(std::string_view reason) {
  std::string shape;
  while (!reason.empty() && shape.size() <= shape_bytes_max) {
    const auto bytes = first_word_bytes(reason);
    const auto word = reason.substr(0, bytes == 0 ? 1 : bytes);
    const bool is_id = bytes > 0 && word.find_first_of("0123456789@") != std::string_view::npos;
    shape += is_id ? "‹id›" : word;
    reason.remove_prefix(word.size());
  }
  if (shape.size() <= shape_bytes_max)
    return shape;
  auto end = shape_bytes_max;
  while (end > 0 && (static_cast<unsigned char>(shape[end]) & 0xc0) == 0x80)
    --end;
  return shape.substr(0, end) + "…";
}

} // namespace waybill
