// Recognises UTF-16 and converts it to UTF-8; checks UTF-8; trims the lines of lists.
#include "storage/model/text_encoding.hpp"

#include <algorithm>
#include <array>
#include <set>

namespace waybill {

namespace {

using namespace std::string_view_literals;

constexpr auto utf16_little_mark = "\xff\xfe"sv, utf16_big_mark = "\xfe\xff"sv;
constexpr auto utf32_little_mark = "\xff\xfe\0\0"sv, utf32_big_mark = "\0\0\xfe\xff"sv;
/// The bytes that are examined when a text has no mark.
constexpr std::size_t sample_bytes = 1'024;
constexpr std::size_t sample_units_min = 4;

std::uint32_t unit_at(std::string_view bytes, std::size_t at, text_encoding how) noexcept {
  const auto first = static_cast<unsigned char>(bytes[at]);
  const auto second = static_cast<unsigned char>(bytes[at + 1]);
  return how == text_encoding::utf16_little ? first | second << 8u : first << 8u | second;
}

/// True if the bytes, in this encoding, are letters of one alphabet plus spaces and digits. Each
/// space or digit has a zero byte, always on the same side.
bool reads_as_letters(std::string_view bytes, text_encoding how) {
  std::size_t common = 0, units = 0;
  std::set<std::uint32_t> pages;
  for (std::size_t at = 0; at + 1 < bytes.size(); at += 2, ++units) {
    const auto unit = unit_at(bytes, at, how);
    const bool is_control = unit < 0x20 && unit != '\t' && unit != '\r' && unit != '\n';
    if (is_control || (unit >= 0x7f && unit < 0xa0))
      return false;
    common += unit < 0x100 ? 1 : 0;
    if (unit >= 0x100)
      pages.insert(unit >> 8);
  }
  return units >= sample_units_min && common * 8 >= units && pages.size() <= 3;
}

void append_utf8(std::uint32_t character, std::string& to) {
  const auto rest = [&](unsigned shift) {
    return static_cast<char>(0x80 | (character >> shift & 0x3f));
  };
  if (character < 0x80) {
    to += static_cast<char>(character);
  } else if (character < 0x800) {
    to += static_cast<char>(0xc0 | character >> 6);
    to += rest(0);
  } else if (character < 0x10000) {
    to += static_cast<char>(0xe0 | character >> 12);
    to += rest(6);
    to += rest(0);
  } else {
    to += static_cast<char>(0xf0 | character >> 18);
    for (const auto shift : {12u, 6u, 0u})
      to += rest(shift);
  }
}

failure not_readable(std::string why) { return {ec::bad_argument, std::move(why)}; }

failure half_a_character() { return not_readable("it is UTF-16 with an incomplete character"); }

} // namespace

result<void> text_decoder::add(std::string_view bytes, std::string& to) {
  if (is_idle()) {
    to += bytes;
    return {};
  }
  waiting_ += bytes;
  if (!is_known_) {
    // The mark may still be incomplete. No ordinary text begins like a mark.
    const std::array marks{utf16_little_mark, utf16_big_mark, utf32_little_mark, utf32_big_mark};
    if (std::ranges::any_of(marks, [this](auto mark) {
          return waiting_.size() < mark.size() && mark.starts_with(waiting_);
        }))
      return {};
    if (auto begun = begin(); !begun)
      return begun;
  }
  const auto all = std::exchange(waiting_, {});
  return take_units(all, to);
}

result<void> text_decoder::end(std::string& to) {
  if (!is_known_) {
    if (auto begun = begin(); !begun)
      return begun;
    const auto all = std::exchange(waiting_, {});
    if (auto taken = take_units(all, to); !taken)
      return taken;
  }
  return waiting_.empty() && high_ == 0 ? result<void>{} : half_a_character();
}

/// Decides the encoding, and removes a UTF-16 mark.
result<void> text_decoder::begin() {
  is_known_ = true;
  const std::string_view all{waiting_};
  if (all.starts_with(utf32_little_mark) || all.starts_with(utf32_big_mark))
    return not_readable("it is UTF-32, which is not supported");
  if (all.starts_with(utf16_little_mark) || all.starts_with(utf16_big_mark)) {
    encoding_ =
        all.starts_with(utf16_little_mark) ? text_encoding::utf16_little : text_encoding::utf16_big;
    waiting_.erase(0, utf16_little_mark.size());
    return {};
  }
  const auto sample = all.substr(0, sample_bytes);
  if (sample.find('\0') == std::string_view::npos)
    return {};
  for (const auto how : {text_encoding::utf16_little, text_encoding::utf16_big})
    if (reads_as_letters(sample, how)) {
      if (how_ == unmarked_utf16::refused)
        return not_readable("it looks like UTF-16 without a byte-order mark");
      encoding_ = how;
    }
  return {};
}

result<void> text_decoder::take_units(std::string_view bytes, std::string& to) {
  if (encoding_ == text_encoding::as_it_is) {
    to += bytes;
    return {};
  }
  std::size_t at = 0;
  for (; at + 1 < bytes.size(); at += 2) {
    const auto unit = unit_at(bytes, at, encoding_);
    const bool is_first_half = unit >= 0xd800 && unit < 0xdc00;
    const bool is_second_half = unit >= 0xdc00 && unit < 0xe000;
    if (is_second_half != (high_ != 0))
      return half_a_character();
    if (is_first_half)
      high_ = unit;
    else
      append_utf8(is_second_half
                      ? 0x10000 + ((std::exchange(high_, 0) - 0xd800) << 10 | (unit - 0xdc00))
                      : unit,
                  to);
  }
  waiting_ = bytes.substr(at);
  return {};
}

result<std::string> plain_text(std::string_view bytes) {
  text_decoder decoder{unmarked_utf16::read};
  std::string text;
  if (const auto added = decoder.add(bytes, text); !added)
    return added.error();
  if (const auto ended = decoder.end(text); !ended)
    return ended.error();
  if (text.starts_with(byte_order_mark))
    text.erase(0, byte_order_mark.size());
  return text;
}

std::size_t utf8_length(std::string_view rest) noexcept {
  const auto at = [&](std::size_t i) { return static_cast<unsigned char>(rest[i]); };
  const auto follows = [&](std::size_t i) { return i < rest.size() && (at(i) & 0xC0) == 0x80; };
  const unsigned first = at(0);
  if (first < 0x80)
    return 1;
  if (first >= 0xC2 && first <= 0xDF)
    return follows(1) ? 2 : 0;
  if (first >= 0xE0 && first <= 0xEF) {
    if (!follows(1) || !follows(2))
      return 0;
    if (first == 0xE0 && at(1) < 0xA0) // an overlong form
      return 0;
    return first == 0xED && at(1) > 0x9F ? 0 : 3; // halves of surrogates are no characters
  }
  if (first >= 0xF0 && first <= 0xF4) {
    if (!follows(1) || !follows(2) || !follows(3))
      return 0;
    if (first == 0xF0 && at(1) < 0x90)
      return 0;
    return first == 0xF4 && at(1) > 0x8F ? 0 : 4;
  }
  return 0;
}

bool is_utf8(std::string_view bytes) noexcept {
  while (!bytes.empty()) {
    const auto length = utf8_length(bytes);
    if (length == 0)
      return false;
    bytes.remove_prefix(length);
  }
  return true;
}

std::string_view bare_line(std::string_view line) noexcept {
  constexpr std::array around{
      " "sv, "\t"sv, "\r"sv, "\""sv, "'"sv, "\xc2\xa0"sv /* no-break space */, byte_order_mark};
  const auto take_one = [&] {
    for (const auto each : around) {
      if (line.starts_with(each)) {
        line.remove_prefix(each.size());
        return true;
      }
      if (line.ends_with(each)) {
        line.remove_suffix(each.size());
        return true;
      }
    }
    return false;
  };
  while (take_one())
    continue;
  return line;
}

} // namespace waybill
